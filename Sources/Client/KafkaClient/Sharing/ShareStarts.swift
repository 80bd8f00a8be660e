import Primitives
import Wire

/// Where a share group's start offsets in a topic come from.
package enum ShareBeginning: Sendable, Equatable {
  /// The group already had some.
  case continued
  /// The worker chose them.
  case requested
  /// The group's own `share.auto.offset.reset` decides, which has this value.
  case bySetting(String)
}

/// Stores a share group's start offsets before a worker joins, because the brokers' default skips existing records.
/// Unlike a change of the group's configuration, this needs only a worker's ACLs.
struct ShareStarts {
  let group: String
  let coordinator: BrokerConnection

  private var admin: Admin { Admin(coordinator) }
  private var timeout: Duration { ShareMembership.timeout }
  static let setting = "share.auto.offset.reset"

  /// Throws if the topic is new to the group, and the group cannot start at `requested`.
  ///
  /// - Parameter requested: nil follows the group's setting, and otherwise means `earliest`.
  func begin(_ topic: String, at requested: Consumer.Start?) async throws(BrokerError) -> ShareBeginning {
    let (started, reported) = try await describe(topic)
    // Only a coordinator that reports the setting can add start offsets safely while others are in use.
    if !started.isEmpty, reported == nil || reported?.value != nil { return .continued }
    var configured = reported?.value
    if reported == nil { configured = try await readSetting(for: topic) }
    if let configured {
      guard let requested, requested.rawValue != configured.lowercased() else { return .bySetting(configured) }
      throw .refused(
        code: .invalidConfig,
        message: "share group \(group) has \(Self.setting)=\(configured), so it cannot start at the \(requested) "
          + "offset of \(topic). Request no start offset, or change the setting with `streamsocial groups config`")
    }
    let missing = try await admin.topics(named: [topic], timeout: timeout).flatMap(\.partitions)
      .map { TopicPartition(topic, PartitionID($0.id)) }.filter { !started.contains($0) }
    if !missing.isEmpty { try await store(requested ?? .earliest, in: missing, of: topic) }
    return started.isEmpty ? .requested : .continued
  }

  private func store(_ start: Consumer.Start, in partitions: [TopicPartition], of topic: String)
    async throws(BrokerError)
  {
    let offsets = try await admin.offsets(
      of: partitions, at: start == .earliest ? .earliest : .latest, timeout: timeout)
    guard offsets.count == partitions.count else {
      throw .refused(code: .leaderNotAvailable, message: "a leader of \(topic) does not answer")
    }
    do {
      try await admin.setStarts(
        ofShareGroup: group, offsets.map { ($0.key, $0.value) }, onlyMissing: true, timeout: timeout)
    } catch {
      guard case .refused(.nonEmptyGroup, _) = error else { throw error }
      // The brokers' default is `latest`, and another worker may have just stored the offsets.
      guard start == .earliest, try await describe(topic).started.isEmpty else { return }
      throw .refused(
        code: .nonEmptyGroup,
        message: "share group \(group) would skip the existing records of \(topic), because this cluster cannot set "
          + "start offsets while a group has members. Set \(Self.setting)=earliest with `streamsocial groups config`")
    }
  }

  /// The topics in which the group has a start offset.
  func startedTopics() async throws(BrokerError) -> Set<String> {
    let positions = try await coordinator.sharePositions(of: [group], timeout: timeout)[group]?.get() ?? []
    return Set(positions.filter { $0.start != nil }.map(\.partition.topic))
  }

  /// The partitions that have a start offset. Apache Kafka does not report the setting.
  private func describe(
    _ topic: String
  ) async throws(BrokerError) -> (started: Set<TopicPartition>, setting: ShareOffsetReset?) {
    var request = DescribeShareGroupOffsetsRequest(allTopicsOf: [group])
    ShareExtension.includeOffsetReset.set(in: &request.unknownTags)
    guard let row = try await coordinator.send(request, timeout: timeout).groups.first,
      row.errorCode != ErrorCode.groupIdNotFound.rawValue
    else { return ([], nil) }
    let started = try row.positions().filter { $0.partition.topic == topic && $0.start != nil }
    let settings: [ShareOffsetReset] = row.unknownTags[ShareOffsetReset.tag]
    return (Set(started.map(\.partition)), settings.first)
  }

  /// Nil if the group does not set it.
  private func readSetting(for topic: String) async throws(BrokerError) -> String? {
    do {
      let settings = try await admin.settings(ofGroup: group, timeout: timeout)
      return settings.first { $0.name == Self.setting && $0.inheritedFrom == nil }?.value
    } catch {
      guard case .refused(.groupAuthorizationFailed, _) = error else { throw error }
      throw .refused(
        code: .groupAuthorizationFailed,
        message: "a worker needs Read on the group \(group.debugDescription). To start in \(topic) on Apache Kafka, "
          + "it also needs DescribeConfigs to read \(Self.setting), or a start offset from "
          + "`streamsocial groups seek --share`")
    }
  }
}
