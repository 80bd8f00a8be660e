import KafkaClient
import Testing

@testable import Monitor

struct GrowthTests {
  var cluster = GrownCluster(brokers: 6)

  @Test(arguments: [false, true])
  mutating func aReplicaThatIsBeingCopiedIsNotMissing(onApacheKafka: Bool) {
    cluster.isApacheKafka = onApacheKafka
    cluster.partitions[0].replicas = [4, 2, 3, 1]
    cluster.moves = [.init(topic: "posts", partition: 0, from: [1], to: [4])]
    let model = cluster.next()
    #expect(model.verdict.word == .healthy && model.partitions.underReplicated == 0 && cluster.alerts.firing.isEmpty)
    #expect(model.topics.first?.replicationFactor == 3 && model.moves?.left == 1)
    let text = cluster.status?.text(coloured: false, listing: "") ?? ""
    #expect(text.contains("posts-0") && !text.contains("NOT IN SYNC"))
    cluster.partitions[0].inSync = [1, 2]
    #expect(cluster.next().partitions.underReplicated == 1, "an old replica still counts")
  }

  @Test mutating func aMoveThatNoListShowsIsExcusedOnlyOnce() {
    cluster.next()
    cluster.partitions[0].replicas = [4, 2, 3, 1]
    #expect(cluster.next().partitions.underReplicated == 0)
    #expect(cluster.next().partitions.underReplicated == 1)
  }

  @Test mutating func theNextMoveOfAPartitionMayBeListedBeforeTheMetadataShowsIt() {
    cluster.next()
    cluster.partitions[0].replicas = [4, 2, 3, 1]
    cluster.moves = [.init(topic: "posts", partition: 0, from: [2], to: [5])]
    #expect(cluster.next().partitions.underReplicated == 0)
  }

  @Test mutating func aBrokerAppearsWhenItHasJoinedAndLeavesWithoutAnAlert() {
    cluster.nodes.append(GrownCluster.node(7, "joining"))
    cluster.dead = [7]
    #expect(cluster.next().brokers.count == 6)
    cluster.dead = []
    #expect(cluster.next().brokers.last?.standing == "joining")
    for standing in ["draining", "removed"] {
      (cluster.nodes[6].standing, cluster.dead) = (standing, [7])
      let model = cluster.next()
      #expect(model.verdict.word == .healthy && model.brokers.count == 6 && model.servers == "h:1,h:2,h:3")
    }
    #expect(cluster.alerts == AlertList())
  }

  @Test mutating func aDrainingBrokerThatDiesWithReplicasIsDown() {
    (cluster.nodes[5].standing, cluster.dead) = ("draining", [6])
    #expect(cluster.next().verdict.word == .degraded)
    #expect(cluster.alerts.firing.contains { $0.name == "BrokerDown" })
  }

  @Test mutating func aBrokerOfApacheKafkaIsDownUntilItIsUnregistered() {
    cluster.isApacheKafka = true
    cluster.nodes.append(GrownCluster.node(7))
    cluster.next()
    cluster.dead = [7]
    #expect(cluster.next().verdict.word == .degraded)
    cluster.nodes.removeLast()
    #expect(cluster.next().verdict.word == .healthy)
  }

  @Test func aVoterThatIsNoBrokerIsJudgedAsAController() {
    var cluster = GrownCluster(brokers: 3)
    cluster.nodes.append(GrownCluster.node(4, isBroker: false))
    cluster.voters.append(4)
    var model = cluster.next()
    #expect(model.verdict.word == .healthy && model.brokers.count == 3 && model.controllers?.map(\.id) == [4])
    cluster.dead = [4]
    model = cluster.next()
    #expect(model.verdict.sentence.hasPrefix("DEGRADED: controller 4 is down") && model.tolerance.failures == 0)
    #expect(cluster.alerts.firing.contains { $0.name == "ControllerDown" })
    cluster.voters.removeLast()
    #expect(cluster.next().verdict.word == .healthy, "a standby is not needed")
  }

  @Test mutating func racksMayFailOnlyIfReplicasAndVotersAreSpread() {
    #expect(cluster.next().tolerance.racks == 1)
    cluster.voters = [1, 2, 4]
    #expect(cluster.next().tolerance.racks == 0)
    cluster.voters = [1, 2, 3]
    (cluster.partitions[0].replicas, cluster.partitions[0].inSync) = ([1, 2, 4], [1, 2, 4])
    let model = cluster.next()
    #expect(model.tolerance.failures == 1 && model.verdict.sentence.hasSuffix("no rack may fail"))
  }

  @Test func theLossOfARackAmongFiftyBrokersFitsOnAScreen() {
    var cluster = GrownCluster(brokers: 50)
    cluster.next()
    cluster.dead = Set(stride(from: 2, through: 50, by: 3))
    let model = cluster.next()
    #expect(model.verdict.headline.hasPrefix("Rack b is down. Writes continue."))
    let report = MonitorReport(
      model: model, partitions: PartitionMap(version: 1, at: 0, topics: []), timeline: Timeline(),
      alerts: cluster.alerts)
    let lines = TopScreen(width: 100, height: 40, coloured: false).lines(report)
    #expect(lines.contains { $0.hasPrefix("b ") && $0.contains(" 0/17 ") })
    #expect(lines.count { $0.contains("BrokerDown") } == 1 && lines.contains { $0.contains("UnderReplicated") })
    #expect(cluster.status?.text(coloured: false, listing: "").split(separator: "\n").count ?? .max < 30)
  }

  @Test func everyBrokerOfALargeClusterHasOneTurnInFiveRounds() {
    let turns = (3..<8).map { round in (Int32(1)...50).filter { Pace(brokers: 50).isTurn(of: $0, in: round) } }
    #expect(turns.allSatisfy { $0.count == 10 } && Set(turns.joined()).count == 50)
    #expect((3..<8).allSatisfy { Pace(brokers: 12).isTurn(of: 1, in: $0) })
  }
}
