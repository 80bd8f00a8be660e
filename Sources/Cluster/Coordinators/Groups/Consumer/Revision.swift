import Primitives
import Wire

/// The next batch of records of a consumer group, and the group as it will be afterwards.
///
/// A group has one revision under way at a time. Requests that arrive meanwhile go into the next one together, so the
/// assignor runs once for all members that join at the same time. First they change the members, then `retarget`
/// computes the targets, then each member takes its next step.
struct Revision {
  let id: String
  let facts: any ClusterFacts
  let configuration: GroupConfiguration
  let time: Moment
  private(set) var budget: GroupBudget
  private(set) var group: ConsumerGroup
  private(set) var changes: [StoredChange] = []
  /// The estimated memory of `changes`. Bytes.
  private(set) var bytes = 0
  /// Whether the assignor must run.
  var isTargetOutdated = false
  /// The memory of the group's offsets. Bytes.
  private let offsetBytes: Int

  init(of whole: Group, in shard: borrowing GroupShard, at time: Moment) {
    id = whole.id
    group = whole.consumer ?? ConsumerGroup()
    offsetBytes = whole.offsets.heldBytes
    facts = shard.facts
    configuration = shard.configuration
    budget = shard.budget
    self.time = time
    if !whole.isKnown { budget.room = budget.roomForNewGroups }
  }

  /// The most members. One batch must hold a new target for each.
  var mostMembers: Int { min(configuration.consumer.maxSize, budget.batchBytes / (200 + id.utf8.count)) }
  /// Whether further requests should wait for the next revision.
  var isFull: Bool { changes.count >= 300 || bytes > budget.batchBytes / 4 }

  mutating func write(_ change: ConsumerChange) {
    group.apply(change)
    write(.consumer(change))
  }

  mutating func write(_ change: StoredChange) {
    changes.append(change)
    bytes += change.heldBytes + id.utf8.count
  }

  /// Throws if the group has no room for this change in place of that one.
  mutating func reserveRoom(for change: ConsumerChange, replacing old: ConsumerChange) throws(MemberRefusal) {
    let growth = change.heldBytes - old.heldBytes
    guard growth > 0 else { return }
    guard change.heldBytes <= budget.batchBytes / 2, offsetBytes + group.heldBytes + growth <= budget.group else {
      throw MemberRefusal(
        .groupMaxSizeReached,
        "The subscription is too large for this group. Subscribe to fewer topics, or raise "
          + "streamsocial.groups.max.bytes and the max.message.bytes of __consumer_offsets.")
    }
    guard growth <= budget.room else {
      throw MemberRefusal(.coordinatorNotAvailable, "The broker's groups use all of streamsocial.groups.max.bytes.")
    }
    budget.room -= growth
  }

  // MARK: members

  /// Adds a member, or changes its subscription. `previous` is the member id that a static member had before.
  mutating func subscribe(
    _ memberID: String, to subscription: ConsumerMember.Subscription, replacing previous: String? = nil
  ) throws(MemberRefusal) {
    let old = group.members[previous ?? memberID]
    if previous == nil, old?.storedSubscription == subscription { return }
    guard old != nil || group.members.count < mostMembers else {
      throw MemberRefusal(.groupMaxSizeReached, "The consumer group has reached its limit of \(mostMembers) members.")
    }
    let change = ConsumerChange.subscription(member: memberID, subscription)
    try reserveRoom(for: change, replacing: .subscription(member: previous ?? memberID, old?.storedSubscription))
    if old?.subscription.asksForTheSame(as: subscription) != true { isTargetOutdated = true }
    guard let previous, let old else { return write(change) }
    if previous != memberID, group.members[memberID] != nil { remove(memberID) }
    for tombstone in ConsumerGroup.removal(of: previous) { write(tombstone) }
    write(change)
    write(.target(member: memberID, old.target))
    // The new member takes over the partitions, without a rebalance.
    var progress = old.progress
    progress.epoch = 0
    progress.previousEpoch = 0
    write(.progress(member: memberID, progress))
  }

  mutating func remove(_ memberID: String) {
    for tombstone in ConsumerGroup.removal(of: memberID) { write(tombstone) }
    isTargetOutdated = true
  }

  // MARK: targets

  /// Starts a new epoch if members or their topics have changed. `checksTopics` may be false if the cluster's metadata
  /// is the same as at the last check.
  mutating func retarget(checksTopics: Bool) {
    if isTargetOutdated {
      for unused in group.matches.keys.filter({ group.expressions[$0] == nil }).sorted() {
        write(.matches(expression: unused, nil))
      }
    }
    if isTargetOutdated || checksTopics {
      var next = ConsumerGroupMetadataValue()
      next.metadataHash = group.topicsHash(facts)
      next.epoch = group.epoch == .max ? 1 : max(1, group.epoch + 1)
      if isTargetOutdated || next.metadataHash != group.metadata?.metadataHash { write(.epoch(next)) }
    }
    isTargetOutdated = false
    guard group.epoch != group.targetEpoch else { return }
    for target in group.newTargets(by: group.assignor(among: configuration.consumer.assignors), facts) { write(target) }
    writeTargetEpoch()
  }

  mutating func writeTargetEpoch() {
    var value = ConsumerGroupTargetAssignmentMetadataValue()
    value.assignmentEpoch = group.epoch
    value.assignmentTimestamp = time.wallClockMs
    write(.targetEpoch(value))
  }

  /// Takes a member one step towards its target. `owned` is what it says that it owns; nil if it says nothing.
  mutating func reconcile(_ memberID: String, owned: Set<TopicIDPartition>?) {
    guard let member = group.members[memberID], !member.progress.isReconciled(to: group.targetEpoch) else { return }
    let next = member.progress.reconciled(to: member.target, epoch: group.targetEpoch, owned: owned) {
      group.owners[$0] != nil
    }
    if next != member.storedProgress { write(.progress(member: memberID, next)) }
  }
}
