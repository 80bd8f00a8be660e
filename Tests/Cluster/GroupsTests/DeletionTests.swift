import Primitives
import Testing
import Wire

@testable import Groups

@Test func emptyGroupIsDeletedWithItsOffsets() {
  var world = GroupWorld()
  let group = world.stableGroup()
  _ = world.commit(member: group.leader, generation: group.generation, offset: 5)
  let early = world.delete()
  #expect(world.error(early) == .nonEmptyGroup)
  _ = world.leave([(group.leader, nil)])
  world.appendOutcome = nil
  let delete = world.delete()
  #expect(world.isWaiting(delete))
  #expect(world.fetch() == 5)
  world.endFirst()
  #expect(world.error(delete) == ErrorCode.none)
  #expect(world.fetch() == -1)
  #expect(world.state() == "Dead")
  let again = world.delete()
  #expect(world.error(again) == .groupIdNotFound)
  // The next coordinator must also know of the deletion.
  world.moveCoordinator()
  #expect(world.state() == "Dead")
  #expect(world.list().groups.isEmpty)
  #expect(world.violations == [])
}

@Test func refusedDeletionLeavesTheGroupAsItWas() {
  var world = GroupWorld()
  _ = world.commit(offset: 5)
  world.appendOutcome = .notEnoughReplicas
  let delete = world.delete()
  #expect(world.error(delete) == .coordinatorNotAvailable)
  #expect(world.fetch() == 5)
  world.appendOutcome = ErrorCode.none
  let commit = world.commit(offset: 6)
  #expect(world.error(commit) == ErrorCode.none)
}

/// Goal: deleting a group also deletes offsets that were being committed, but not those of later commits. Method: one
/// commit is in flight before the deletion, and a commit and a JoinGroup follow it.
@Test func deletionIsInOrderWithWhatComesBeforeAndAfter() {
  var world = GroupWorld()
  _ = world.commit(partition: 0, offset: 1)
  world.appendOutcome = nil
  let before = world.commit(partition: 1, offset: 2)
  let delete = world.delete()
  let after = world.commit(partition: 2, offset: 3)
  let join = world.join(version: 3)
  #expect(world.isWaiting(after))
  #expect(world.isWaiting(join))
  world.endFirst()
  #expect(world.error(before) == ErrorCode.none)
  world.endFirst()
  #expect(world.error(delete) == ErrorCode.none)
  world.appendOutcome = ErrorCode.none
  while !world.queue.isEmpty { world.endFirst() }
  #expect(world.error(after) == ErrorCode.none)
  #expect(world.error(join) == ErrorCode.none)
  #expect(world.fetch(partition: 0) == -1)
  #expect(world.fetch(partition: 1) == -1)
  #expect(world.fetch(partition: 2) == 3)
  #expect(world.violations == [])
}

@Test func offsetsOfTopicsInUseAreNotDeleted() {
  var world = GroupWorld()
  let group = world.stableGroup(topics: ["t"])
  for topic in ["t", "u"] {
    _ = world.commit(member: group.leader, generation: group.generation, topic: topic, offset: 5)
  }
  let used = world.deleteOffsets(topic: "t")
  let unused = world.deleteOffsets(topic: "u")
  let absent = world.deleteOffsets(topic: "v")
  #expect(world.error(used) == .groupSubscribedToTopic)
  #expect(world.error(unused) == ErrorCode.none)
  #expect(world.error(absent) == ErrorCode.none)
  #expect(world.fetch(topic: "t") == 5)
  #expect(world.fetch(topic: "u") == -1)
  _ = world.leave([(group.leader, nil)])
  let empty = world.deleteOffsets(topic: "t")
  #expect(world.error(empty) == ErrorCode.none)
  #expect(world.fetch(topic: "t") == -1)
  #expect(world.violations == [])
}

@Test func offsetsOfOtherKindsOfGroupsAreDeletedOnlyWhenEmpty() {
  var world = GroupWorld()
  let join = world.join(type: "connect", version: 3)
  let member = world.joined(join).memberId
  _ = world.sync(member: member, generation: 1, assignments: [])
  let busy = world.deleteOffsets()
  #expect(world.error(busy) == .nonEmptyGroup)
  let nowhere = world.deleteOffsets("nowhere")
  #expect(world.error(nowhere) == .groupIdNotFound)
  _ = world.leave([(member, nil)])
  let empty = world.deleteOffsets()
  #expect(world.error(empty) == ErrorCode.none)
}

/// If a subscription cannot be read, all topics count as read. So no offsets are lost by mistake.
@Test func unreadableSubscriptionProtectsAllTopics() {
  var world = GroupWorld()
  let join = world.join(protocols: [("range", [0])], version: 3)
  let member = world.joined(join).memberId
  _ = world.sync(member: member, generation: 1, assignments: [])
  let delete = world.deleteOffsets(topic: "anything")
  #expect(world.error(delete) == .groupSubscribedToTopic)
}

