import Primitives
import SimulatedMachine
import Simulator
import Testing
import Wire

@testable import Broker

extension NodeClusters {
  private func startFsyncingCluster() throws -> NodeCluster {
    let cluster = try startCluster(settings: "log.flush.interval.messages=1")
    for partition in 0..<3 { _ = try write(cluster, "before", to: partition) }
    return cluster
  }

  private func handovers(in cluster: NodeCluster) -> Int { cluster.story.count { $0.contains("hands over") } }

  @Test(arguments: 0..<3, [false, true]) func aLeaderWithAHungDiskHandsOver(partition: Int, blocksLoop: Bool) throws {
    let cluster = try startFsyncingCluster()
    defer { cluster.end() }
    func leader(knownTo node: Int) -> Int {
      let rows = cluster.ask(node, whoLeads, version: 12)?.topics.first?.partitions
      return Int(rows?.first { $0.partitionIndex == partition }?.leaderId ?? 0) - 1
    }
    let hung = leader(knownTo: 0)
    let process = try #require(cluster.hosts[hung].process)
    let began = cluster.world.time
    for loop in [process.control, process.data] { loop.hangsInFsync = true }
    process.data.isBlocked = blocksLoop

    let request = try produceRequest("during", to: partition)
    try untilDone(cluster, "write") {
      let response = cluster.ask(max(0, leader(knownTo: (hung + 1) % 3)), request, version: 9, timeout: .seconds(2))
      return response?.responses.first?.partitionResponses.first?.errorCode == 0
    }
    #expect(cluster.world.time - began < .seconds(30) && handovers(in: cluster) == 1)
    #expect(cluster.ask(hung, whoLeads, version: 12, timeout: .seconds(1)) == nil, "it serves stale metadata")

    for loop in [process.control, process.data] { loop.hangsInFsync = false }
    cluster.world.run(for: .seconds(3))
    try makeTopic(cluster)
    #expect(try Set(read(cluster, partition)) == ["before", "during"])
  }

  /// The controllers keep working, so they would carry out every request.
  @Test(arguments: [false, true]) func aSharedDiskThatHangsCausesNoElectionStorm(blocksLoops: Bool) throws {
    let cluster = try startFsyncingCluster()
    defer { cluster.end() }
    let rows = partitions(cluster)
    for host in cluster.hosts {
      host.process?.data.hangsInFsync = true
      host.process?.data.isBlocked = blocksLoops
    }
    for row in rows {
      let request = try produceRequest("during", to: Int(row.partitionIndex))
      _ = cluster.ask(Int(row.leaderId) - 1, request, version: 9, timeout: .milliseconds(100))
    }
    cluster.world.run(for: .seconds(40))
    for host in cluster.hosts { host.process?.data.hangsInFsync = false }
    try makeTopic(cluster)
    #expect(handovers(in: cluster) == (blocksLoops ? 1 : 0))
  }
}
