import Primitives
import Testing

@testable import Monitor

/// The canary's decisions in virtual time, with brokers that answer, return errors or are silent.
struct CanaryCoreTests {
  @Test func writesThroughEveryBrokerOnceASecondAndReadsBack() {
    var world = World()
    world.run(milliseconds: 10_000)
    let view = world.view
    #expect(view.brokers.map(\.id) == [1, 2, 3])
    #expect(view.brokers.map(\.ok) == [true, true, true])
    #expect(view.brokers.allSatisfy { $0.error == nil && $0.at != nil })
    #expect(world.writes.count == 30)
    #expect(Set(world.writes.map { [$0.lane, $0.partition, $0.target] }) == [[1, 0, 1], [2, 1, 2], [3, 2, 3]])
    // A write takes ten ticks of a millisecond, and a read takes five.
    #expect(view.producePercentile50 == 10)
    #expect(view.slowestMedian == 10)
    #expect(view.producePercentile99 == nil, "of thirty events it would be the slowest")
    world.run(milliseconds: 25_000)
    #expect(world.view.producePercentile99 == 10)
    #expect(world.view.endToEndPercentile99 == 15)
  }

  @Test func aSilentBrokerDelaysNoOtherAndItsWriteAges() {
    var world = World()
    world.run(milliseconds: 5_000)
    world.silent = [2]
    world.run(milliseconds: 4_000)
    let view = world.view
    #expect(view.brokers.map(\.ok) == [true, false, true])
    #expect(view.brokers[1].error == "no answer")
    let age = view.brokers[1].produceMilliseconds ?? 0
    #expect(age > 3_000 && age <= 4_000)
    #expect(view.produceMax == age)
    #expect(view.producePercentile50 == 10)
    #expect(view.slowestMedian == 10, "one slow write does not change it")
    #expect(world.writes.filter { $0.lane == 1 }.count == 9)
    // The broker answers again, which ends the round. The next rounds are quick.
    world.silent = []
    world.run(milliseconds: 3_000)
    #expect(world.view.brokers[1].ok == true)
    #expect((world.view.produceMax ?? 0) > 3_000, "the slow write stays in the window")
    world.run(milliseconds: 11_000)
    #expect(world.view.produceMax == 10)
  }

  @Test func aRoundWithoutAnAnswerFailsAfterItsTimeout() {
    var world = World()
    world.run(milliseconds: 5_000)
    let before = world.writes.count { $0.lane == 2 }
    world.silent = [2]
    world.run(milliseconds: 13_000)
    #expect(world.writes.count { $0.lane == 2 } == before + 2)
    #expect(world.abandoned.map(\.lane) == [2])
    #expect(world.view.brokers[1].ok == false)
  }

  @Test func errorsHaveKafkasNamesAndTheStepIsRetried() {
    var world = World()
    world.run(milliseconds: 5_000)
    world.errors = [1: "NOT_ENOUGH_REPLICAS", 2: "NOT_ENOUGH_REPLICAS", 3: "NOT_ENOUGH_REPLICAS"]
    world.run(milliseconds: 3_000)
    #expect(world.view.brokers.map(\.error) == Array(repeating: "NOT_ENOUGH_REPLICAS", count: 3))
    #expect(world.view.brokers.allSatisfy { $0.ok == false })
    world.errors = [:]
    world.run(milliseconds: 2_500)
    #expect(world.view.brokers.allSatisfy { $0.ok == true && $0.error == nil })
  }

  @Test func lateTestEventsAreReportedOnceUntilOneSucceeds() {
    var world = World()
    world.run(milliseconds: 5_000)
    #expect(world.tellings.isEmpty)
    let begin = world.now
    world.silent = [1, 2, 3]
    world.run(milliseconds: 9_000)
    #expect(world.tellings.count == 3)
    // The next test event starts within a second, and counts as late after 0.8 s.
    #expect(world.tellings.allSatisfy { $0 - begin < .milliseconds(1_900) })
    world.silent = []
    world.run(milliseconds: 5_000)
    world.silent = [1]
    world.run(milliseconds: 3_000)
    #expect(world.tellings.count == 4)
  }

  /// Broker 2 dies, and broker 3 leads its partition before the metadata shows this. The round's time is that of a
  /// client. Rounds that used another broker say nothing about broker 2.
  @Test func aRoundFollowsTheLeaderWithoutWaitingForMetadata() {
    var world = World()
    world.run(milliseconds: 5_000)
    world.errors = [2: "connection refused"]
    world.run(milliseconds: 1_500)
    #expect(world.view.brokers[1].ok == false)
    #expect(world.view.brokers[1].error == "connection refused")
    world.leaders[1] = 3
    world.publishes = false
    world.run(milliseconds: 1_000)
    #expect(world.view.brokers[1].ok == nil)
    #expect(world.view.brokers[1].error == nil)
    let slowest = world.view.produceMax ?? 0
    #expect(slowest > 500 && slowest < 2_100)
    // Broker 2 is back in the ISR, and leads again because the canary requests an election.
    world.errors = [:]
    world.publishes = true
    world.run(milliseconds: 12_000)
    #expect(!world.elections.isEmpty && world.elections.allSatisfy { $0 == [1] })
    world.leaders[1] = 2
    world.run(milliseconds: 2_500)
    #expect(world.view.brokers[1].ok == true)
  }

