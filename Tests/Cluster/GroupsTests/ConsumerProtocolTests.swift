import Primitives
import Testing
import Wire

@testable import Groups

@Suite struct ConsumerProtocolTests {
  @Test(arguments: [false, true]) func aPartitionMovesOnlyAfterItsOwnerHasGivenItUp(coordinatorMoves: Bool) {
    var world = GroupWorld()
    var (a, b) = (TestConsumer(id: "a"), TestConsumer(id: "b"))
    world.beat(&a)
    #expect(a.epoch == 2 && a.owned == [0, 1, 2, 3])
    world.beat(&b)
    world.beat(&a)
    #expect(a.epoch == 2 && a.owned == [0, 1])
    if coordinatorMoves { world.moveCoordinator() }
    world.beat(&a) { $0.topicPartitions = nil }
    world.beat(&b)
    #expect(b.epoch == 3 && b.owned.isEmpty && b.intervalMs < a.intervalMs)
    #expect(world.described().groupState == "Reconciling")
    world.beat(&a)
    world.beat(&b)
    #expect(a.epoch == 3 && b.owned == [2, 3])
    let (group, batches) = (world.described(), world.log.count)
    #expect(
      group.groupState == "Stable" && group.assignorName == "uniform" && group.members.map(\.memberType) == [1, 1])
    world.beat(&a)
    #expect(world.log.count == batches && world.violations.isEmpty)
  }

  @Test func membersThatJoinTogetherShareOneEpoch() {
    var world = GroupWorld()
    world.appendOutcome = nil
    let tokens = (0..<50).map { world.send(.consumerHeartbeat(TestConsumer(id: "m\($0)").request), version: 1) }
    #expect(world.replies.isEmpty)
    world.endFirst()
    world.endFirst()
    #expect(tokens.allSatisfy { world.error($0) == ErrorCode.none })
    #expect(world.described().groupEpoch == 3 && world.violations.isEmpty)
  }

  @Test(arguments: [ErrorCode.notEnoughReplicas, .requestTimedOut]) func aFailedAppendIsNeverShown(_ code: ErrorCode) {
    var world = GroupWorld()
    var (a, b) = world.pair()
    var c = TestConsumer(id: "c")
    world.appendOutcome = code
    #expect(world.beat(&c) == .coordinatorNotAvailable)
    #expect(world.described().members.count == 2)
    world.appendOutcome = ErrorCode.none
    // No member may be removed because the group could not answer it.
    if code == .requestTimedOut { world.advance(60_000) }
    world.endFirst()
    world.advance(2000)
    #expect([world.beat(&a), world.beat(&b), world.beat(&c)] == [ErrorCode.none, ErrorCode.none, ErrorCode.none])
    #expect(world.violations.isEmpty)
  }

  @Test func onlyTheCurrentEpochAndALostResponseAreAccepted() {
    var world = GroupWorld()
    var (a, _) = world.pair()
    #expect(world.beat(&a) { $0.memberEpoch = 4 } == .fencedMemberEpoch)
    #expect(world.beat(&a) { $0.memberEpoch = 1 } == .fencedMemberEpoch)
    #expect(world.beat(&a) { ($0.memberEpoch, $0.topicPartitions) = (2, nil) } == .fencedMemberEpoch)
    #expect(world.beat(&a) { $0.memberEpoch = 2 } == ErrorCode.none)
    #expect(world.beat(&a) { $0.memberId = "x" } == .unknownMemberId)
    #expect(world.beat(&a) { $0.groupId = "other" } == .groupIdNotFound)
  }

  @Test func wrongRequestsLeaveNothingBehind() {
    var world = GroupWorld()
    var a = TestConsumer(id: "a")
    let mistakes: [(inout ConsumerGroupHeartbeatRequest) -> Void] = [
      { $0.groupId = "" }, { $0.memberId = " " }, { $0.instanceId = "" }, { $0.rackId = "" }, { $0.memberEpoch = -3 },
      { $0.memberEpoch = -2 }, { $0.rebalanceTimeoutMs = -1 }, { $0.topicPartitions = nil },
      { $0.subscribedTopicNames = nil }, { $0.subscribedTopicNames = [String(repeating: "x", count: 40_000)] },
    ]
    for mistake in mistakes { #expect(world.beat(&a, mistake) == .invalidRequest) }
    #expect(world.beat(&a) { $0.serverAssignor = "sticky" } == .unsupportedAssignor)
    #expect(world.beat(&a) { $0.subscribedTopicNames = (0..<50_000).map { "topic-\($0)" } } == .groupMaxSizeReached)
    world.budget { $0.room = 0 }
    #expect(world.beat(&a) == .coordinatorNotAvailable)
    #expect(world.log.isEmpty && world.shard.heldBytes == 0)
  }

  @Test func aFullGroupKeepsItsMembers() {
    var world = GroupWorld(settings: ["group.consumer.max.size": "1"])
    var (a, b) = (TestConsumer(id: ""), TestConsumer(id: "b"))
    #expect(world.beat(&a, version: 0) == ErrorCode.none && !a.id.isEmpty)
    #expect(world.beat(&b) == .groupMaxSizeReached)
    #expect(world.beat(&a) == ErrorCode.none)
  }

  @Test func silentAndStubbornMembersAreRemoved() {
    var world = GroupWorld()
    var (a, _) = world.pair()
    world.advance(44_000)
    world.beat(&a)
    world.advance(1000)
    world.beat(&a)
    #expect(a.owned == [0, 1, 2, 3])
    var c = TestConsumer(id: "c")
    world.beat(&c)
    for _ in 0..<4 {
      #expect(world.beat(&a) { $0.topicPartitions = nil } == ErrorCode.none)
      world.advance(5000)
    }
    #expect(world.beat(&a) == .unknownMemberId)
    world.beat(&c)
    #expect(c.owned == [0, 1, 2, 3] && world.violations.isEmpty)
  }

  @Test func aGroupsOwnSettingsApplyWithinTheBrokersLimits() {
    var world = GroupWorld()
    world.facts.groupSettings["g"] = [
      "consumer.heartbeat.interval.ms": "7000", "consumer.session.timeout.ms": "999999",
    ]
    let (a, _) = world.pair()
    #expect(a.intervalMs == 7000)
    world.advance(59_999)
    #expect(world.described().members.count == 2)
    world.advance(1)
    #expect(world.described().groupState == "Empty")
  }

  @Test func aStaticMemberReturnsWithoutARebalance() {
    var world = GroupWorld()
    var (a, _) = world.pair(firstInstance: "i")
    var next = TestConsumer(id: "next", instance: "i")
    #expect(world.beat(&next) == .unreleasedInstanceId)
    world.beat(&a) { $0.memberEpoch = -2 }
    #expect(a.epoch == -2)
    world.moveCoordinator()
    world.beat(&next)
    #expect(next.epoch == 3 && next.owned == [0, 1])
    #expect(world.beat(&a) { $0.memberEpoch = 3 } == .fencedInstanceId)
    #expect(world.error(world.leave([("", "i")])) == ErrorCode.none)
    #expect(world.described().members.map(\.memberId) == ["b"] && world.violations.isEmpty)
  }

  @Test func targetsFollowTopicsAndRegularExpressions() {
    var world = GroupWorld()
    var a = TestConsumer(id: "a")
    let byExpression: (inout ConsumerGroupHeartbeatRequest) -> Void = {
      ($0.subscribedTopicNames, $0.subscribedTopicRegex) = ([], "t.*")
    }
    world.beat(&a, matched: MatchedTopics(expression: "t.*", topics: [], version: 1), byExpression)
    #expect(a.owned.isEmpty && world.shard.outdatedExpression(of: a.request, version: 1) == nil)
    #expect(world.shard.outdatedExpression(of: a.request, version: 2) == "t.*")
    world.beat(&a, matched: MatchedTopics(expression: "t.*", topics: ["t"], version: 2), byExpression)
    #expect(a.owned.count == 4)
    world.facts.topics["t"]?.partitionCount = 6
    world.beat(&a, byExpression)
    #expect(a.owned.count == 6)
    world.beat(&a) { ($0.subscribedTopicNames, $0.subscribedTopicRegex) = ([], "") }
    #expect(a.owned.isEmpty && world.shard.groups["g"]?.consumer?.matches.isEmpty == true && world.violations.isEmpty)
  }

  @Test func anEarlierEpochCommitsOnlyWhatTheMemberHadThen() {
    var world = GroupWorld()
    let (a, b) = world.pair()
    #expect(world.commit(as: a, partition: 0) == ErrorCode.none)
    #expect(world.commit(as: a, epoch: 2, partition: 0) == ErrorCode.none)
    #expect(world.commit(as: a, epoch: 2, partition: 3) == .staleMemberEpoch)
    #expect(world.commit(as: b, epoch: 2, partition: 3) == .staleMemberEpoch)
    #expect(world.commit(as: b, epoch: 4, partition: 3) == .staleMemberEpoch)
    #expect(world.error(world.commit(offset: 1)) == .unknownMemberId)
    var commit = OffsetCommitRequest()
    (commit.groupId, commit.memberId, commit.generationIdOrMemberEpoch) = ("g", "a", 4)
    (commit.topics, commit.topics[0].partitions) = ([.init()], [.init()])
    #expect(world.error(world.send(.offsetCommit(commit), version: 8)) == .unsupportedVersion)
    #expect(
      world.error(world.send(.offsetCommit(commit, producer: .init(ProducerID(1), epoch: 0)), version: 3))
        == .illegalGeneration)
    var fetch = OffsetFetchRequest()
    fetch.groups = [.init()]
    (fetch.groups[0].groupId, fetch.groups[0].memberId, fetch.groups[0].memberEpoch) = ("g", "a", 2)
    #expect(world.error(world.send(.offsetFetch(fetch), version: 9)) == .staleMemberEpoch)
    #expect(world.fetch() == 5)
  }

  @Test(arguments: [false, true]) func onlyAnEmptyGroupIsDeletedOrExpires(expires: Bool) {
    var world = GroupWorld()
    var (a, b) = world.pair()
    _ = world.commit(as: a, partition: 0)
    #expect(
      world.list(types: ["Consumer"]).groups.map(\.groupState) == ["Stable"]
        && world.list(types: ["classic"]).groups.isEmpty)
    #expect(world.describe().errorCode == ErrorCode.groupIdNotFound.rawValue)
    #expect(world.error(world.delete()) == .nonEmptyGroup)
    #expect(world.error(world.deleteOffsets()) == .groupSubscribedToTopic)
    world.beat(&a) { $0.memberEpoch = -1 }
    world.beat(&b) { $0.memberEpoch = -1 }
    world.advance(6 * 86_400_000)
    #expect(world.fetch() == 5)
    if expires { world.advance(2 * 86_400_000) } else { #expect(world.error(world.delete()) == ErrorCode.none) }
    #expect(world.shard.heldBytes == 0)
    world.moveCoordinator()
    #expect(world.shard.groups.isEmpty && world.violations.isEmpty)
  }
}
