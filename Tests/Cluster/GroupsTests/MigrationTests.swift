import Primitives
import Testing
import Wire

@testable import Groups

@Suite struct MigrationTests {
  private func assignment(_ partitions: [Int32], userData: [UInt8]? = nil) -> [UInt8] {
    var value = ConsumerProtocolAssignment()
    (value.assignedPartitions, value.userData) = ([.init()], userData)
    (value.assignedPartitions[0].topic, value.assignedPartitions[0].partitions) = ("t", partitions)
    return value.encodedWithPrefix(3, version: 3)
  }

  /// The only member of a classic group, in generation 1.
  private func classicMember(_ world: inout GroupWorld, userData: [UInt8]? = nil) -> String {
    let member = world.joinNew().member
    _ = world.sync(
      member: member, generation: 1, assignments: [(member, assignment([0, 1, 2, 3], userData: userData))])
    return member
  }

  @Test(arguments: [false, true]) func aGroupChangesItsProtocolAndBackWhileItRuns(coordinatorMoves: Bool) {
    var world = GroupWorld()
    let old = classicMember(&world)
    var new = TestConsumer(id: "new")
    world.beat(&new)
    #expect(new.epoch == 2 && new.owned.isEmpty)
    if coordinatorMoves { world.moveCoordinator() }
    #expect(world.described().members.map(\.memberType) == [0, 1])
    #expect(world.heartbeat(member: old, generation: 1) == .rebalanceInProgress)
    // A cooperative member joins twice: it learns what to give up, and then reports that it has.
    for (owned, generation) in [([0, 1, 2, 3], 1), ([0, 1], 2)] as [([Int32], Int32)] {
      world.beat(&new)
      #expect(new.owned.isEmpty)
      let joined = world.joined(world.join(member: old, protocols: [("range", subscription(["t"], owned: owned))]))
      #expect(joined.generationId == generation && joined.leader.isEmpty)
      #expect(world.synced(world.sync(member: old, generation: generation)).assignment == assignment([0, 1]))
    }
    world.beat(&new)
    #expect(new.owned == [2, 3] && world.heartbeat(member: old, generation: 2) == ErrorCode.none)
    #expect(world.error(world.commit(member: old, generation: 2, offset: 9)) == ErrorCode.none)

    world.beat(&new) { $0.memberEpoch = -1 }
    if coordinatorMoves { world.moveCoordinator() }
    #expect(world.state() == "PreparingRebalance" && world.described().errorCode == ErrorCode.groupIdNotFound.rawValue)
    #expect(world.joined(world.join(member: old)).leader == old)
    #expect(world.fetch() == 9 && world.violations.isEmpty)
  }

  @Test func anUpgradeDuringARebalanceKeepsTheOwnersAndAnswersThoseWhoWait() {
    var world = GroupWorld()
    _ = classicMember(&world)
    let waiting = world.joinNew().token
    var new = TestConsumer(id: "new")
    world.beat(&new)
    #expect(world.error(waiting) == .rebalanceInProgress && new.owned.isEmpty)
    // The classic members' own session timeouts go on.
    world.advance(10_000)
    world.beat(&new)
    #expect(new.owned == [0, 1, 2, 3] && world.violations.isEmpty)
  }

  @Test(arguments: [false, true]) func aRefusedUpgradeChangesNothing(byPolicy: Bool) {
    var world = GroupWorld(settings: ["group.consumer.migration.policy": byPolicy ? "downgrade" : "bidirectional"])
    let old = classicMember(&world, userData: byPolicy ? nil : [1])
    var new = TestConsumer(id: "new")
    #expect(world.beat(&new) == .groupIdNotFound)
    #expect(world.heartbeat(member: old, generation: 1) == ErrorCode.none && world.state() == "Stable")
  }

  @Test func anEmptyGroupTakesTheProtocolOfItsNextMember() {
    var world = GroupWorld(settings: ["group.consumer.migration.policy": "disabled"])
    _ = world.commit(offset: 3)
    var new = TestConsumer(id: "new")
    #expect(world.beat(&new) == ErrorCode.none)
    #expect(world.error(world.join(type: "connect")) == .inconsistentGroupProtocol)
    world.beat(&new) { $0.memberEpoch = -1 }
    let old = classicMember(&world)
    #expect(world.state() == "Stable")
    _ = world.leave([(old, nil)])
    new = TestConsumer(id: "newer")
    #expect(world.beat(&new) == ErrorCode.none)
    #expect(world.fetch() == 3 && world.violations.isEmpty)
  }
}
