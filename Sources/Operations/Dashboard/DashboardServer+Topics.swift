import HTTPServer
import KafkaClient

extension DashboardServer {
  /// How long to wait for a silent broker. There are no retries here, because the page asks again.
  private static let patience = TopicLeaders.Patience(silence: .seconds(5), recovery: .zero)
  private static let clientID = "streamsocial-dashboard"

  func addTopicRoutes(_ server: HTTPServer) {
    let (servers, registry) = (servers, options.schemaRegistry)
    server.route(.get, "/api/v1/topics/{name}") { [weak self] request, responder in
      let name = request.parameters["name"] ?? ""
      self?.read(responder) { .encoding(try await TopicAnswer(Self.checked(name), servers())) }
    }
    server.route(.get, "/api/v1/topics/{name}/messages") { [weak self] request, responder in
      let name = request.parameters["name"] ?? ""
      self?.read(responder) {
        let search = try MessageSearch(request, registry: registry)
        var reader = try await TopicReader(
          Self.checked(name), servers: servers(), clientID: Self.clientID, patience: Self.patience)
        return .encoding(try await search.run(&reader))
      }
    }
    server.route(.post, "/api/v1/topics/{name}/messages") { [weak self] request, responder in
      guard let self else { return }
      let name = request.parameters["name"] ?? ""
      guardedAction(responder) {
        let message = try APIJSON.decode(NewMessage.self, from: request.body)
        return .encoding(try await Self.produce(message, to: name, servers()))
      }
    }
  }

  /// Throws if the name is not valid for a topic.
  private static func checked(_ name: String) throws(APIError) -> String {
    guard (1...249).contains(name.utf8.count) else { throw .noTopic }
    return name
  }

  struct NewMessage: Decodable {
    var key: String?
    var value: String
    var partition: Int32?
  }

  struct Produced: Encodable {
    var partition: Int32
    var offset: Int64
  }

  /// Writes one test event with acks=all. The key decides the partition, as in Kafka's clients. Without a key, it is
  /// the first one.
  private static func produce(_ message: NewMessage, to topic: String, _ servers: String) async throws -> Produced {
    guard message.value.utf8.count <= 64 << 10, message.key?.utf8.count ?? 0 <= 4 << 10 else {
      throw APIError(413, "too_large", "a test event can have at most 64 KiB, and its key 4 KiB")
    }
    var writer = try await TopicWriter(
      checked(topic), servers: servers, clientID: clientID, patience: patience)
    let key = message.key.map { Array($0.utf8) }
    // Without a key, use the first partition, so that the event is easy to find.
    let partition = try message.partition.map { try writer.topic.partition($0).id } ?? (key == nil ? 0 : nil)
    do {
      let record = TopicWriter.Record(partition: partition, key: key, value: Array(message.value.utf8))
      guard let place = try await writer.write([record]).first else {
        throw APIError(502, "cluster", "the broker did not report the result")
      }
      return Produced(partition: place.partition, offset: place.offset)
    } catch BrokerError.refused(let code, let reason) where code != .leaderNotAvailable {
      throw APIError(502, "refused", "the event was rejected: \(code.name) \(reason)")
    }
  }
}
