import Primitives
import Wire

/// A share group (KIP-932), exactly as the log has it.
///
/// Its members may read the same partition, so a member takes its new target with its next heartbeat and waits for
/// nobody. The group's positions are not here, but in `__share_group_state`. The group only knows which exist.
struct ShareGroup: Sendable, Equatable {
  struct Member: Sendable, Equatable {
    var subscription: ShareGroupMemberMetadataValue?
    var target: Set<TopicIDPartition>?
    var progress: Progress?

    var topics: [String] { subscription?.subscribedTopicNames ?? [] }
  }

  /// What a member was last told.
  struct Progress: Sendable, Equatable {
    var epoch: Int32
    var previousEpoch: Int32
    var assigned: Set<TopicIDPartition>
  }

  private(set) var metadata: ShareGroupMetadataValue?
  private(set) var targetMetadata: ShareGroupTargetAssignmentMetadataValue?
  private(set) var members: [String: Member] = [:]
  private(set) var storedTopics: SharedTopics?
  /// Estimated memory, with that of its states at their coordinators. Bytes.
  private(set) var heldBytes = 0

  /// As in Kafka, the first member raises it to 2.
  var epoch: Int32 { metadata?.epoch ?? 1 }
  var targetEpoch: Int32 { targetMetadata?.assignmentEpoch ?? 1 }
  var topics: SharedTopics { storedTopics ?? [:] }
  var state: String { members.isEmpty ? "Empty" : "Stable" }
  /// Whether the log has no record of it.
  var isBlank: Bool { metadata == nil && targetMetadata == nil && members.isEmpty && storedTopics == nil }

  /// Applies a record. After compaction, records may be missing before it.
  mutating func apply(_ change: ShareChange) {
    heldBytes += change.heldBytes - replaced(by: change).heldBytes
    switch change {
    case .epoch(let value): metadata = value
    case .targetEpoch(let value): targetMetadata = value
    case .topics(let value): storedTopics = value
    case .subscription(let id, let value): update(id) { $0.subscription = value }
    case .target(let id, let value): update(id) { $0.target = value }
    case .progress(let id, let value): update(id) { $0.progress = value }
    }
  }

  /// The present record with the same key.
  func replaced(by change: ShareChange) -> ShareChange {
    switch change {
    case .epoch: .epoch(metadata)
    case .targetEpoch: .targetEpoch(targetMetadata)
    case .topics: .topics(storedTopics)
    case .subscription(let id, _): .subscription(member: id, members[id]?.subscription)
    case .target(let id, _): .target(member: id, members[id]?.target)
    case .progress(let id, _): .progress(member: id, members[id]?.progress)
    }
  }

  private mutating func update(_ id: String, _ change: (inout Member) -> Void) {
    var member = members[id] ?? Member()
    change(&member)
    members[id] = member == Member() ? nil : member
  }

  /// The tombstones for a member, in the order that Kafka requires.
  static func removal(of id: String) -> [ShareChange] {
    [.progress(member: id, nil), .target(member: id, nil), .subscription(member: id, nil)]
  }

  /// The tombstones for a group without members, in the order that Kafka requires.
  static let removal: [ShareChange] = [.targetEpoch(nil), .topics(nil), .epoch(nil)]

  /// Gives each subscriber of a topic an equal share of its initialized partitions. With more subscribers than
  /// partitions, each partition gets the same number of them.
  func targets() -> [String: Set<TopicIDPartition>] {
    var targets = members.mapValues { _ in Set<TopicIDPartition>() }
    var subscribers: [String: [String]] = [:]
    for (id, member) in members.sorted(by: { $0.key < $1.key }) {
      for name in member.topics { subscribers[name, default: []].append(id) }
    }
    // It goes on counting in the next topic, so that the same members do not always get the remainder.
    var turn = 0
    for (id, topic) in topics.sorted(by: { $0.key < $1.key }) where !topic.initialized.isEmpty {
      guard let readers = subscribers[topic.name] else { continue }
      let sharing = (readers.count + topic.initialized.count - 1) / topic.initialized.count
      for index in topic.initialized.sorted() {
        for _ in 0..<sharing {
          targets[readers[turn % readers.count]]?.insert(TopicIDPartition(id, PartitionID(index)))
          turn += 1
        }
      }
    }
    return targets
  }

  /// Changes when the partitions that can be assigned do.
  var topicsHash: Int64 {
    var hashes: UInt64 = 0
    for (id, topic) in topics where !topic.initialized.isEmpty {
      var hash = ContentHash()
      for word in [id.high, id.low, UInt64(topic.initialized.count)] { hash.add(word) }
      hashes ^= hash.value
    }
    return Int64(bitPattern: hashes)
  }
}

/// The topics for which a share group has states, or may have some.
typealias SharedTopics = [TopicID: SharedTopic]

struct SharedTopic: Sendable, Equatable {
  var name: String
  /// The partitions that begin where `share.auto.offset.reset` says, until their states exist. All others begin at 0.
  var initializing: Set<Int32> = []
  var initialized: Set<Int32> = []
  /// Whether its states must be deleted. Then it has no partitions here.
  var isDeleting = false
}
