import BrokerLogs
import KafkaClient
import Primitives
import Sinks
import Social

/// The consumer group in which gateways share the notifications. Its offsets say what was sent. They are in the
/// cluster, so they outlast a rebuild of the results, and a mirror takes them to a standby. Calls block.
struct NotifierGroup: Sendable {
  static var name: String { TopicPrefix.ofThisProcess + "notification-webhook" }
  private static let timeout = Duration.seconds(5)
  /// How far to go back in a log that has lost its end. Its newest records may have been written after the loss.
  private static let rewindMilliseconds: Int64 = 300_000

  var bootstrapServers: String
  var instanceID: String
  var counts: PartitionCounts
  var say: @Sendable (String) -> Void

  /// Joins the group. A new group first stores where it begins, because joining takes seconds in which the gateway
  /// already accepts events.
  func join(since: Int64) throws -> GroupMember {
    try ask { admin in
      guard try await committed(admin).isEmpty else { return }
      let first = try await offsets(of: Array(0..<counts[.userActions]), at: .time(since), admin)
      // The brokers refuse this if another gateway has joined meanwhile.
      try? await admin.commitOffsets(of: Self.name, first.map { (Self.place($0), $1) }, timeout: Self.timeout)
    }
    return try GroupMember(
      bootstrapServers: bootstrapServers, group: Self.name, instanceID: instanceID,
      topics: [SocialTopic.userActions.nameInCluster], onlyValues: true,
      settings: [
        ClientSetting("fetch.min.bytes", "262144"),
        ClientSetting("fetch.wait.max.ms", counts.areMany ? "100" : "50"),
        ClientSetting("topic.metadata.refresh.interval.ms", "\(counts.metadataRefreshMilliseconds)"),
      ])
  }

  /// Where to continue. A partition without an offset begins at the time `since`.
  func positions(of partitions: [Int32], since: Int64) throws -> [Int32: Int64] {
    try ask { admin in
      let stored = try await committed(admin)
      let starts = try await offsets(of: partitions, at: .earliest, admin)
      let ends = try await offsets(of: partitions, at: .latest, admin)
      var positions = try await offsets(of: partitions.filter { stored[$0] == nil }, at: .time(since), admin)
      let truncated: [Int32] = partitions.filter { stored[$0, default: 0] > ends[$0, default: .max] }
      let rewindTime: Int64 = max(since, WallClock.milliseconds - Self.rewindMilliseconds)
      let rewound = try await offsets(of: truncated, at: .time(rewindTime), admin)
      for partition in partitions {
        guard let wanted = stored[partition], let start = starts[partition], let end = ends[partition] else { continue }
        let possible = min(max(start, rewound[partition] ?? wanted), end)
        positions[partition] = possible
        if possible != wanted {
          say("\(Self.place(partition)) no longer has offset \(wanted); notifications continue at \(possible)")
        }
      }
      return positions
    }
  }

  private static func place(_ partition: Int32) -> TopicPartition {
    TopicPartition(SocialTopic.userActions.nameInCluster, PartitionID(partition))
  }

  private func committed(_ admin: Admin) async throws -> [Int32: Int64] {
    let address = try await admin.coordinator(of: Self.name, timeout: Self.timeout).address
    let coordinator = try await admin.broker.connect(to: address)
    var offsets: [Int32: Int64] = [:]
    for group in try await coordinator.committedOffsets(of: [Self.name], timeout: Self.timeout) {
      if let code = group.error, code != .groupIdNotFound { throw BrokerError.refused(code: code, message: Self.name) }
      for row in group.offsets where row.topic == SocialTopic.userActions.nameInCluster {
        offsets[row.partition] = row.offset
      }
    }
    return offsets
  }

  private func offsets(of partitions: [Int32], at spec: OffsetSpec, _ admin: Admin) async throws -> [Int32: Int64] {
    if partitions.isEmpty { return [:] }
    let found = try await admin.offsets(of: partitions.map(Self.place), at: spec, timeout: Self.timeout)
    guard found.count == partitions.count else {
      throw BrokerError.refused(code: .leaderNotAvailable, message: SocialTopic.userActions.nameInCluster)
    }
    return Dictionary(uniqueKeysWithValues: found.map { ($0.key.partition.rawValue, $0.value) })
  }

  private func ask<Value: Sendable>(_ work: @escaping @Sendable (Admin) async throws -> Value) throws -> Value {
    try WorkerThread.wait { try await work(Admin.connect(to: bootstrapServers)) }
  }
}
