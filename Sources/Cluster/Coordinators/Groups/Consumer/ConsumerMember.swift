import Primitives
import Wire

/// A member of a consumer group. Each of its three parts is a record of its own.
struct ConsumerMember: Sendable, Equatable {
  typealias Subscription = ConsumerGroupMemberMetadataValue

  var storedSubscription: Subscription?
  /// The partitions that the assignor wants it to have.
  var storedTarget: Set<TopicIDPartition>?
  var storedProgress: Progress?

  var subscription: Subscription { storedSubscription ?? .blank }
  var target: Set<TopicIDPartition> { storedTarget ?? [] }
  var progress: Progress { storedProgress ?? Progress() }
  /// Set if the member speaks the classic protocol.
  var classic: Subscription.ClassicMemberMetadata? { storedSubscription?.classicMemberMetadata }
  var isBlank: Bool { storedSubscription == nil && storedTarget == nil && storedProgress == nil }

  /// How far the member has come on the way to its target.
  ///
  /// | state | the member | next |
  /// |---|---|---|
  /// | stable, unreleased | owns partitions that its target lacks | unrevoked, in the same epoch |
  /// | unrevoked | still owns what it was told to give up | unrevoked |
  /// | any | lacks partitions that others still own | unreleased, in the target's epoch |
  /// | any | otherwise | stable, in the target's epoch |
  struct Progress: Sendable, Equatable {
    enum State: Int8, Sendable { case stable, unrevoked, unreleased }

    var epoch: Int32 = 0
    var previousEpoch: Int32 = 0
    var state = State.stable
    /// With the epoch in which the member got each (KIP-1251).
    var assigned: [TopicIDPartition: Int32] = [:]
    /// The member was told to give these up, and still owns them.
    var revoking: [TopicIDPartition: Int32] = [:]

    /// The epoch of a static member that has left for a while.
    static let awayEpoch: Int32 = -2

    func isReconciled(to targetEpoch: Int32) -> Bool { state == .stable && epoch == targetEpoch }
  }
}

extension ConsumerMember.Progress {
  /// The next step towards the target. `owned` is what the member says that it owns; nil if it says nothing.
  func reconciled(
    to target: Set<TopicIDPartition>, epoch targetEpoch: Int32, owned: Set<TopicIDPartition>?,
    isOwned: (TopicIDPartition) -> Bool
  ) -> Self {
    func stillOwns(_ partitions: [TopicIDPartition: Int32]) -> Bool {
      partitions.keys.contains { owned?.contains($0) ?? true }
    }
    if stillOwns(revoking) { return self }
    var next = self
    next.assigned = assigned.filter { target.contains($0.key) }
    next.revoking = assigned.filter { !target.contains($0.key) }
    if stillOwns(next.revoking) {
      next.state = .unrevoked
      return next
    }
    next.state = .stable
    next.revoking = [:]
    if epoch != targetEpoch { (next.previousEpoch, next.epoch) = (epoch, targetEpoch) }
    for partition in target where assigned[partition] == nil {
      var isUnreleased = revoking[partition] == nil && isOwned(partition)
      if flaw("a partition is assigned before its owner releases it") { isUnreleased = false }
      if isUnreleased {
        next.state = .unreleased
      } else {
        next.assigned[partition] = targetEpoch
      }
    }
    return next
  }
}

extension ConsumerGroupMemberMetadataValue {
  /// That of a member which has said nothing yet. The schema's defaults are empty texts instead.
  static let blank: Self = {
    var value = Self()
    value.instanceId = nil
    value.rackId = nil
    value.serverAssignor = nil
    value.classicMemberMetadata = nil
    return value
  }()

  /// Nil if the member has no regular expression.
  var expression: String? { subscribedTopicRegex.flatMap { $0.isEmpty ? nil : $0 } }

  /// Whether the assignor would see a difference.
  func asksForTheSame(as other: Self) -> Bool {
    subscribedTopicNames == other.subscribedTopicNames && expression == other.expression
      && serverAssignor == other.serverAssignor
  }
}

extension Sequence<TopicIDPartition> {
  /// The form that messages and records have, in order.
  func byTopicID<Row>(_ row: (TopicID, [Int32]) -> Row) -> [Row] {
    var indexes: [TopicID: [Int32]] = [:]
    for id in self { indexes[id.topic, default: []].append(id.partition.rawValue) }
    return indexes.sorted { $0.key < $1.key }.map { row($0.key, $0.value.sorted()) }
  }
}

extension Set<TopicIDPartition> {
  init(topics: some Sequence<(TopicID, [Int32])>) {
    self.init()
    for (topic, indexes) in topics { formUnion(indexes.lazy.map { TopicIDPartition(topic, PartitionID($0)) }) }
  }
}
