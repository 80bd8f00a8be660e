import Administration
import HTTPServer
import KafkaClient
import Primitives
import TopicRules

/// Creates and changes topics. Only with `--allow-actions`.
extension DashboardServer {
  static let adminTimeout = Duration.seconds(10)

  func addAdministrationRoutes(_ server: HTTPServer) {
    let servers = servers
    server.route(.post, "/api/v1/topics") { [weak self] request, responder in
      self?.guardedAction(responder) {
        let topic = try APIJSON.decode(NewTopic.self, from: request.body)
        let settings = try Self.changes(topic.settings)
        try await Self.refusals {
          let admin = try await Self.admin(servers())
          let chosen: [PermanentTopic.Entry] = settings.compactMap { name, value in value.map { (name, $0) } }
          let platform = try await Self.platformTopic(topic.name, admin)
          try Self.refuseHarm(to: platform, chosen.map { ($0.name, $0.value) }, grows: false)
          try await admin.createTopic(
            topic.name, partitions: topic.partitions ?? -1, replicationFactor: topic.replicationFactor ?? -1,
            settings: platform?.settings(adding: chosen) ?? chosen, timeout: Self.adminTimeout)
        }
        return HTTPResponse(status: 201)
      }
    }
    server.route(.post, "/api/v1/topics/{name}/preview") { [weak self] request, responder in
      let name = request.parameters["name"] ?? ""
      self?.guardedAction(responder) {
        let change = try APIJSON.decode(TopicChange.self, from: request.body)
        let settings = try Self.changes(change.settings)
        let warnings = try await Self.refusals {
          try await Self.warnings(ofAltering: name, settings, change.partitions, Self.admin(servers()))
        }
        return .encoding(["warnings": warnings])
      }
    }
    server.route(.post, "/api/v1/topics/{name}") { [weak self] request, responder in
      let name = request.parameters["name"] ?? ""
      self?.guardedAction(responder) {
        let change = try APIJSON.decode(TopicChange.self, from: request.body)
        let settings = try Self.changes(change.settings)
        try await Self.refusals {
          let admin = try await Self.admin(servers())
          let warnings = try await Self.warnings(ofAltering: name, settings, change.partitions, admin)
          guard warnings.isEmpty || change.confirmed == true else {
            throw APIError(409, "unconfirmed", warnings.joined(separator: "; "), next: "to confirm, send “confirmed”: true")
          }
          if !settings.isEmpty { try await admin.alterTopic(name, settings: settings, timeout: Self.adminTimeout) }
          if let partitions = change.partitions {
            try await admin.growTopic(name, to: partitions, timeout: Self.adminTimeout)
          }
        }
        return .done
      }
    }
    addOffsetRoutes(server)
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
    /// The user accepts that it deletes records or moves keys.
    var confirmed: Bool?
  }

  static func admin(_ servers: String) async throws -> Admin {
    try await Admin.connect(to: servers, clientID: "streamsocial-dashboard")
  }

  /// In order, and without units.
  private static func changes(_ settings: [String: String?]?) throws(APIError) -> [SettingChange] {
    guard (settings?.count ?? 0) <= 100 else { throw APIError(400, "bad_body", "at most 100 settings at a time") }
    let changes: [SettingChange] = (settings ?? [:]).sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    do throws(SettingUnits.Problem) { return try SettingUnits.plain(changes) } catch {
      throw APIError(400, "bad_body", error.description)
    }
  }

  /// What the user must confirm. Throws if the change would harm a platform.
  private static func warnings(
    ofAltering name: String, _ settings: [SettingChange], _ partitions: Int32?, _ admin: Admin
  ) async throws -> [String] {
    try refuseHarm(to: try await platformTopic(name, admin), settings, grows: partitions != nil)
    return await Consequences(admin, timeout: adminTimeout).ofAltering(topic: name, settings, partitions: partitions.map { Int($0) })
  }

  private static func platformTopic(_ name: String, _ admin: Admin) async throws -> PlatformTopic? {
    PlatformTopic(name, among: try await admin.topics(timeout: adminTimeout).map(\.name))
  }

  private static func refuseHarm(to topic: PlatformTopic?, _ changes: [PlatformTopic.Change], grows: Bool) throws {
    guard let topic else { return }
    if let refusal = topic.refusal(of: changes) { throw APIError(409, "refused", refusal) }
    guard let harm = topic.harm(of: changes) ?? (grows ? topic.harmOfGrowth : nil) else { return }
    throw APIError(409, "refused", harm, next: "to do it anyway, use `streamsocial topics` with --force")
  }

  /// Converts the cluster's rejections into API errors with the cluster's text.
  static func refusals<Value>(_ work: () async throws -> Value) async throws -> Value {
    do { return try await work() } catch BrokerError.refused(let code, let reason) {
      throw APIError(409, "refused", "\(code.name): \(reason)")
    }
  }
}
