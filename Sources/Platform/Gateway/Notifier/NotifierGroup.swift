import BrokerLogs
import KafkaClient
import Primitives
import Sinks
import Social
import Wire

/// The consumer group in which gateways share the notifications. Its offsets say what was sent. They are in the
/// cluster, so they outlast a rebuild of the results, and a mirror takes them to a standby. Calls block.
struct NotifierGroup: Sendable {
  static var name: String { TopicPrefix.ofThisProcess + "notification-webhook" }
  private static let timeout = Duration.seconds(5)
  /// How much older than a lost record those can be that replace it, because producers retry and clocks differ.
  private static let rewindMilliseconds: Int64 = 300_000

  var bootstrapServers: String
  var instanceID: String
  var counts: PartitionCounts
  var logs: BrokerLogs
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
        .detectsMisrouting,
      ])
  }

  /// Where to continue. A partition without an offset begins at the time `since`.
  func positions(of partitions: [Int32], since: Int64) throws -> [Int32: NotifierPosition] {
    let (stored, starts, ends, firsts) = try ask { admin in
      let stored = try await committed(admin)
      let starts = try await offsets(of: partitions, at: .earliest, admin)
      let ends = try await offsets(of: partitions, at: .latest, admin)
      return (
        stored, starts, ends, try await offsets(of: partitions.filter { stored[$0] == nil }, at: .time(since), admin)
      )
    }
    var positions: [Int32: NotifierPosition] = [:]
    for partition in partitions {
      let name = PartitionName(.userActions, partition)
      let wanted: NotifierPosition = stored[partition] ?? NotifierPosition(offset: firsts[partition, default: 0])
      var offset: Int64 = wanted.offset
      let isBeyondEnd: Bool = stored[partition] != nil && offset > ends[partition, default: 0]
      let isTruncated: Bool = try isBeyondEnd || wanted.mark?.isLost(from: name, in: logs) == true
      if isTruncated {
        let time: Int64 = max(0, min(wanted.mark?.timestamp ?? .max, WallClock.milliseconds) - Self.rewindMilliseconds)
        let rewound = try ask { try await offsets(of: [partition], at: .time(time), $0) }
        offset = min(offset, rewound[partition, default: 0], ends[partition, default: 0])
      }
      offset = max(offset, starts[partition, default: 0])
      if offset != wanted.offset {
        say("\(Self.place(partition)) no longer has offset \(wanted.offset); notifications continue at \(offset)")
      }
      let isDeleted: Bool = wanted.mark?.offset ?? 0 < starts[partition, default: 0]
      var mark: RecordMark? = isTruncated || isDeleted ? nil : wanted.mark
      if mark == nil, offset > starts[partition, default: 0] { mark = try .read(at: offset - 1, of: name, in: logs) }
      positions[partition] = NotifierPosition(offset: offset, mark: mark)
    }
    return positions
  }

  private static func place(_ partition: Int32) -> TopicPartition {
    TopicPartition(SocialTopic.userActions.nameInCluster, PartitionID(partition))
  }

  private func committed(_ admin: Admin) async throws -> [Int32: NotifierPosition] {
    let address = try await admin.coordinator(of: Self.name, timeout: Self.timeout).address
    let coordinator = try await admin.broker.connect(to: address)
    // Version 8 has another layout, for several groups.
    let request = OffsetFetchRequest(allOffsetsOf: [Self.name])
    let response = try await coordinator.send(request, upTo: 7, timeout: Self.timeout)
    if response.errorCode != ErrorCode.groupIdNotFound.rawValue { try BrokerError.check(response.errorCode, Self.name) }
    var positions: [Int32: NotifierPosition] = [:]
    for topic in response.topics where topic.name == SocialTopic.userActions.nameInCluster {
      for row in topic.partitions where row.committedOffset >= 0 {
        positions[row.partitionIndex] = NotifierPosition(offset: row.committedOffset, metadata: row.metadata ?? "")
      }
    }
    return positions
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
