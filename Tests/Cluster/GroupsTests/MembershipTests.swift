import Primitives
import Testing
import Wire

@testable import Groups

@Test func heartbeatTellsOfTheGroupsState() {
  var world = GroupWorld()
  #expect(world.heartbeat("nowhere", member: "m", generation: 1) == .unknownMemberId)
  let group = world.stableGroup()
  #expect(world.heartbeat(member: group.leader, generation: group.generation) == ErrorCode.none)
  #expect(world.heartbeat(member: group.leader, generation: group.generation + 1) == .illegalGeneration)
  #expect(world.heartbeat(member: "stranger", generation: group.generation) == .unknownMemberId)
  let (_, member) = world.joinNew()
  #expect(world.heartbeat(member: group.leader, generation: group.generation) == .rebalanceInProgress)
  let join = world.join(member: group.leader)
  #expect(world.joined(join).generationId == 2)
  // Consumers may send heartbeats between JoinGroup and SyncGroup.
  #expect(world.heartbeat(member: member, generation: 2) == ErrorCode.none)
}

@Test func silentMemberIsRemovedAfterItsSessionTimeout() {
  var world = GroupWorld()
  let group = world.stableGroup(members: 2)
  let silent = group.members.first { $0 != group.leader } ?? ""
  world.advance(9_999)
  #expect(world.heartbeat(member: group.leader, generation: group.generation) == ErrorCode.none)
  world.advance(1)
  #expect(world.state() == "PreparingRebalance")
  #expect(world.heartbeat(member: silent, generation: group.generation) == .unknownMemberId)
  let join = world.join(member: group.leader)
  #expect(world.joined(join).members.map(\.memberId) == [group.leader])
}

@Test func heartbeatsAndCommitsKeepASessionAlive() {
  var world = GroupWorld()
  let group = world.stableGroup()
  for round in 0..<20 {
    world.advance(9_000)
    if round % 2 == 0 {
      #expect(world.heartbeat(member: group.leader, generation: group.generation) == ErrorCode.none)
    } else {
      let commit = world.commit(member: group.leader, generation: group.generation, offset: Int64(round))
      #expect(world.error(commit) == ErrorCode.none)
    }
  }
  #expect(world.state() == "Stable")
}

@Test func waitingMembersNeedNoHeartbeats() {
  var world = GroupWorld()
  let group = world.stableGroup(members: 2)
  let join = world.join(member: group.leader, rebalanceMs: 60_000)
  world.advance(9_000)
  let follower = group.members.first { $0 != group.leader } ?? ""
  #expect(world.heartbeat(member: follower, generation: group.generation) == .rebalanceInProgress)
  world.advance(9_000)
  // The leader has been silent for longer than its session timeout, but it waits for a response.
  #expect(world.isWaiting(join))
  let last = world.join(member: follower)
  #expect(world.joined(join).members.count == 2)
  #expect(world.joined(last).generationId == 3)
}

@Test func groupWithoutMembersBecomesEmptyInTheLogBeforeTheLeaverIsTold() throws {
  var world = GroupWorld()
  let group = world.stableGroup()
  world.appendOutcome = nil
  let leave = world.leave([(group.leader, nil)])
  #expect(world.isWaiting(leave))
  world.endFirst()
  #expect(world.left(leave).errorCode == 0)
  #expect(world.left(leave).members.map(\.errorCode) == [0])
  #expect(world.left(leave).members.map(\.memberId) == [group.leader])
  #expect(world.state() == "Empty")
  let stored = try #require(GroupWorld.storedState(of: world.shard)["g"]?.metadata)
  #expect(stored.members.isEmpty)
  #expect(stored.generation == group.generation + 1)
  #expect(stored.protocolType == "consumer")
  #expect(stored.protocol == nil)
  #expect(stored.leader == nil)
  #expect(stored.currentStateTimestamp == world.wallClockMs)
}

@Test func leaverIsToldWhenItsEmptyGroupCannotBeStored() {
  var world = GroupWorld()
  let group = world.stableGroup()
  world.appendOutcome = .notEnoughReplicas
  let leave = world.leave([(group.leader, nil)])
  #expect(world.error(leave) == .coordinatorNotAvailable)
  #expect(world.state() == "Empty")
  // The record that was rejected is written at the next search for expired groups.
  world.appendOutcome = ErrorCode.none
  _ = world.commit(offset: 1)
  world.advance(600_000)
  #expect(GroupWorld.storedState(of: world.shard)["g"]?.metadata?.members == [])
  #expect(world.violations == [])
}

@Test func manyMembersLeaveWithOneRebalance() {
  var world = GroupWorld()
  let group = world.stableGroup(members: 3)
  let leavers = group.members.filter { $0 != group.leader }
  let leave = world.leave([(leavers[0], nil), ("stranger", nil), (leavers[1], nil), ("", "nobody")])
  #expect(world.left(leave).members.map(\.errorCode) == [0, 25, 0, 25])
  #expect(world.left(leave).errorCode == 0)
  let join = world.join(member: group.leader)
  #expect(world.joined(join).generationId == group.generation + 1)
}

@Test func beforeVersion3LeavingHasOneError() {
  var world = GroupWorld()
  let group = world.stableGroup()
  let stranger = world.leave([("stranger", nil)], version: 2)
  #expect(world.left(stranger).errorCode == ErrorCode.unknownMemberId.rawValue)
  #expect(world.left(stranger).members.isEmpty)
  let leave = world.leave([(group.leader, nil)], version: 0)
  #expect(world.left(leave).errorCode == 0)
  #expect(world.state() == "Empty")
}

