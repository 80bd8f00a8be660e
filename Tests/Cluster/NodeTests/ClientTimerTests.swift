import Peers
import Primitives
import Simulator
import Testing
import Wire

/// How long a broker lets its clients wait, in virtual time.
extension NodeClusters {
  private func duration(_ cluster: NodeCluster, of work: () throws -> Void) rethrows -> TimeSpan {
    let start = cluster.world.time
    try work()
    return cluster.world.time - start
  }

  private func leaderOfFirstPartition(_ cluster: NodeCluster) throws -> Int {
    Int(try #require(partitions(cluster).first { $0.partitionIndex == 0 }).leaderId) - 1
  }

  @Test func aSilentConnectionIsClosedAfterItsTimeAndNotBefore() throws {
    let cluster = try startCluster(settings: "connections.max.idle.ms=4000")
    defer { cluster.end() }
    let channel = cluster.makeChannel(0)
    channel.send(whoLeads, version: 12, timeout: .seconds(1)) { _ in }
    cluster.world.run(for: .milliseconds(3900))
    #expect(channel.isOpen)
    cluster.world.run(for: .seconds(2))
    #expect(!channel.isOpen)
  }

  @Test func aFetchWithoutNewsWaitsAsLongAsItAsks() throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    var wanted = FetchRequest.FetchTopic()
    (wanted.topic, wanted.partitions) = (topic, [FetchRequest.FetchPartition()])
    var request = FetchRequest()
    (request.topics, request.minBytes, request.maxWaitMs) = ([wanted], 1, 700)
    let leader = try leaderOfFirstPartition(cluster)
    let waited = duration(cluster) { #expect(cluster.ask(leader, request, version: 12) != nil) }
    #expect(waited >= .milliseconds(700) && waited < .milliseconds(800))
  }

  @Test func aClientOverItsQuotaWaitsAsLongAsItIsTold() throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    var client = AlterClientQuotasRequest.EntityData()
    (client.entityType, client.entityName) = ("client-id", NodeCluster.clientID)
    var rate = AlterClientQuotasRequest.OpData()
    (rate.key, rate.value) = ("producer_byte_rate", 1000)
    var entry = AlterClientQuotasRequest.EntryData()
    (entry.entity, entry.ops) = ([client], [rate])
    var quota = AlterClientQuotasRequest()
    quota.entries = [entry]
    #expect(cluster.ask(0, quota, version: 1)?.entries.first?.errorCode == 0)

    let leader = try leaderOfFirstPartition(cluster)
    let large = try produceRequest(String(repeating: "x", count: 14_000), to: 0)
    let told = TimeSpan.milliseconds(Int64(try #require(cluster.ask(leader, large, version: 9)).throttleTimeMs))
    let waited = duration(cluster) { #expect(cluster.ask(leader, whoLeads, version: 12) != nil) }
    #expect(told >= .seconds(1) && waited >= told - .milliseconds(100))
  }
}