@Test func subscriptionsAreReadWhateverTheirVersion() {
  for version: Int16 in 0...3 {
    var value = ConsumerProtocolSubscription()
    value.topics = ["a", "b"]
    let bytes = value.encodedWithPrefix(version, version: version)
    #expect(ClassicGroup.topics(ofSubscription: bytes) == ["a", "b"])
  }
  // Later versions only add fields at the end.
  var value = ConsumerProtocolSubscription()
  value.topics = ["a"]
  let newer = value.encodedWithPrefix(9, version: 3) + [1, 2, 3]
  #expect(ClassicGroup.topics(ofSubscription: newer) == ["a"])
  #expect(ClassicGroup.topics(ofSubscription: []) == nil)
  #expect(ClassicGroup.topics(ofSubscription: [0xff, 0xff]) == nil)
  #expect(ClassicGroup.topics(ofSubscription: [0, 0, 0x7f, 0xff, 0xff, 0xff]) == nil)
}

@Test(arguments: [["gone"], ["never", "gone", "unread"]])
func deletedTopicsLoseTheirOffsetsInEveryGroup(topics: [String]) {
  var world = GroupWorld()
  for group in ["a", "b"] {
    for topic in ["gone", "stays"] { _ = world.commit(group, topic: topic, offset: 5) }
  }
  world.appendOutcome = nil
  let inFlight = world.commit("a", topic: "gone", partition: 9, offset: 5)
  world.perform(.topicsDeleted(Set(topics)))
  while !world.queue.isEmpty { world.endFirst() }
  #expect(world.error(inFlight) == ErrorCode.none)
  for group in ["a", "b"] {
    #expect(world.fetch(group, topic: "gone") == -1)
    #expect(world.fetch(group, topic: "stays") == 5)
  }
  #expect(world.fetch("a", topic: "gone", partition: 9) == -1)
  #expect(world.violations == [])
}

/// Goal: offsets of deleted topics are removed without blocking other requests, even from thousands of groups. Method:
/// each turn handles only some groups. If a group commits to a new topic with the same name, its old offset is removed
/// first.
@Test func deletedTopicsLeaveManyGroupsInSeveralTurns() {
  var world = GroupWorld()
  let groups = (0..<100).map { "group-\($0)" }
  for group in groups { _ = world.commit(group, topic: "gone", offset: 5) }
  world.perform(.topicsDeleted(["gone"]))
  func left() -> Int { world.shard.groups.values.filter { $0.offsets.committed["gone"]?.isEmpty == false }.count }
  #expect(left() > 50)
  let last = groups.sorted()[99]
  let commit = world.commit(last, topic: "gone", offset: 7)
  #expect(world.error(commit) == ErrorCode.none)
  world.advance(0)
  #expect(left() == 1)
  #expect(world.fetch(last, topic: "gone") == 7)
  #expect(world.violations == [])
}

/// Goal: the same if there are few groups with very many offsets. Method: three of six groups have more than one turn
/// removes.
@Test func topicsWithVeryManyPartitionsLeaveGroupsInSeveralTurns() {
  var shard = GroupShard(configuration: GroupWorld.configuration(), random: RandomSource(seed: 1))
  var effects: [GroupEffect] = []
  func perform(_ event: GroupEvent) { shard.handle(event, at: .zero, wallClockMs: 0, into: &effects) }
  for group in 0..<6 {
    for partition in 0..<2000 as Range<Int32> {
      let offset = StoredChange.offset(topic: "gone", partition: partition, CommittedOffset(OffsetCommitValue()))
      let record = offset.record(group: "g\(group)")
      perform(.replay(key: record.key, value: record.value, timestamp: 0))
    }
  }
  perform(.loaded(epoch: .zero))
  perform(.topicsDeleted(["gone"]))
  #expect(effects.count == 3)
  perform(.timer)
  #expect(effects.count == 6)
}

// MARK: expiry

private let day: Int64 = 24 * 60 * 60 * 1000

@Test func offsetsExpireSevenDaysAfterTheGroupBecameEmpty() {
  var world = GroupWorld { $0.offsetsRetentionCheckIntervalMs = day / 2 }
  let group = world.stableGroup(topics: ["t"])
  _ = world.commit(member: group.leader, generation: group.generation, offset: 5)
  for _ in 0..<(10 * 24 * 60 * 12) where world.state() == "Stable" {
    world.advance(5 * 60_000)
    if world.wallClockMs > 1_700_000_000_000 + 10 * day { break }
    // One heartbeat in five minutes is too few, so the group joins again when necessary.
    if world.heartbeat(member: group.leader, generation: group.generation) != ErrorCode.none { break }
  }
  // The group has been empty since the member's session ended.
  #expect(world.state() == "Empty")
  world.advance(7 * day - 5 * 60_000 - day / 2)
  #expect(world.fetch() == 5)
  world.advance(day)
  #expect(world.fetch() == -1)
  #expect(world.state() == "Dead")
  #expect(world.violations == [])
}

