import Peers
import Primitives
import Records
import Simulator
import Testing
import Wire

@testable import Broker

/// Batches that another thread checks and compresses, while the broker does other work.
extension NodeClusters {
  /// Creates the topic on node 1 alone, where `zstd` replaces every other codec. Returns as soon as the node has heard
  /// of the topic.
  private func makeCompressedTopic(_ cluster: NodeCluster, partitions: Int32) throws -> Node {
    for index in 0..<3 { try cluster.start(index) }
    try untilDone(cluster, "have three brokers") { cluster.nodes.allSatisfy { $0?.isRunning == true } }
    let node = try #require(cluster.nodes[0])
    var setting = CreateTopicsRequest.CreatableTopicConfig()
    setting.name = "compression.type"
    setting.value = "zstd"
    var wanted = CreateTopicsRequest.CreatableTopic()
    wanted.name = topic
    wanted.numPartitions = -1
    wanted.replicationFactor = -1
    wanted.configs = [setting]
    wanted.assignments = (0..<partitions).map { index in
      var replicas = CreateTopicsRequest.CreatableReplicaAssignment()
      replicas.partitionIndex = index
      replicas.brokerIds = [1]
      return replicas
    }
    var creation = CreateTopicsRequest()
    creation.topics = [wanted]
    creation.timeoutMs = 5000
    let channel = cluster.makeChannel(1)
    channel.send(creation, version: 7, timeout: .seconds(10)) { _ in }
    let isKnown = cluster.world.run(for: .seconds(10)) {
      node.broker!.data.cluster.image.topic(named: topic)?.partitions.count == Int(partitions)
    }
    #expect(isKnown)
    channel.close()
    return node
  }

  /// Creates a topic with a hundred partitions. Sends a batch for each of them in one request, and returns when the node
  /// has written the first one. It compresses one after the other.
  private func beginWriting(_ cluster: NodeCluster) throws -> (node: Node, client: PeerChannel) {
    let node = try makeCompressedTopic(cluster, partitions: 100)
    try untilDone(cluster, "have all logs") { node.broker!.partitions.all.count == 100 }
    var batch = RecordBatchBuilder(codec: .gzip)
    batch.append(key: nil, value: [1], timestamp: 1_700_000_000_000)
    let bytes = try batch.build()
    var request = try produceRequest("", to: 0)
    request.topicData[0].partitionData = (0..<Int32(100)).map { index in
      var row = ProduceRequest.PartitionProduceData()
      row.index = index
      row.records = .owned(bytes)
      return row
    }
    let client = cluster.makeChannel(0)
    client.send(request, version: 9, timeout: .seconds(10)) { _ in }
    let isWriting = cluster.world.run(for: .seconds(10)) { writtenPartitions(node) > 0 }
    #expect(isWriting)
    return (node, client)
  }

  private func writtenPartitions(_ node: Node) -> Int {
    node.broker!.partitions.all.filter { $0.log.logEndOffset > .zero }.count
  }

  /// Goal: a node that stops writes nothing into logs that it has closed. Method: it stops while it compresses batches.
  /// A log that was closed after its last record has a producer snapshot there.
  @Test(arguments: 1...8 as ClosedRange<UInt64>) func nothingIsWrittenToClosedLogs(_ seed: UInt64) throws {
    let cluster = try NodeCluster(seed: seed, narrates: true, settings: "controlled.shutdown.enable=false")
    defer { cluster.end() }
    let (node, client) = try beginWriting(cluster)
    node.quorum.loop.submit { node.stop("test") }
    #expect(cluster.world.run(for: .seconds(20)) { cluster.hosts[0].process == nil })
    client.close()

    let disk = cluster.hosts[0].disk
    let zeros = String(repeating: "0", count: 19)
    var written = 0
    for index in 0..<100 {
      let folder = "/data/\(topic)-\(index)/"
      guard try disk.open(folder + zeros + "0.log", create: false).size() > 0 else { continue }
      written += 1
      #expect(disk.exists(folder + zeros + "1.snapshot"), "partition \(index)")
    }
    #expect((1..<100).contains(written))
    #expect(cluster.endings.isEmpty)
  }

  /// Goal: connections that were closed to free memory do free it. Method: a connection ends while the node compresses
  /// its batches. The node forgets those that it has not begun.
  @Test func batchesOfAnEndedConnectionAreForgotten() throws {
    let cluster = try NodeCluster(seed: 1, narrates: true)
    defer { cluster.end() }
    let (node, client) = try beginWriting(cluster)
    cluster.world.network.reset("client", cluster.hosts[0].name)
    cluster.world.run(for: .seconds(5))
    #expect(writtenPartitions(node) < 50)
    client.close()
  }

  /// Goal: a client's batches stay in order. Method: a large batch and a small one arrive while the partition's log is
  /// being created. Only the large one needs another thread.
  @Test func aSmallBatchDoesNotOvertakeALargeOne() throws {
    let cluster = try NodeCluster(seed: 1, narrates: true)
    defer { cluster.end() }
    // The last log takes long, because they are created a few at a time.
    let node = try makeCompressedTopic(cluster, partitions: 500)
    let channel = cluster.makeChannel(0)
    var offsets: [Int64] = []
    for text in [String(repeating: "x", count: 100_000), "small"] {
      channel.send(try produceRequest(text, to: 499), version: 9, timeout: .seconds(10)) { result in
        let row = (try? result.get())?.responses.first?.partitionResponses.first
        offsets.append(row?.errorCode == 0 ? row?.baseOffset ?? -1 : -1)
      }
    }
    cluster.world.run(for: .milliseconds(4))
    #expect(offsets.isEmpty && node.broker!.partitions.all.count < 500)
    cluster.world.run(for: .seconds(12)) { offsets.count == 2 }
    #expect(offsets == [0, 1])
    channel.close()
  }
}
