import Machine
import Primitives
import Records
import SimulatedMachine
import Simulator
import Testing
import Wire

@testable import Broker

/// What anybody may send who reaches the ports. None of it ends a node, holds up others or loses data, not even after a
/// restart.
extension NodeClusters {
  /// Attacks three nodes between two writes. Then all of them are killed and started again.
  private func withstands(settings: String = "", _ attack: (NodeCluster) throws -> Void) throws {
    let cluster = try startCluster(settings: settings)
    defer { cluster.end() }
    #expect(try write(cluster, "before", to: 0) == 0)
    try attack(cluster)
    cluster.world.run(for: .seconds(5))
    #expect(try write(cluster, "after", to: 0) == 1)
    for host in cluster.hosts { host.kill() }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    #expect(try write(cluster, "again", to: 0) == 2)
    #expect(try read(cluster, 0) == ["before", "after", "again"])
    #expect(cluster.endings.isEmpty)
  }

  /// A Vote request with the last epoch that there is. Whoever believed it could never elect anybody again.
  @Test func anEpochFromNowhereIsNotBelieved() throws {
    try withstands { cluster in
      for index in 0..<3 {
        var partition = VoteRequest.PartitionData()
        partition.replicaId = Int32((index + 1) % 3 + 1)
        partition.replicaEpoch = .max
        var metadata = VoteRequest.TopicData()
        metadata.topicName = "__cluster_metadata"
        metadata.partitions = [partition]
        var request = VoteRequest()
        request.voterId = Int32(index + 1)
        request.topics = [metadata]
        let channel = cluster.makeChannel(index, port: 9093)
        channel.send(request, version: 1, timeout: .seconds(2)) { _ in }
        cluster.world.run(for: .seconds(3))
        channel.close()
      }
    }
  }

  @Test func nobodyCreatesDeletesOrWritesTheMetadata() throws {
    try withstands { cluster in
      let name = "__cluster_metadata"
      var wanted = CreateTopicsRequest.CreatableTopic()
      wanted.name = name
      wanted.numPartitions = 1
      wanted.replicationFactor = 3
      var creation = CreateTopicsRequest()
      creation.topics = [wanted]
      creation.timeoutMs = 5000
      let created = try #require(cluster.ask(0, creation, version: 7)?.topics.first)
      #expect(created.errorCode != 0)
      var deletion = DeleteTopicsRequest()
      deletion.topicNames = [name]
      deletion.timeoutMs = 5000
      let deleted = try #require(cluster.ask(0, deletion, version: 1)?.responses.first)
      #expect(deleted.errorCode != 0)
      var writing = try produceRequest("x", to: 0)
      writing.topicData[0].name = name
      let written = try #require(cluster.ask(0, writing, version: 9)?.responses.first?.partitionResponses.first)
      #expect(written.errorCode != 0)
    }
  }

  /// A number that overflows, and thousands of settings of a group whose long name each record would repeat.
  @Test func absurdSettingsAreRefused() throws {
    try withstands { cluster in
      for (type, name, settings) in [
        (4, "", [("message.max.bytes", "9223372036854775807")]),
        (32, String(repeating: "g", count: 30_000), (0..<9000).map { ("k\($0)", "1") }),
      ] as [(Int8, String, [(String, String)])] {
        var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
        resource.resourceType = type
        resource.resourceName = name
        resource.configs = settings.map { name, value in
          var setting = IncrementalAlterConfigsRequest.AlterableConfig()
          setting.name = name
          setting.value = value
          return setting
        }
        var request = IncrementalAlterConfigsRequest()
        request.resources = [resource]
        let row = try #require(cluster.ask(0, request, version: 1)?.responses.first)
        #expect(row.errorCode != 0)
      }
    }
  }