  @Test func aSilentLeaderIsGivenUpWhenAnotherLeads() {
    var world = World()
    world.run(milliseconds: 5_000)
    world.silent = [2]
    world.run(milliseconds: 2_000)
    world.leaders[1] = 1
    world.run(milliseconds: 1_100)
    #expect(world.abandoned.map(\.target) == [2])
    #expect(world.writes.last { $0.lane == 2 }?.target == 1)
    #expect(world.view.brokers[1].ok == nil)
  }

  @Test func theTopicIsCreatedOnceTheBrokersAreStable() {
    var world = World()
    world.hasTopic = false
    world.brokers = [1]
    world.run(milliseconds: 2_000)
    world.brokers = [1, 2, 3, 4]
    world.run(milliseconds: 2_000)
    #expect(world.creations.isEmpty)
    world.run(milliseconds: 2_000)
    #expect(world.creations == [[[1, 2, 3], [2, 3, 4], [3, 4, 1], [4, 1, 2]]])
    #expect(world.view == CanaryView(), "nothing is known before there is a topic")
    world.run(milliseconds: 6_000)
    #expect(world.creations.count == 2, "requested again")
  }

  @Test func newBrokersGetAPartition() {
    var world = World()
    world.run(milliseconds: 5_000)
    world.brokers = [1, 2, 3, 4]
    world.run(milliseconds: 4_500)
    #expect(world.growths == [4])
    #expect(world.grown == [[4, 1, 2]])
    world.replicas.append([4, 1, 2])
    world.leaders.append(4)
    world.run(milliseconds: 3_000)
    #expect(world.view.brokers.map(\.id) == [1, 2, 3, 4])
    #expect(world.view.brokers.map(\.ok) == [true, true, true, true])
  }

  @Test func brokersThatLeaveGetNoReplica() {
    var world = World()
    world.brokers = [1, 2, 3, 4, 5]
    world.give(.nodes(leaving: [1, 5], hasBalancer: true))
    world.run(milliseconds: 4_500)
    #expect(world.grown == [[4, 2, 3]])
  }

  @Test func theTopicIsPinnedOnceAndOnlyAgainstABalancer() {
    var world = World()
    world.run(milliseconds: 5_000)
    #expect(world.pins == 0)
    world.give(.nodes(leaving: [], hasBalancer: true))
    world.run(milliseconds: 5_000)
    world.give(.pinned)
    world.run(milliseconds: 61_000)
    #expect(world.pins == 1)
  }

  @Test func partitionsOfASmallerClusterGetMoreReplicasAndRacks() {
    var world = World()
    (world.brokers, world.racks) = ([1, 2, 3, 4], [1: "a", 2: "a", 3: "b", 4: "c"])
    world.replicas = [[1], [2, 3, 1], [3, 4, 1]]
    world.run(milliseconds: 4_500)
    #expect(world.reassignments == [[0: [1, 3, 4], 1: [2, 3, 4]]])
  }

  @Test func aWrongRecordIsAnError() {
    var world = World()
    world.run(milliseconds: 5_000)
    world.readsBackWrongly = true
    world.run(milliseconds: 3_000)
    #expect(world.view.brokers[0].ok == false)
    #expect(world.view.brokers[0].error == "read a wrong record")
  }

  @Test func percentilesUseTheNearestRank() {
    let values = (1...100).map { TimeSpan.milliseconds($0) }
    #expect(CanaryCore.percentile(values, 0.5) == .milliseconds(50))
    #expect(CanaryCore.percentile(values, 0.99) == .milliseconds(99))
    #expect(CanaryCore.percentile([.milliseconds(7)], 0.99) == .milliseconds(7))
    #expect(CanaryCore.percentile([], 0.5) == nil)
  }

  @Test func aRecordIsFoundByItsOffsetAndValue() throws {
    let batch = try CanaryCoreTests.batch(7, at: 41)
    #expect(CanaryRequests.holds(batch, 7, at: 41))
    #expect(!CanaryRequests.holds(batch, 8, at: 41))
    #expect(!CanaryRequests.holds(batch, 7, at: 40))
    #expect(try CanaryRequests.holds(Self.batch(6, at: 40) + batch, 7, at: 41))
    #expect(!CanaryRequests.holds(Array(batch.dropLast(3)), 7, at: 41))
    #expect(!CanaryRequests.holds([], 7, at: 41))
  }
}
