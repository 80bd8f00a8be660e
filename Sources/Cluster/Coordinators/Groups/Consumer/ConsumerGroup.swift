import Primitives
import Wire

/// A group of the consumer protocol (KIP-848), exactly as the log has it.
///
/// Each change of members, subscriptions or topics raises the group's epoch, and the assignor computes a target for
/// that epoch. Each member then moves to its target with its own heartbeats, while the others go on reading.
struct ConsumerGroup: Sendable, Equatable {
  enum State: String, Sendable, CaseIterable {
    case empty = "Empty"
    case assigning = "Assigning"
    case reconciling = "Reconciling"
    case stable = "Stable"
  }

  private(set) var metadata: ConsumerGroupMetadataValue?
  private(set) var targetMetadata: ConsumerGroupTargetAssignmentMetadataValue?
  private(set) var members: [String: ConsumerMember] = [:]
  /// The topics of each regular expression.
  private(set) var matches: [String: ConsumerGroupRegularExpressionValue] = [:]

  // MARK: derived from the records

  /// The member that has each partition, or has still to give it up.
  private(set) var owners: [TopicIDPartition: String] = [:]
  /// Static members' member ids, by instance id.
  private(set) var staticMembers: [String: String] = [:]
  /// How many members and regular expressions name each topic.
  private(set) var topics: [String: Int] = [:]
  /// How many members have each regular expression.
  private(set) var expressions: [String: Int] = [:]
  /// Estimated memory. Bytes.
  private(set) var heldBytes = 0

  /// As in Kafka, the first member raises it to 2.
  var epoch: Int32 { metadata?.epoch ?? 1 }
  var targetEpoch: Int32 { targetMetadata?.assignmentEpoch ?? 1 }
  /// Whether the log has no record of it.
  var isBlank: Bool { metadata == nil && targetMetadata == nil && members.isEmpty && matches.isEmpty }

  var state: State {
    if members.isEmpty { return .empty }
    if epoch != targetEpoch { return .assigning }
    return members.values.allSatisfy { $0.progress.isReconciled(to: targetEpoch) } ? .stable : .reconciling
  }

  /// Applies a record. After compaction, records may be missing before it.
  mutating func apply(_ change: ConsumerChange) {
    var replaced = change
    switch change {
    case .epoch(let value): metadata = value
    case .targetEpoch(let value): targetMetadata = value
    case .subscription(let id, let value):
      let old = replace(\.storedSubscription, of: id, with: value)
      if let instance = old?.instanceId, staticMembers[instance] == id { staticMembers[instance] = nil }
      if let instance = value?.instanceId { staticMembers[instance] = id }
      topics.count(out: old?.subscribedTopicNames, in: value?.subscribedTopicNames)
      expressions.count(out: old?.expression.map { [$0] }, in: value?.expression.map { [$0] })
      replaced = .subscription(member: id, old)
    case .target(let id, let value): replaced = .target(member: id, replace(\.storedTarget, of: id, with: value))
    case .progress(let id, let value):
      let old = replace(\.storedProgress, of: id, with: value)
      if old?.assigned != value?.assigned || old?.revoking != value?.revoking {
        for partition in old?.partitions ?? [] where owners[partition] == id { owners[partition] = nil }
        for partition in value?.partitions ?? [] { owners[partition] = id }
      }
      replaced = .progress(member: id, old)
    case .matches(let expression, let value):
      replaced = .matches(expression: expression, matches[expression])
      topics.count(out: matches[expression]?.topics, in: value?.topics)
      matches[expression] = value
    case .noTopicList: break
    }
    heldBytes += change.heldBytes - replaced.heldBytes
  }

  /// Returns what the part was before.
  private mutating func replace<Part>(
    _ part: WritableKeyPath<ConsumerMember, Part?>, of id: String, with value: Part?
  ) -> Part? {
    var member = members[id] ?? ConsumerMember()
    let old = member[keyPath: part]
    member[keyPath: part] = value
    members[id] = member.isBlank ? nil : member
    return old
  }

  /// The tombstones for a member, in the order that Kafka requires.
  static func removal(of id: String) -> [ConsumerChange] {
    [.progress(member: id, nil), .target(member: id, nil), .subscription(member: id, nil)]
  }

  /// The tombstones for the whole group, in the order that Kafka requires.
  var removal: [ConsumerChange] {
    members.keys.sorted().flatMap(Self.removal(of:)) + matches.keys.sorted().map { .matches(expression: $0, nil) }
      + [.targetEpoch(nil), .noTopicList, .epoch(nil)]
  }

  /// The member that a request names. With an instance id, it must be that instance's current member.
  func member(_ id: String, instanceID: String?) throws(MemberRefusal) -> ConsumerMember {
    if let instanceID {
      guard let current = staticMembers[instanceID] else {
        throw MemberRefusal(.unknownMemberId, "Instance id \(instanceID) is unknown.")
      }
      guard current == id else {
        throw MemberRefusal(.fencedInstanceId, "Member \(current) has taken over instance id \(instanceID).")
      }
    }
    guard let member = members[id] else { throw MemberRefusal(.unknownMemberId, "The group has no member \(id).") }
    return member
  }
}

/// Why a member's request fails.
struct MemberRefusal: Error {
  let code: ErrorCode
  let message: String?

  init(_ code: ErrorCode, _ message: String? = nil) {
    self.code = code
    // It may repeat a client's text.
    self.message = message.map { String($0.unicodeScalars.prefix(1000)) }
  }
}

extension ConsumerMember.Progress {
  /// All that the member may own.
  var partitions: [TopicIDPartition] { Array(assigned.keys) + revoking.keys }
}

extension [String: Int] {
  fileprivate mutating func count(out old: [String]?, in new: [String]?) {
    guard old != new else { return }
    for name in new ?? [] { self[name, default: 0] += 1 }
    for name in old ?? [] { self[name] = self[name].flatMap { $0 > 1 ? $0 - 1 : nil } }
  }
}