  /// Creates another topic with this many partitions on all nodes.
  private func makeTopic(_ name: String, partitions: Int32, _ cluster: NodeCluster) {
    var wanted = CreateTopicsRequest.CreatableTopic()
    wanted.name = name
    wanted.numPartitions = partitions
    wanted.replicationFactor = 3
    var creation = CreateTopicsRequest()
    creation.topics = [wanted]
    creation.timeoutMs = 5000
    #expect(cluster.ask(0, creation, version: 7)?.topics.first?.errorCode == 0)
    let isThere = cluster.world.run(for: .seconds(20)) {
      cluster.nodes.allSatisfy { node in (node?.broker?.partitions.all.count ?? 0) >= 3 + Int(partitions) }
    }
    #expect(isThere)
  }

  /// The folder of a deleted topic gets a longer name before it is removed, and there the longest names leave no room.
  @Test func theLongestNameCanBeDeleted() throws {
    try withstands { cluster in
      let name = String(repeating: "n", count: 249)
      makeTopic(name, partitions: 1, cluster)
      var deletion = DeleteTopicsRequest()
      deletion.topicNames = [name]
      deletion.timeoutMs = 5000
      #expect(cluster.ask(0, deletion, version: 1)?.responses.first?.errorCode == 0)
      cluster.world.run(for: .seconds(10))
      for host in cluster.hosts {
        let left = try host.disk.list("/data").filter { $0.hasPrefix("nnn") }
        #expect(left.isEmpty)
      }
    }
  }

  /// More partitions than a process may have open files.
  @Test func manyPartitionsNeedFewOpenFiles() throws {
    try withstands { cluster in
      for host in cluster.hosts { host.disk.maxOpenFiles = 340 }
      makeTopic("many", partitions: 400, cluster)
      let offset = try write(cluster, "meanwhile", to: 1)
      #expect(offset == 0)
      // After a kill, the disk also counts the files of the old process, until it is freed.
      for host in cluster.hosts { host.disk.maxOpenFiles = nil }
    }
  }

  /// A broker with thousands of partitions dies and returns. The controller needs several batches for them, and the
  /// others must get the broker back into all ISRs soon.
  @Test func aBrokerWithManyPartitionsIsSoonInSyncAgain() throws {
    try withstands { cluster in
      makeTopic("many", partitions: 2500, cluster)
      func allHave(inSync count: Int) -> Bool {
        cluster.nodes[0]?.broker?.data.cluster.image.topic(named: "many")?.partitions.allSatisfy {
          $0.isr.count == count
        } == true
      }
      cluster.hosts[1].kill()
      #expect(try write(cluster, "meanwhile", to: 1) == 0)
      try untilDone(cluster, "remove the broker from all ISRs") { allHave(inSync: 2) }
      try cluster.start(1)
      let start = cluster.world.time
      try untilDone(cluster, "have the broker in all ISRs") { allHave(inSync: 3) }
      #expect(cluster.world.time - start < .seconds(5))
    }
  }

  /// A small batch that decompresses to more than a topic usually accepts. Whatever a broker accepts, it must be able to
  /// search by time.
  @Test func aBatchOfZerosCanBeSearched() throws {
    let cluster = try startCluster(settings: "message.max.bytes=10000000")
    defer { cluster.end() }
    func produce(zeros count: Int) throws -> Int16? {
      var batch = RecordBatchBuilder(codec: .zstd)
      batch.append(key: nil, value: [UInt8](repeating: 0, count: count), timestamp: 1_700_000_000_000)
      var request = try produceRequest("", to: 0)
      request.topicData[0].partitionData[0].records = .owned(try batch.build())
      let response = leader(cluster).flatMap { cluster.ask($0, request, version: 9) }
      return response?.responses.first?.partitionResponses.first?.errorCode
    }
    #expect(try produce(zeros: 81_000_000) == ErrorCode.messageTooLarge.rawValue)
    #expect(try produce(zeros: 79_000_000) == 0)
    let found = try #require(listOffset(cluster, at: 1))
    #expect(found.errorCode == 0 && found.offset == 0 && found.timestamp == 1_700_000_000_000)
    #expect(try write(cluster, "after", to: 0) == 1)
    #expect(cluster.endings.isEmpty)
  }

