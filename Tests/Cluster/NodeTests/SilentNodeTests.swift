import Primitives
import Simulator
import Testing
import Wire

@testable import Broker

/// Nodes with the default settings, of which one or all stop answering without closing a connection.
extension NodeClusters {
  private func runningCluster(seed: UInt64) throws -> (NodeCluster, controller: Int) {
    let cluster = try NodeCluster(seed: seed)
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    // Each seed stops a node at another moment between two heartbeats.
    cluster.world.run(for: .milliseconds(1000 + 37 * Int64(seed)))
    return (cluster, try #require(cluster.nodes.firstIndex { $0?.isActiveController == true }))
  }

  private func fenced(seenBy index: Int, in cluster: NodeCluster) -> [Int32] {
    cluster.nodes[index]?.quorum.image.sortedBrokers.filter(\.fenced).map(\.id.rawValue) ?? []
  }

  /// The rest of two seconds is for the clients.
  @Test(arguments: [true, false], [true, false])
  func aSilentNodeIsFencedWithinOneAndAHalfSeconds(isController: Bool, isCutOff: Bool) throws {
    for seed in 1...UInt64(20) {
      let (cluster, controller) = try runningCluster(seed: seed)
      defer { cluster.end() }
      let victim = isController ? controller : (controller + 1) % 3
      let others = (0..<3).filter { $0 != victim }
      if isCutOff {
        for other in others { cluster.world.network.cut(cluster.hosts[victim].name, cluster.hosts[other].name) }
      } else {
        cluster.hosts[victim].process?.pause(for: .seconds(60))
      }
      cluster.world.run(for: .milliseconds(1500))
      for other in others { #expect(fenced(seenBy: other, in: cluster) == [Int32(victim + 1)], "seed \(seed)") }
    }
  }

  @Test func nodesThatStandStillTogetherBlameNobody() throws {
    for seed in 1...UInt64(10) {
      let (cluster, controller) = try runningCluster(seed: seed)
      defer { cluster.end() }
      let epoch = cluster.nodes[controller]?.quorum.raft.epoch
      for (index, host) in cluster.hosts.enumerated() {
        host.process?.pause(for: .milliseconds(5000 + 200 * Int64((index + Int(seed)) % 3)))
      }
      let wasAnyFenced = cluster.world.run(for: .seconds(8)) {
        (0..<3).contains { !fenced(seenBy: $0, in: cluster).isEmpty }
      }
      #expect(!wasAnyFenced, "seed \(seed)")
      #expect(cluster.nodes[controller]?.quorumLeadership == epoch, "seed \(seed)")
    }
  }

  @Test func aRequestToASilentControllerGoesToItsSuccessor() throws {
    let (cluster, controller) = try runningCluster(seed: 1)
    defer { cluster.end() }
    cluster.hosts[controller].process?.pause(for: .seconds(60))
    var wanted = CreateTopicsRequest.CreatableTopic()
    wanted.name = "meanwhile"
    wanted.numPartitions = 1
    wanted.replicationFactor = 2
    var creation = CreateTopicsRequest()
    creation.topics = [wanted]
    creation.timeoutMs = 30_000
    let response = cluster.ask((controller + 1) % 3, creation, version: 7, timeout: .seconds(2))
    #expect(response?.topics.first?.errorCode == 0)
  }
}