@Test func simpleConsumersOffsetsExpireSevenDaysAfterTheirCommit() {
  var world = GroupWorld { $0.offsetsRetentionCheckIntervalMs = day / 2 }
  _ = world.commit(partition: 0, offset: 5)
  world.advance(4 * day)
  _ = world.commit(partition: 1, offset: 6)
  world.advance(3 * day)
  #expect(world.fetch(partition: 0) == -1)
  #expect(world.fetch(partition: 1) == 6)
  world.advance(4 * day)
  #expect(world.state() == "Dead")
  #expect(world.violations == [])
}

/// Goal: a clock that is wrong for a while costs no offsets.
@Test func offsetsDoNotExpireBecauseAClockJumps() {
  var world = GroupWorld { $0.offsetsRetentionCheckIntervalMs = 1000 }
  _ = world.commit(partition: 0, offset: 5)
  world.jumpMs = 10 * day
  world.advance(5000)
  #expect(world.fetch(partition: 0) == 5)
}

@Test func offsetWithAMomentOfItsOwnExpiresThen() {
  var world = GroupWorld { $0.offsetsRetentionCheckIntervalMs = 1000 }
  _ = world.commit(partition: 0, offset: 5, retentionMs: 60_000)
  _ = world.commit(partition: 1, offset: 6)
  world.advance(58_000)
  #expect(world.fetch(partition: 0) == 5)
  world.advance(3_000)
  #expect(world.fetch(partition: 0) == -1)
  #expect(world.fetch(partition: 1) == 6)
}

@Test func stableGroupKeepsWhatItReadsAndForgetsTheRest() {
  var world = GroupWorld {
    $0.offsetsRetentionCheckIntervalMs = 60_000
    $0.offsetsRetentionMinutes = 2
  }
  let group = world.stableGroup(topics: ["t"])
  for topic in ["t", "u"] {
    _ = world.commit(member: group.leader, generation: group.generation, topic: topic, offset: 5)
  }
  for _ in 0..<40 {
    world.advance(5000)
    #expect(world.heartbeat(member: group.leader, generation: group.generation) == ErrorCode.none)
  }
  #expect(world.fetch(topic: "t") == 5)
  #expect(world.fetch(topic: "u") == -1)
  #expect(world.state() == "Stable")
}

/// Goal: if an offset expires while a newer one is being committed, the newer one is kept. Method: the old offset is
/// due while the new one is not replicated yet.
@Test func expirySparesPartitionsWithACommitOnItsWay() {
  var world = GroupWorld {
    $0.offsetsRetentionCheckIntervalMs = 1000
    $0.offsetsCommitTimeoutMs = 600_000
  }
  _ = world.commit(offset: 5, retentionMs: 10_000)
  world.advance(9_500)
  world.appendOutcome = nil
  let commit = world.commit(offset: 6)
  world.advance(5_000)
  while !world.queue.isEmpty { world.endFirst() }
  #expect(world.error(commit) == ErrorCode.none)
  #expect(world.fetch() == 6)
  #expect(world.violations == [])
}

/// Goal: the expiry of very many offsets holds up nobody. Method: they need several batches, and one turn writes one of
/// them. Either all of the group's offsets expire, or all but one.
@Test(arguments: [false, true]) func veryManyOffsetsExpireInSeveralTurns(oneStays: Bool) {
  var world = GroupWorld {
    $0.offsetsRetentionCheckIntervalMs = 1000
    $0.offsetsRetentionMinutes = 1
  }
  for partition in 0..<100 { _ = world.commit(partition: Int32(partition), offset: 5) }
  world.advance(30_000)
  if oneStays { _ = world.commit(partition: 100, offset: 5) }
  world.budget { $0.batchBytes = 1000 }
  var shard = world.shard
  var effects: [GroupEffect] = []
  shard.handle(
    .timer, at: world.now + .milliseconds(40_000), wallClockMs: world.wallClockMs + 40_000, into: &effects)
  #expect(effects.count == 1)
  world.advance(40_000)
  #expect(world.fetch(partition: 0) == -1)
  #expect(world.fetch(partition: 99) == -1)
  #expect(world.fetch(partition: 100) == (oneStays ? 5 : -1))
  #expect(world.state() == (oneStays ? "Empty" : "Dead"))
  #expect(world.violations == [])
}

@Test func groupThatWasNeverUsedIsForgotten() {
  var world = GroupWorld()
  _ = world.join()
  #expect(world.state() == "Empty")
  world.advance(600_000)
  #expect(world.state() == "Dead")
  #expect(world.violations == [])
}