  /// HTTP, the beginning of a TLS handshake, and random bytes after the header of a request, for each port.
  @Test func whatIsNoRequestHarmsNobody() throws {
    try withstands { cluster in
      var random = RandomSource(seed: 1)
      let hello: [UInt8] = [0x16, 3, 1, 0, 200, 1, 0, 0, 196, 3, 3]
      var inputs = [Array("GET / HTTP/1.1\r\nHost: x\r\n\r\n".utf8), hello]
      for _ in 0..<300 {
        let key = UInt8.random(in: 0..<93, using: &random)
        let version = UInt8.random(in: 0..<14, using: &random)
        let body = (0..<Int.random(in: 0...200, using: &random)).map { _ in
          UInt8.random(in: .min ... .max, using: &random)
        }
        let size = UInt8(11 + body.count)
        // Size, API key, version, correlation id, no client id, no tagged fields.
        let header: [UInt8] = [0, 0, 0, size, 0, key, 0, version, 0, 0, 0, 1, 255, 255, 0]
        inputs.append(header + body)
      }
      let loop = SimulatedHost("stranger", in: cluster.world).start().data
      let owner = Silence()
      var sent = 0
      for port in [9092, 9093] as [UInt16] {
        for (number, input) in inputs.enumerated() {
          loop.connect("node-\(number % 3 + 1)", port) { result in
            guard case .success(let connection) = result else { return }
            connection.start(owner, ConnectionLimits())
            connection.send(input)
            sent += 1
          }
        }
      }
      cluster.world.run(for: .seconds(5))
      #expect(sent == 2 * inputs.count)
    }
  }

  /// More connections than a process has descriptors for. None of them sends anything.
  @Test func silentConnectionsKeepNobodyOut() throws {
    try withstands { cluster in
      let stranger = SimulatedHost("stranger", in: cluster.world)
      stranger.descriptorLimit = 5000
      let loop = stranger.start().data
      let owner = Silence()
      var connections: [any Connection] = []
      for _ in 0..<1500 {
        loop.connect("node-1", 9092) { result in
          guard case .success(let connection) = result else { return }
          connection.start(owner, ConnectionLimits())
          connections.append(connection)
        }
      }
      cluster.world.run(for: .seconds(5))
      #expect(connections.count > 500)
      var answer: MetadataResponse?
      let newcomer = cluster.makeChannel(0)
      newcomer.send(whoLeads, version: 12, timeout: .seconds(5)) { answer = try? $0.get() }
      cluster.world.run(for: .seconds(6)) { answer != nil }
      #expect(answer != nil)
      newcomer.close()
    }
  }

  /// A client asks for a hundred megabytes and reads none of them.
  @Test func whoReadsNothingFillsNoMemory() throws {
    try withstands { cluster in
      #expect(try write(cluster, String(repeating: "x", count: 500_000), to: 1) == 0)
      let leader = try #require(partitions(cluster).first { $0.partitionIndex == 1 }).leaderId
      var wanted = FetchRequest.FetchPartition()
      wanted.partition = 1
      wanted.partitionMaxBytes = 1 << 20
      var row = FetchRequest.FetchTopic()
      row.topic = topic
      row.partitions = [wanted]
      var request = FetchRequest()
      request.topics = [row]
      let frame = request.frame(version: 11, correlationId: 1, clientId: "stranger")
      let owner = Silence()
      var connection: (any Connection)?
      SimulatedHost("stranger", in: cluster.world).start().data.connect("node-\(leader)", 9092) { result in
        connection = try? result.get()
        connection?.start(owner, ConnectionLimits())
        connection?.pause()
        for _ in 0..<200 { connection?.send(frame) }
      }
      cluster.world.run(for: .seconds(3))
      #expect(connection != nil)
      let node = try #require(cluster.nodes[Int(leader) - 1])
      #expect(node.broker!.data.loop.outgoingBytes < 4 << 20)
    }
  }

