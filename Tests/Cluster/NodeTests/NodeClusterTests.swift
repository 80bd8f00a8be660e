import Primitives
import Records
import Simulator
import Testing
import Wire

@testable import Broker

/// Whole nodes with the shipped code, on simulated machines.
@Suite struct NodeClusters {
  let topic = "posts"

  /// Starts three nodes and creates the topic. The test must end the cluster.
  func startCluster(seed: UInt64 = 1, settings: String = "") throws -> NodeCluster {
    let cluster = try NodeCluster(seed: seed, narrates: true, settings: settings)
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    return cluster
  }

  /// Creates the topic, and waits until all replicas are in sync.
  func makeTopic(_ cluster: NodeCluster) throws {
    var creation = CreateTopicsRequest()
    var wanted = CreateTopicsRequest.CreatableTopic()
    wanted.name = topic
    wanted.numPartitions = 3
    wanted.replicationFactor = 3
    creation.topics = [wanted]
    creation.timeoutMs = 5000
    try untilDone(cluster, "create the topic") {
      let code = cluster.ask(0, creation, version: 7)?.topics.first?.errorCode
      return code == 0 || code == ErrorCode.topicAlreadyExists.rawValue
    }
    try untilDone(cluster, "have all replicas in sync") {
      let partitions = partitions(cluster)
      return partitions.count == 3 && partitions.allSatisfy { $0.leaderId > 0 && $0.isrNodes.count == 3 }
    }
  }

  var whoLeads: MetadataRequest {
    var request = MetadataRequest()
    var row = MetadataRequest.MetadataRequestTopic()
    row.name = topic
    request.topics = [row]
    return request
  }

  func partitions(_ cluster: NodeCluster) -> [MetadataResponse.MetadataResponsePartition] {
    cluster.ask(0, whoLeads, version: 12)?.topics.first?.partitions ?? []
  }

  /// Repeats the attempt until it succeeds, for up to a minute of virtual time.
  func untilDone(_ cluster: NodeCluster, _ what: String, _ attempt: () throws -> Bool) throws {
    let end = cluster.world.time + .seconds(60)
    while try !attempt() {
      guard cluster.world.time < end else { throw Stuck(what: what, story: cluster.story.suffix(60)) }
      cluster.world.run(for: .milliseconds(100))
    }
  }

  private struct Stuck: Error, CustomStringConvertible {
    var what: String
    var story: ArraySlice<String>
    var description: String { "cannot \(what):\n\(story.joined(separator: "\n"))" }
  }

  /// Sends requests to the partition's current leader until there is a response without an error.
  private func askLeader<Answer>(
    _ cluster: NodeCluster, of partition: Int, _ what: String, _ ask: (_ leader: Int) throws -> (Int16, Answer)?
  ) throws -> Answer {
    var result: Answer?
    try untilDone(cluster, what) {
      guard let leader = partitions(cluster).first(where: { $0.partitionIndex == Int32(partition) })?.leaderId,
        leader > 0, let (code, answer) = try ask(Int(leader) - 1)
      else { return false }
      let mayPass: [ErrorCode] = [.none, .notLeaderOrFollower, .unknownTopicOrPartition, .notEnoughReplicas]
      #expect(mayPass.contains { $0.rawValue == code })
      if code == 0 { result = answer }
      return code == 0
    }
    return try #require(result)
  }

  func produceRequest(_ text: String, to partition: Int) throws -> ProduceRequest {
    var batch = RecordBatchBuilder()
    batch.append(key: nil, value: Array(text.utf8), timestamp: 1_700_000_000_000)
    var request = ProduceRequest()
    request.acks = -1
    request.timeoutMs = 5000
    var data = ProduceRequest.TopicProduceData()
    data.name = topic
    var row = ProduceRequest.PartitionProduceData()
    row.index = Int32(partition)
    row.records = .owned(try batch.build())
    data.partitionData = [row]
    request.topicData = [data]
    return request
  }

  /// Writes a record and returns its offset.
  func write(_ cluster: NodeCluster, _ text: String, to partition: Int) throws -> Int64 {
    let request = try produceRequest(text, to: partition)
    return try askLeader(cluster, of: partition, "write") { leader in
      cluster.ask(leader, request, version: 9)?.responses.first?.partitionResponses.first.map {
        ($0.errorCode, $0.baseOffset)
      }
    }
  }

