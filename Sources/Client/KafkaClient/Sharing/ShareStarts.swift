import Primitives

/// How a share group came to its place in a topic.
package enum ShareBeginning: Sendable, Equatable {
  /// It had one already.
  case continued
  /// The worker has stored the start that it was asked for.
  case stored
  /// The group's own `share.auto.offset.reset` decides, which has this value.
  case bySetting(String)
  /// The group has members, so nobody can store a start. It begins with new records.
  case besideMembers
}

/// Stores where a share group begins in a topic. The brokers' default would skip all records that are there already.
/// Unlike a change of the group's settings, this needs only the rights of a worker.
struct ShareStarts {
  let group: String
  let coordinator: BrokerConnection

  private var admin: Admin { Admin(coordinator) }
  private var timeout: Duration { ShareMembership.patience }

  func begin(_ topic: String, at start: Consumer.Start) async throws(BrokerError) -> ShareBeginning {
    if try await hasStart(in: topic) { return .continued }
    if let own = try await ownSetting() { return .bySetting(own) }
    let partitions = try await admin.topics(named: [topic], timeout: timeout).flatMap(\.partitions)
    let offsets = try await admin.offsets(
      of: partitions.map { TopicPartition(topic, PartitionID($0.id)) }, at: start == .earliest ? .earliest : .latest,
      timeout: timeout)
    guard offsets.count == partitions.count else {
      throw .refused(code: .leaderNotAvailable, message: "a leader of \(topic) does not answer")
    }
    do { try await admin.setStarts(ofShareGroup: group, offsets.map { ($0.key, $0.value) }, timeout: timeout) } catch {
      guard case .refused(.nonEmptyGroup, _) = error else { throw error }
      // Another worker may have been a moment faster.
      return try await hasStart(in: topic) ? .continued : .besideMembers
    }
    return .stored
  }

  private func hasStart(in topic: String) async throws(BrokerError) -> Bool {
    switch try await coordinator.sharePositions(of: [group], timeout: timeout)[group] {
    case .success(let positions): return positions.contains { $0.partition.topic == topic && $0.start != nil }
    case .failure(.refused(.groupIdNotFound, _)), nil: return false
    case .failure(let error): throw error
    }
  }

  /// Nil also if this user may not read the group's settings.
  private func ownSetting() async throws(BrokerError) -> String? {
    do {
      let settings = try await admin.settings(ofGroup: group, timeout: timeout)
      return settings.first { $0.name == "share.auto.offset.reset" && $0.inheritedFrom == nil }?.value
    } catch {
      guard case .refused(.groupAuthorizationFailed, _) = error else { throw error }
      return nil
    }
  }
}
