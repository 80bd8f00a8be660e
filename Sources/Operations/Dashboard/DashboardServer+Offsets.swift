import Administration
import HTTPServer
import KafkaClient

/// Previews and resets a group's offsets. Only with `--allow-actions`.
extension DashboardServer {
  func addOffsetRoutes(_ server: HTTPServer) {
    addSeekRoute(server, "/api/v1/groups/{name}/offsets/preview") { plan, _ in .encoding(OffsetPreview(plan)) }
    addSeekRoute(server, "/api/v1/groups/{name}/offsets") { plan, admin in
      try await plan.store(admin, timeout: Self.adminTimeout)
      return .encoding(["partitions": plan.changes.count])
    }
  }

  private func addSeekRoute(
    _ server: HTTPServer, _ path: String, _ answer: @escaping @Sendable (SeekPlan, Admin) async throws -> HTTPResponse
  ) {
    let servers = servers
    server.route(.post, path) { [weak self] request, responder in
      let name = request.parameters["name"] ?? ""
      self?.guardedAction(responder) {
        let seek = try APIJSON.decode(OffsetReset.self, from: request.body).seek(of: name)
        do {
          return try await Self.refusals {
            let admin = try await Self.admin(servers())
            let group = try await seek.describeGroup(admin, timeout: Self.adminTimeout)
            return try await answer(seek.plan(for: group, admin, timeout: Self.adminTimeout), admin)
          }
        } catch let error as SeekError {
          throw APIError(error)
        } catch let error as UnknownPartition {
          throw APIError(404, "no_partition", error.description)
        }
      }
    }
  }
}

private struct OffsetReset: Decodable {
  /// Absent for all topics with committed offsets of the group.
  var topic: String?
  var partition: Int32?
  var to: String
  /// Milliseconds since 1970.
  var time: Int64?
  var offset: Int64?
  var by: Int64?

  func seek(of group: String) throws(APIError) -> Seek {
    guard let partition else {
      guard to != "skip" else { throw APIError(400, "bad_body", "skip needs “topic” and “partition”") }
      return Seek(group: group, .committed(topic: topic), to: try target())
    }
    guard let topic else { throw APIError(400, "bad_body", "“partition” needs “topic”") }
    return Seek(group: group, .named([(topic, [partition])]), to: try target())
  }

  private func target() throws(APIError) -> Seek.Target {
    switch (to, time, offset, by) {
    case ("earliest", nil, nil, nil): return .place(.start)
    case ("latest", nil, nil, nil): return .place(.end)
    case ("time", let time?, nil, nil) where time >= 0: return .place(.time(time))
    case ("offset", nil, let offset?, nil) where offset >= 0: return .place(.offset(offset))
    case ("skip", nil, let offset?, nil) where offset >= 0: return .past(offset)
    case ("shift", nil, nil, let count?): return .shift(count)
    default:
      throw APIError(
        400, "bad_body",
        "“to” must be earliest, latest, time with “time” in milliseconds, offset or skip with “offset”, or shift with “by”"
      )
    }
  }
}

private struct OffsetPreview: Encodable {
  struct Change: Encodable {
    var topic: String
    var partition: Int32
    var before: Int64?
    var after: Int64
  }

  var changes: [Change]
  var members: [String]
  var isShareGroup: Bool

  init(_ plan: SeekPlan) {
    changes = plan.changes.map {
      Change(topic: $0.partition.topic, partition: $0.partition.partition.rawValue, before: $0.before, after: $0.after)
    }
    members = plan.members
    isShareGroup = plan.isShareGroup
  }
}

extension APIError {
  fileprivate init(_ error: SeekError) {
    switch error {
    case .noGroup: self.init(404, "no_group", "\(error)")
    case .noOffsets: self.init(404, "no_topic", "\(error) there", next: "name a topic and a partition")
    case .nothingToShift: self.init(409, "refused", "\(error)", next: "give the new offset instead")
    case .hasMembers: self.init(409, "in_use", "\(error)", next: "stop its consumers first")
    case .hasMoved: self.init(409, "moved", "\(error)")
    }
  }
}