  /// The index of the node that leads partition 0.
  func leader(_ cluster: NodeCluster) -> Int? {
    partitions(cluster).first { $0.partitionIndex == 0 && $0.leaderId > 0 }.map { Int($0.leaderId) - 1 }
  }

  /// What the leader of partition 0 answers a consumer that asks for the offset of a time.
  func listOffset(_ cluster: NodeCluster, at timestamp: Int64) -> ListOffsetsResponse.ListOffsetsPartitionResponse? {
    var row = ListOffsetsRequest.ListOffsetsPartition()
    row.timestamp = timestamp
    var wanted = ListOffsetsRequest.ListOffsetsTopic()
    (wanted.name, wanted.partitions) = (topic, [row])
    var request = ListOffsetsRequest()
    (request.replicaId, request.topics) = (-1, [wanted])
    return leader(cluster).flatMap { cluster.ask($0, request, version: 7) }?.topics.first?.partitions.first
  }

  /// All records of a partition, read from its leader.
  func read(_ cluster: NodeCluster, _ partition: Int) throws -> [String] {
    var texts: [String] = []
    while true {
      var request = FetchRequest()
      request.maxWaitMs = 100
      request.minBytes = 1
      var wanted = FetchRequest.FetchTopic()
      wanted.topic = topic
      var row = FetchRequest.FetchPartition()
      row.partition = Int32(partition)
      row.fetchOffset = Int64(texts.count)
      row.partitionMaxBytes = 300
      wanted.partitions = [row]
      request.topics = [wanted]
      let records = try askLeader(cluster, of: partition, "read") { leader in
        cluster.ask(leader, request, version: 12)?.responses.first?.partitions.first.map { ($0.errorCode, $0.records) }
      }
      guard case .owned(let bytes) = records, !bytes.isEmpty else { return texts }
      try bytes.withUnsafeBytes { raw in
        var batches = RecordBatchSequence(raw)
        while let (_, batch) = try batches.next() {
          var records = try RecordIterator(batch: batch)
          while let record = try records.next() {
            texts.append(String(decoding: record.value ?? UnsafeRawBufferPointer(start: nil, count: 0), as: UTF8.self))
          }
        }
      }
    }
  }

  /// Goal: the shipped code runs on a simulated machine. Method: a client writes to three brokers in virtual time, and
  /// reads the acknowledged records.
  @Test(arguments: 1...5 as ClosedRange<UInt64>) func clientsWriteAndRead(_ seed: UInt64) throws {
    let cluster = try startCluster(seed: seed)
    defer { cluster.end() }
    for partition in 0..<3 {
      let texts = (0..<20).map { "record \($0) of partition \(partition)" }
      for (offset, text) in texts.enumerated() {
        #expect(try write(cluster, text, to: partition) == Int64(offset))
      }
      #expect(try read(cluster, partition) == texts)
    }
    #expect(cluster.endings.isEmpty)
  }

