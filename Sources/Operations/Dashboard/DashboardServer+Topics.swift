import HTTPServer
import KafkaClient

extension DashboardServer {
  /// How long to wait for a silent broker. There are no retries here, because the page asks again.
  private static let patience = TopicLeaders.Patience(silence: .seconds(5), recovery: .zero)
  private static let clientID = "streamsocial-dashboard"

  func addTopicRoutes(_ server: HTTPServer) {
    let servers = servers
    server.route(.get, "/api/v1/topics/{name}") { [weak self] request, responder in
      let name = request.parameters["name"] ?? ""
      self?.read(responder) { .encoding(try await TopicAnswer(Self.checked(name), servers())) }
    }
    server.route(.get, "/api/v1/topics/{name}/messages") { [weak self] request, responder in
      let name = request.parameters["name"] ?? ""
      self?.read(responder) {
        let search = try MessageSearch(request)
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

extension MessageSearch {
  /// Parses the query. Every number has a limit.
  init(_ request: HTTPRequest) throws(APIError) {
    func number(_ name: String, _ range: ClosedRange<Int64>) throws(APIError) -> Int64? {
      guard let text = request.query(name), !text.isEmpty else { return nil }
      guard let value = Int64(text), range.contains(value) else {
        throw APIError(
          400, "bad_query", "\(name) must be a number from \(range.lowerBound) to \(range.upperBound)")
      }
      return value
    }
    if let id = try number("partition", 0...Int64(Int32.max)) { partition = Int32(clamping: id) }
    if let number = try number("limit", 1...Int64(Self.limitMax)) { limit = Int(number) }
    switch request.query("from") ?? "newest" {
    case "newest": from = .newest
    case "offset":
      guard let offset = try number("offset", 0...Int64.max) else {
        throw APIError(400, "bad_query", "from=offset needs offset=NUMBER")
      }
      from = .offset(offset)
    case "time":
      guard let time = try number("time", 0...Int64.max) else {
        throw APIError(400, "bad_query", "from=time needs time=MILLISECONDS since 1970")
      }
      from = .time(time)
    default: throw APIError(400, "bad_query", "from must be newest, offset or time")
    }
    before = try Self.places(request.query("before") ?? "")
    guard before.isEmpty || isNewest && partition == nil else {
      throw APIError(400, "bad_query", "before needs from=newest, and cannot be combined with partition")
    }
    let probes = request.query("probes") ?? "show"
    guard probes == "show" || probes == "hide" else { throw APIError(400, "bad_query", "probes must be show or hide") }
    hidesProbes = probes == "hide"
    key = Array((request.query("key") ?? "").utf8)
    value = Array((request.query("value") ?? "").utf8)
    guard key.count <= 1024, value.count <= 1024 else {
      throw APIError(400, "bad_query", "key and value can have at most 1,024 bytes")
    }
  }

  /// Parses offsets by partition: `0:4711,2:12`.
  private static func places(_ text: String) throws(APIError) -> [Int32: Int64] {
    guard !text.isEmpty else { return [:] }
    var found: [Int32: Int64] = [:]
    for place in text.split(separator: ",", omittingEmptySubsequences: false) {
      let numbers = place.split(separator: ":", omittingEmptySubsequences: false)
      guard numbers.count == 2, let partition = Int32(numbers[0]), let offset = Int64(numbers[1]), partition >= 0,
        offset >= 0, found.updateValue(offset, forKey: partition) == nil
      else { throw APIError(400, "bad_query", "before must have the form PARTITION:OFFSET,PARTITION:OFFSET,…") }
    }
    return found
  }
}