  /// A member whose data fits into no batch. All groups share one partition of `__consumer_offsets` here.
  @Test func aHugeMemberHoldsUpNoOtherGroup() throws {
    try withstands(settings: "offsets.topic.num.partitions=1") { cluster in
      let coordinator = try findCoordinator(cluster, of: "huge")
      let data = [UInt8](repeating: 1, count: 3 << 20)
      var choice = JoinGroupRequest.JoinGroupRequestProtocol()
      choice.name = "range"
      choice.metadata = data
      var join = JoinGroupRequest()
      join.groupId = "huge"
      join.sessionTimeoutMs = 10_000
      join.rebalanceTimeoutMs = 10_000
      join.protocolType = "consumer"
      join.protocols = [choice]
      if let joined = cluster.ask(coordinator, join, version: 3), joined.errorCode == 0 {
        var assignment = SyncGroupRequest.SyncGroupRequestAssignment()
        assignment.memberId = joined.memberId
        assignment.assignment = data
        var sync = SyncGroupRequest()
        sync.groupId = "huge"
        sync.generationId = joined.generationId
        sync.memberId = joined.memberId
        sync.assignments = [assignment]
        _ = cluster.ask(coordinator, sync, version: 2)
      }
      try untilDone(cluster, "commit an offset") {
        let response = cluster.ask(coordinator, commitRequest(1, of: "small"), version: 7)
        return response?.topics.first?.partitions.first?.errorCode == 0
      }
    }
  }

  /// Goal: a replaced broker does not lead while only others have the records. Method: a dead broker is unregistered,
  /// and gets an empty disk. It returns, but cannot reach the partition's leader, which then dies, too.
  @Test func aReplacedBrokerDoesNotLeadWithoutTheRecords() throws {
    let cluster = try NodeCluster(seed: 1, narrates: true)
    defer { cluster.end() }
    for index in 0..<3 { try cluster.start(index) }
    try untilDone(cluster, "have three brokers") { cluster.nodes.allSatisfy { $0?.isRunning == true } }
    let controller = try #require(cluster.nodes.firstIndex { $0?.isActiveController == true })
    let (leader, replaced) = ((controller + 1) % 3, (controller + 2) % 3)
    var replicas = CreateTopicsRequest.CreatableReplicaAssignment()
    replicas.brokerIds = [Int32(leader + 1), Int32(replaced + 1)]
    var wanted = CreateTopicsRequest.CreatableTopic()
    wanted.name = topic
    wanted.numPartitions = -1
    wanted.replicationFactor = -1
    wanted.assignments = [replicas]
    var creation = CreateTopicsRequest()
    creation.topics = [wanted]
    creation.timeoutMs = 5000
    #expect(cluster.ask(controller, creation, version: 7)?.topics.first?.errorCode == 0)
    #expect(try write(cluster, "kept", to: 0) == 0)

    let names = (cluster.hosts[leader].name, cluster.hosts[replaced].name)
    cluster.hosts[replaced].replaceDisk()
    var removal = UnregisterBrokerRequest()
    removal.brokerId = Int32(replaced + 1)
    try untilDone(cluster, "unregister the dead broker") {
      cluster.ask(controller, removal, version: 0)?.errorCode == 0
    }
    cluster.world.network.cut(names.0, names.1)
    try cluster.start(replaced)
    try untilDone(cluster, "have the replaced node") {
      guard let node = cluster.nodes[replaced] else { return false }
      return node.isRunning && !node.quorum.raft.isIncomplete
    }
    cluster.hosts[leader].kill()
    cluster.world.run(for: .seconds(5))
    let row = cluster.ask(controller, whoLeads, version: 12)?.topics.first?.partitions.first
    #expect(row?.leaderId == -1)

    cluster.world.network.cut(names.0, names.1, false)
    try cluster.start(leader)
    try untilDone(cluster, "have both replicas in sync") {
      partitions(cluster).contains { $0.leaderId > 0 && $0.isrNodes.count == 2 }
    }
    #expect(try read(cluster, 0) == ["kept"])
  }
}

private final class Silence: ConnectionOwner {
  func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant) {}
  func ended(_ reason: String) {}
}
