import HTTPServer
import KafkaClient
import Primitives
import TopicRules

/// Creates and changes topics, and resets a group's offsets. Only with `--allow-actions`.
extension DashboardServer {
  private static let patience = Duration.seconds(10)

  func addAdministrationRoutes(_ server: HTTPServer) {
    let servers = servers
    server.route(.post, "/api/v1/topics") { [weak self] request, responder in
      self?.guardedAction(responder) {
        let topic = try APIJSON.decode(NewTopic.self, from: request.body)
        try Self.check(topic.settings)
        try await Self.refusals {
          let admin = try await Self.admin(servers())
          let chosen: [PermanentTopic.Entry] = (topic.settings ?? [:]).sorted { $0.key < $1.key }
            .compactMap { name, value in value.map { (name, $0) } }
          let platform = try await Self.platformTopic(topic.name, admin)
          try Self.refuseHarm(to: platform, chosen.map { ($0.name, $0.value) }, grows: false)
          try await admin.createTopic(
            topic.name, partitions: topic.partitions ?? -1, replicationFactor: topic.replicationFactor ?? -1,
            settings: platform?.settings(adding: chosen) ?? chosen, timeout: Self.patience)
        }
        return HTTPResponse(status: 201)
      }
    }
    server.route(.post, "/api/v1/topics/{name}") { [weak self] request, responder in
      let name = request.parameters["name"] ?? ""
      self?.guardedAction(responder) {
        let change = try APIJSON.decode(TopicChange.self, from: request.body)
        try Self.check(change.settings)
        try await Self.refusals {
          let admin = try await Self.admin(servers())
          let settings: [PlatformTopic.Change] = (change.settings ?? [:]).sorted { $0.key < $1.key }
            .map { ($0.key, $0.value) }
          let platform = try await Self.platformTopic(name, admin)
          try Self.refuseHarm(to: platform, settings, grows: change.partitions != nil)
          if !settings.isEmpty { try await admin.alterTopic(name, settings: settings, timeout: Self.patience) }
          if let partitions = change.partitions {
            try await admin.growTopic(name, to: partitions, timeout: Self.patience)
          }
        }
        return .done
      }
    }
    server.route(.post, "/api/v1/groups/{name}/offsets") { [weak self] request, responder in
      let name = request.parameters["name"] ?? ""
      self?.guardedAction(responder) {
        let reset = try APIJSON.decode(OffsetReset.self, from: request.body)
        let spec = try reset.spec
        return .encoding(try await Self.refusals { try await Self.reset(name, reset.topic, to: spec, servers()) })
      }
    }
  }

  struct NewTopic: Decodable {
    var name: String
    var partitions: Int32?
    var replicationFactor: Int16?
    var settings: [String: String?]?
  }

  struct TopicChange: Decodable {
    /// Null restores the default.
    var settings: [String: String?]?
    /// The new number of partitions. It can only grow.
    var partitions: Int32?
  }

  struct OffsetReset: Decodable {
    /// Absent for all topics with committed offsets of the group.
    var topic: String?
    /// `earliest`, `latest` or `time`.
    var to: String
    /// Milliseconds since 1970.
    var time: Int64?

    var spec: OffsetSpec {
      get throws(APIError) {
        switch (to, time) {
        case ("earliest", nil): return .earliest
        case ("latest", nil): return .latest
        case ("time", let time?) where time >= 0: return .time(time)
        default: throw APIError(400, "bad_body", "“to” must be earliest, latest, or time with “time” in milliseconds")
        }
      }
    }
  }

  struct OffsetsSet: Encodable {
    var partitions: Int
  }

  private static func admin(_ servers: String) async throws -> Admin {
    try await Admin.connect(to: servers, clientID: "streamsocial-dashboard")
  }

  private static func check(_ settings: [String: String?]?) throws(APIError) {
    guard (settings?.count ?? 0) <= 100 else { throw APIError(400, "bad_body", "at most 100 settings at a time") }
  }

  private static func platformTopic(_ name: String, _ admin: Admin) async throws -> PlatformTopic? {
    PlatformTopic(name, among: try await admin.topics(timeout: patience).map(\.name))
  }

  private static func refuseHarm(to topic: PlatformTopic?, _ changes: [PlatformTopic.Change], grows: Bool) throws {
    guard let topic else { return }
    if let refusal = topic.refusal(of: changes) { throw APIError(409, "refused", refusal) }
    guard let harm = topic.harm(of: changes) ?? (grows ? topic.harmOfGrowth : nil) else { return }
    throw APIError(409, "refused", harm, next: "to do it anyway, use `streamsocial topics` with --force")
  }

  private static func reset(
    _ group: String, _ topic: String?, to spec: OffsetSpec, _ servers: String
  ) async throws -> OffsetsSet {
    let admin = try await admin(servers)
    let description = try await admin.group(group, timeout: patience)
    guard description.members.isEmpty else {
      throw APIError(
        409, "in_use", "the group has \(description.members.count) members, whose commits would overwrite the new offsets",
        next: "stop its consumers first")
    }
    let begun = description.positions.map { TopicPartition($0.topic, PartitionID($0.partition)) }
    let partitions = (begun + description.partitionsWithoutStart).filter { topic == nil || $0.topic == topic }
    guard !partitions.isEmpty else { throw APIError(404, "no_topic", "the group has no committed offsets there") }
    let offsets = try await admin.offsets(of: partitions, at: spec, timeout: patience)
    guard offsets.count == partitions.count else {
      throw APIError(502, "cluster", "some leaders do not answer; nothing was changed")
    }
    let changes = offsets.map { (partition: $0.key, offset: $0.value) }
    if description.isShareGroup {
      try await admin.setStarts(ofShareGroup: group, changes, timeout: patience)
    } else {
      try await admin.commitOffsets(of: group, changes, timeout: patience)
    }
    return OffsetsSet(partitions: offsets.count)
  }

  /// Converts the cluster's rejections into API errors with the cluster's text.
  private static func refusals<Value>(_ work: () async throws -> Value) async throws -> Value {
    do { return try await work() } catch BrokerError.refused(let code, let reason) {
      throw APIError(409, "refused", "\(code.name): \(reason)")
    }
  }
}
