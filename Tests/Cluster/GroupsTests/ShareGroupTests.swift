import Primitives
import Settings
import Testing
import Wire

@testable import Groups

/// The members of share group `g`, which reads topic `t`.
@Suite final class ShareGroupTests {
  private var world = GroupWorld(settings: ["group.share.max.size": "8"])
  private var epochs: [String: Int32] = [:]
  private var assigned: [String: [Int32]] = [:]

  deinit { #expect(world.violations.isEmpty) }

  private func partition(_ index: Int32) -> TopicIDPartition {
    TopicIDPartition(GroupWorld.topicID, PartitionID(index))
  }

  @discardableResult
  private func ask(_ action: ShareRequest.Action) -> RequestToken {
    world.send(.share(ShareRequest("g", action)), version: 1)
  }

  @discardableResult
  private func beat(_ member: String, epoch: Int32? = nil) -> ErrorCode? {
    var request = ShareGroupHeartbeatRequest()
    request.groupId = "g"
    request.memberId = member
    request.memberEpoch = epoch ?? epochs[member] ?? 0
    request.subscribedTopicNames = ["t"]
    let token = ask(.heartbeat(request))
    guard case .share(.heartbeat(let response)) = world.replies[token] else { return nil }
    if response.errorCode == 0 {
      epochs[member] = response.memberEpoch
      assigned[member] = response.assignment?.topicPartitions.flatMap(\.partitions)
    }
    return ErrorCode(rawValue: response.errorCode)
  }

  /// Does what the group has asked of the share coordinators, and returns it.
  @discardableResult
  private func runErrand(failing failures: Set<TopicIDPartition> = []) -> [TopicIDPartition: ShareErrand.Step] {
    guard let errand = world.errands.popLast() else { return [:] }
    ask(.errandEnded(errand, failures: failures))
    return errand.steps
  }

  @Test func aPartitionIsAssignedOnlyWhenItsStateExists() {
    beat("ann")
    #expect(assigned["ann"] == [])
    runErrand(failing: [partition(3)])
    beat("ann")
    #expect(assigned["ann"] == [0, 1, 2])
    world.advance(1000)
    beat("ann")
    #expect(runErrand()[partition(3)] == .create(.none))
    beat("ann")
    #expect(assigned["ann"] == [0, 1, 2, 3])
  }

  @Test func moreMembersThanPartitionsShareThemUpToTheLimit() {
    let members = (1...8).map { "member-\($0)" }
    for member in members { beat(member) }
    runErrand()
    for member in members { beat(member) }
    #expect(assigned.values.joined().sorted() == [0, 0, 1, 1, 2, 2, 3, 3])
    #expect(beat("another") == .groupMaxSizeReached)
  }

  @Test func anAddedPartitionIsReadFromItsBeginning() {
    beat("ann")
    runErrand()
    world.facts.topics["t"] = TopicFacts(id: GroupWorld.topicID, partitionCount: 5)
    beat("ann")
    #expect(runErrand() == [partition(4): .create(.zero)])
  }

  @Test func aPartitionThatIsAddedWithoutMembersIsNamed() {
    beat("ann")
    runErrand()
    beat("ann", epoch: -1)
    world.facts.topics["t"] = TopicFacts(id: GroupWorld.topicID, partitionCount: 5)
    let token = ask(.partitions)
    #expect(world.replies[token] == .share(.partitions(Set((0...3).map(partition)), added: [partition(4)])))
  }

  @Test func aTopicThatIsCreatedAnewUnderAMemberIsReadFromItsBeginning() {
    beat("ann")
    runErrand()
    beat("ann")
    let id = TopicID(high: 8, low: 8)
    world.facts.topics["t"] = TopicFacts(id: id, partitionCount: 1)
    beat("ann")
    world.moveCoordinator()
    beat("ann")
    #expect(runErrand() == [TopicIDPartition(id, PartitionID(0)): .create(.zero)])
  }

  @Test func aNewCoordinatorKnowsTheMembersAndDropsTheSilentOnes() {
    beat("ann")
    runErrand()
    beat("bob")
    beat("ann")
    world.moveCoordinator()
    world.advance(40_000)
    #expect(beat("ann") == ErrorCode.none)
    #expect(assigned["ann"]?.count == 2)
    world.advance(6000)
    #expect(beat("bob") == .unknownMemberId)
    beat("ann")
    #expect(assigned["ann"]?.count == 4)
    #expect(beat("ann", epoch: 99) == .fencedMemberEpoch)
  }

  @Test func onlyAnEmptyGroupIsResetAndNobodyJoinsMeanwhile() {
    let reset = ShareRequest.Action.reset([partition(0): Offset(7)])
    beat("ann")
    runErrand()
    let refused = ask(reset)
    #expect(world.replies[refused] == .share(.refused(.nonEmptyGroup, message: "The group is not empty.")))
    beat("ann", epoch: -1)
    let token = ask(reset)
    #expect(beat("bob") == .coordinatorLoadInProgress)
    #expect(runErrand() == [partition(0): .reset(Offset(7))])
    #expect(world.replies[token] == .share(.changed(failures: [], unknownTopics: [])))
  }

  @Test func aGroupIsDeletedOnlyAfterItsStates() {
    beat("ann")
    runErrand()
    beat("ann", epoch: -1)
    let first = world.send(.deleteGroup("g"), version: 2)
    runErrand(failing: [partition(1)])
    #expect(world.error(first) == .coordinatorNotAvailable)
    world.moveCoordinator()
    runErrand()
    let second = world.send(.deleteGroup("g"), version: 2)
    runErrand()
    #expect(world.error(second) == ErrorCode.none)
    world.moveCoordinator()
    #expect(world.shard.groups.isEmpty)
  }

  @Test func aConsumerCannotTakeTheIdOfAShareGroup() {
    beat("ann")
    var consumer = TestConsumer(id: "bob")
    #expect(world.beat(&consumer) == .groupIdNotFound)
  }

  @Test func aWorkerCannotTakeTheIdOfAConsumerGroup() {
    _ = world.pair()
    #expect(beat("ann") == .groupIdNotFound)
  }
}