@Test func leavingAGroupThatNobodyKnowsNamesEachMember() {
  var world = GroupWorld()
  let leave = world.leave([("a", nil), ("b", "i")], group: "nowhere")
  #expect(world.left(leave).errorCode == 0)
  #expect(world.left(leave).members.map(\.errorCode) == [25, 25])
}

@Test func bearerOfAnUnusedIDMayLeave() {
  var world = GroupWorld()
  let group = world.stableGroup()
  let first = world.join()
  let again = world.join(member: group.leader)
  #expect(world.isWaiting(again))
  let leave = world.leave([(world.joined(first).memberId, nil)])
  #expect(world.error(leave) == ErrorCode.none)
  #expect(world.joined(again).generationId == 2)
}

@Test func whoWaitsAndLeavesIsAnswered() {
  var world = GroupWorld()
  _ = world.stableGroup()
  let (join, member) = world.joinNew()
  _ = world.leave([(member, nil)])
  #expect(world.error(join) == .unknownMemberId)
}

@Test func leaderThatLeavesIsFollowedByTheNextThatJoins() {
  var world = GroupWorld()
  let group = world.stableGroup(members: 3)
  _ = world.leave([(group.leader, nil)])
  let rest = group.members.filter { $0 != group.leader }
  let a = world.join(member: rest[0])
  let b = world.join(member: rest[1])
  #expect(rest.contains(world.joined(a).leader))
  #expect(world.joined(a).leader == world.joined(b).leader)
}

/// Goal: thousands of members are answered quickly after their leader has left. Method: the next leader is stored, so
/// that no response has to look for it among all members.
@Test func theNextLeaderIsStored() {
  var world = GroupWorld()
  let group = world.stableGroup(members: 3)
  _ = world.leave([(group.leader, nil)])
  for member in group.members where member != group.leader { _ = world.join(member: member) }
  #expect(world.shard.groups["g"]?.classic.state == .completingRebalance)
  #expect(world.shard.groups["g"]?.classic.chosenLeader != nil)
}

/// Goal: if thousands of groups lose their members at the same time, other requests do not wait. Method: each turn
/// handles only some of the groups, and the next one is due at once.
@Test func manyGroupsLoseTheirMembersInSeveralTurns() {
  var world = GroupWorld()
  for index in 0..<100 { _ = world.join("ghost-\(index)") }
  var shard = world.shard
  let now = world.now + .milliseconds(10_000)
  func turn() -> Int {
    var effects: [GroupEffect] = []
    shard.handle(.timer, at: now, wallClockMs: world.wallClockMs, into: &effects)
    return shard.groups.values.filter { !$0.classic.pendingMembers.isEmpty }.count
  }
  #expect(turn() > 50)
  for _ in 0..<100 where shard.nextDeadline.map({ $0 <= now }) == true { _ = turn() }
  #expect(turn() == 0)
}

/// Goal: the same if there are few groups with very many members. Method: the sessions of ten groups end at the same
/// time, and one turn handles only some of them.
@Test func largeGroupsLoseTheirMembersInSeveralTurns() {
  var shard = GroupShard(configuration: GroupWorld.configuration(), random: RandomSource(seed: 1))
  func perform(_ event: GroupEvent, at now: Instant = .zero) {
    var effects: [GroupEffect] = []
    shard.handle(event, at: now, wallClockMs: 0, into: &effects)
  }
  var metadata = GroupMetadataValue()
  metadata.protocolType = "consumer"
  metadata.protocol = "range"
  metadata.members = (0..<2000).map { number in
    var member = GroupMetadataValue.MemberMetadata()
    member.memberId = "member-\(number)"
    member.sessionTimeout = 10_000
    return member
  }
  for group in 0..<10 {
    let record = StoredChange.metadata(metadata).record(group: "large-\(group)")
    perform(.replay(key: record.key, value: record.value, timestamp: 0))
  }
  repeat { perform(.loaded(epoch: .zero)) } while shard.isRestoring
  let end = Instant.zero + .milliseconds(10_000)
  func withMembers() -> Int { shard.groups.values.filter { !$0.classic.members.isEmpty }.count }
  #expect(withMembers() == 10)
  perform(.timer, at: end)
  #expect(withMembers() > 3)
  for _ in 0..<10 where shard.nextDeadline.map({ $0 <= end }) == true { perform(.timer, at: end) }
  #expect(withMembers() == 0)
}

/// Goal: thousands of groups that expire together do not hold up everybody else. Method: each of them writes a batch, and
/// one turn writes only some.
@Test func manyGroupsExpireInSeveralTurns() {
  var world = GroupWorld {
    $0.offsetsRetentionCheckIntervalMs = 1000
    $0.offsetsRetentionMinutes = 1
  }
  for index in 0..<400 { _ = world.commit("old-\(index)", offset: 1) }
  var shard = world.shard
  let now = world.now + .milliseconds(100_000)
  var effects: [GroupEffect] = []
  func turn() { shard.handle(.timer, at: now, wallClockMs: world.wallClockMs + 100_000, into: &effects) }
  turn()
  #expect(effects.count > 50 && effects.count < 400)
  for _ in 0..<100 where shard.nextDeadline.map({ $0 <= now }) == true { turn() }
  #expect(effects.count == 400)
}
