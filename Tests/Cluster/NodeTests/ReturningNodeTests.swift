import Primitives
import Records
import Simulator
import Testing
import Wire

@testable import Broker

/// Nodes that return after a shutdown, a long pause or a loss of power, or with a new disk.
extension NodeClusters {
  /// Goal: after a clean shutdown, nodes have all their data. Method: stops all three at once, and starts them again.
  @Test func aClusterComesBack() throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    #expect(try write(cluster, "before", to: 0) == 0)
    for node in cluster.nodes { node?.quorum.loop.submit { node?.stop("test") } }
    #expect(cluster.world.run(for: .seconds(20)) { cluster.hosts.allSatisfy { $0.process == nil } })
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    #expect(try write(cluster, "after", to: 0) == 1)
    #expect(try read(cluster, 0) == ["before", "after"])
    #expect(cluster.endings.isEmpty)
  }

  /// Goal: no log of a deleted topic stays on a node that was not registered when the topic was deleted.
  /// Method: a node is paused, and unregistered meanwhile.
  @Test func anUnregisteredNodeLearnsWhatWasDeleted() throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    try untilDone(cluster, "open the logs") { cluster.nodes[2]?.broker?.partitions.all.count == 3 }
    cluster.hosts[2].process?.pause(for: .seconds(600))
    var removal = UnregisterBrokerRequest()
    removal.brokerId = 3
    try untilDone(cluster, "unregister the node") { cluster.ask(0, removal, version: 0)?.errorCode == 0 }
    var deletion = DeleteTopicsRequest()
    deletion.topicNames = [topic]
    deletion.timeoutMs = 5000
    #expect(cluster.ask(0, deletion, version: 1)?.responses.first?.errorCode == 0)
    cluster.hosts[2].process?.pause(for: .zero)
    try untilDone(cluster, "remove the topic's logs") { cluster.nodes[2]?.broker?.partitions.all.count == 0 }
    #expect(cluster.endings.isEmpty)
  }

  /// Goal: a leader whose machine lost power is followed as soon as it leads again. Method: the power fails while
  /// followers wait for an answer, so that their connections still look open when the machine is back.
  @Test func aLeaderIsFollowedAfterALossOfPower() throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    let row = try #require(partitions(cluster).first { $0.leaderId != 1 && $0.leaderId == $0.replicaNodes.first })
    let host = cluster.hosts[Int(row.leaderId) - 1]
    host.process?.pause(for: .seconds(60))
    cluster.world.run(for: .seconds(7))
    for other in cluster.hosts where other !== host { cluster.world.network.reset(other.name, host.name) }
    cluster.world.run(for: .milliseconds(1500))
    host.losePower()
    try cluster.start(Int(row.leaderId) - 1)
    var election = ElectLeadersRequest()
    election.timeoutMs = 1000
    var wanted = ElectLeadersRequest.TopicPartitions()
    wanted.topic = topic
    wanted.partitions = [row.partitionIndex]
    election.topicPartitions = [wanted]
    try untilDone(cluster, "lead again") {
      _ = cluster.ask(0, election, version: 2)
      let now = partitions(cluster).first { $0.partitionIndex == row.partitionIndex }
      return now?.leaderId == row.leaderId && now?.isrNodes.count == 3
    }
    let before = cluster.world.time
    #expect(try write(cluster, "a", to: Int(row.partitionIndex)) == 0)
    #expect(cluster.world.time - before < .seconds(2))
  }

  /// Goal: a node with a new disk copies a partition that starts within a batch. Method: a client
  /// deletes two of a batch's three records.
  @Test func aPartitionThatStartsWithinABatchIsCopied() throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    let leader = Int(try #require(partitions(cluster).first { $0.partitionIndex == 0 }).leaderId) - 1
    var batch = RecordBatchBuilder()
    for text in ["a", "b", "c"] { batch.append(key: nil, value: Array(text.utf8), timestamp: 1_700_000_000_000) }
    var request = try produceRequest("", to: 0)
    request.topicData[0].partitionData[0].records = .owned(try batch.build())
    #expect(cluster.ask(leader, request, version: 9)?.responses.first?.partitionResponses.first?.errorCode == 0)
    #expect(cluster.ask(leader, deletion(before: 2), version: 2)?.topics.first?.partitions.first?.errorCode == 0)
    let other = (leader + 1) % 3
    cluster.hosts[other].replaceDisk()
    try cluster.start(other)
    // The others notice only after a while that a node was gone.
    cluster.world.run(for: .seconds(3))
    try makeTopic(cluster)
    let name = TopicPartition(topic, PartitionID(0))
    let copy = cluster.nodes[other]?.broker?.partitions.all.first { $0.name == name }
    #expect(copy?.logStartOffset == Offset(2) && copy?.log.logEndOffset == Offset(3))
  }

  @Test(arguments: 1...3 as ClosedRange<UInt64>) func deletedRecordsStayAwayAfterALossOfPower(_ seed: UInt64) throws {
    let cluster = try startCluster(seed: seed, settings: "log.flush.interval.messages=1")
    defer { cluster.end() }
    for text in ["a", "b", "c"] { _ = try write(cluster, text, to: 0) }
    let leader = Int(try #require(partitions(cluster).first { $0.partitionIndex == 0 }).leaderId) - 1
    #expect(cluster.ask(leader, deletion(before: 2), version: 2)?.topics.first?.partitions.first?.lowWatermark == 2)
    for host in cluster.hosts { host.losePower() }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    let name = TopicPartition(topic, PartitionID(0))
    let starts = cluster.nodes.map { $0?.broker?.partitions.all.first { $0.name == name }?.logStartOffset }
    #expect(starts == [Offset(2), Offset(2), Offset(2)])
  }

  private func deletion(before offset: Int64) -> DeleteRecordsRequest {
    var (request, wanted) = (DeleteRecordsRequest(), DeleteRecordsRequest.DeleteRecordsTopic())
    var row = DeleteRecordsRequest.DeleteRecordsPartition()
    row.offset = offset
    (wanted.name, wanted.partitions) = (topic, [row])
    (request.topics, request.timeoutMs) = ([wanted], 5000)
    return request
  }

  /// Goal: with `flush.messages=1`, acknowledged records survive a loss of power everywhere, although other threads do
  /// the syncs. Method: all machines lose power just after a record was acknowledged.
  @Test(arguments: 1...3 as ClosedRange<UInt64>) func syncedRecordsSurviveALossOfPower(_ seed: UInt64) throws {
    let cluster = try startCluster(seed: seed, settings: "log.flush.interval.messages=1")
    defer { cluster.end() }
    var written: [String] = []
    func writeNext() throws {
      let text = "record \(written.count)"
      #expect(try write(cluster, text, to: 0) == Int64(written.count))
      written.append(text)
    }
    for _ in 0..<3 {
      for _ in 0..<4 { try writeNext() }
      for host in cluster.hosts { host.losePower() }
      for index in 0..<3 { try cluster.start(index) }
      try makeTopic(cluster)
    }
    // Once this one is acknowledged, all others are committed, too.
    try writeNext()
    #expect(try read(cluster, 0) == written)
    #expect(cluster.endings.isEmpty)
  }
}