  /// Goal: brokers can forward every request that they accept. Method: sends the largest allowed request to each
  /// broker.
  @Test func theLargestRequestReachesTheController() throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    var request = DeleteTopicsRequest()
    request.timeoutMs = 5000
    request.topicNames = Array(repeating: String(repeating: "x", count: 30_000), count: 69)
    // The frame's size field does not count, and the new name has a length field.
    let size = request.frame(version: 1, correlationId: 0, clientId: "client").count - 4
    request.topicNames.append(String(repeating: "x", count: RequestLimits.namingBytes - size - 2))
    for index in 0..<3 {
      let codes = Set(cluster.ask(index, request, version: 1)?.responses.map(\.errorCode) ?? [])
      #expect(codes == [ErrorCode.unknownTopicOrPartition.rawValue], "node \(index + 1)")
    }
  }

  /// Goal: creating hundreds of topics at once does not block the controllers. Method: counts the nodes' syncs.
  @Test func manyTopicsNeedFewSyncs() throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    var creation = CreateTopicsRequest()
    creation.topics = (0..<300).map {
      var wanted = CreateTopicsRequest.CreatableTopic()
      wanted.name = "topic-\($0)"
      wanted.numPartitions = 1
      wanted.replicationFactor = 3
      return wanted
    }
    creation.timeoutMs = 5000
    let before = cluster.hosts.map { $0.disk.syncCount }
    let codes = cluster.ask(0, creation, version: 7)?.topics.map(\.errorCode)
    #expect(codes == [Int16](repeating: 0, count: 300))
    let syncs = zip(cluster.hosts, before).map { $0.disk.syncCount - $1 }
    #expect(syncs.allSatisfy { $0 < 100 }, "\(syncs)")
  }

  /// Goal: a damaged metadata snapshot costs no copy, because the one before it and the log have the same data. Method:
  /// create topics until there are two snapshots.
  @Test func theMetadataLogReachesBackToTheOlderSnapshot() throws {
    let cluster = try startCluster(settings: "metadata.log.max.record.bytes.between.snapshots=1000")
    defer { cluster.end() }
    let log = try #require(cluster.nodes[0]).quorum.metadataLog
    var count = 0
    try untilDone(cluster, "have two snapshots") {
      var wanted = CreateTopicsRequest.CreatableTopic()
      wanted.name = "topic-\(count)"
      wanted.numPartitions = 3
      wanted.replicationFactor = 3
      var creation = CreateTopicsRequest()
      creation.topics = [wanted]
      creation.timeoutMs = 5000
      _ = cluster.ask(0, creation, version: 7)
      count += 1
      return log.snapshots.count == 2
    }
    #expect(log.startOffset <= log.snapshots[0].offset)
  }

  /// Goal: a response is not outdated when it is sent. Method: a client sends a Produce that has to wait, and then a
  /// Metadata request. Meanwhile another partition's leader dies. The response must name the new leader.
  @Test func anAnswerBehindAWaitingOneIsNotOld() throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    let before = partitions(cluster)
    let lost = try #require(before.first)
    let other = try #require(before.first { $0.leaderId != lost.leaderId })
    let victim = cluster.hosts[Int(lost.leaderId) - 1]
    let channel = cluster.makeChannel(Int(other.leaderId) - 1)
    victim.process?.pause(for: .seconds(60))
    var written: ErrorCode?
    var leaders: [Int32] = []
    channel.send(try produceRequest("waits", to: Int(other.partitionIndex)), version: 9, timeout: .seconds(30)) {
      let row = (try? $0.get())?.responses.first?.partitionResponses.first
      written = row.flatMap { ErrorCode(rawValue: $0.errorCode) }
    }
    for _ in 0..<3 {
      channel.send(whoLeads, version: 12, timeout: .seconds(30)) { result in
        let rows = (try? result.get())?.topics.first?.partitions ?? []
        leaders.append(rows.first { $0.partitionIndex == lost.partitionIndex }?.leaderId ?? -1)
      }
    }
    cluster.world.run(for: .milliseconds(100))
    #expect(written == nil && leaders.isEmpty)
    victim.kill()
    cluster.world.run(for: .seconds(30)) { leaders.count == 3 }
    #expect(written == ErrorCode.none)
    #expect(leaders.count == 3 && leaders.allSatisfy { $0 > 0 && $0 != lost.leaderId })
  }

  /// Goal: a process can run any number of nodes, one after the other. Method: checks that ended nodes are freed, after
  /// a clean shutdown or without one.
  @Test(arguments: [false, true]) func noNodeOutlivesItsRun(isStopped: Bool) throws {
    final class Weak {
      weak var object: AnyObject?
      init(_ object: AnyObject?) { self.object = object }
    }
    var left: [Weak] = []
    do {
      let cluster = try startCluster()
      #expect(try write(cluster, "a", to: 0) == 0)
      for node in cluster.nodes {
        let parts: [AnyObject?] = [node, node?.controller, node?.controller?.server, node?.quorum, node?.broker]
          + [node?.broker?.server, node?.broker?.partitions, node?.broker?.data, node?.broker?.handlers.groupHost]
        left += parts.map { Weak($0) }
        for partition in node.map({ Array($0.broker!.partitions.all) }) ?? [] {
          left += [Weak(partition), Weak(partition.log)]
        }
      }
      left.append(Weak(cluster.world))
      #expect(left.count > 20 && left.allSatisfy { $0.object != nil })
      if isStopped {
        for node in cluster.nodes { node?.quorum.loop.submit { node?.stop("test") } }
        #expect(cluster.world.run(for: .seconds(20)) { cluster.hosts.allSatisfy { $0.process == nil } })
      }
      cluster.end()
    }
    let names = left.compactMap { $0.object.map { "\(type(of: $0))" } }
    #expect(names.isEmpty)
  }
}
