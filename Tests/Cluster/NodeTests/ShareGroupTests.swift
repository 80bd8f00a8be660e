import Metadata
import Primitives
import Sharing
import SimulatedMachine
import Simulator
import Testing
import Wire

@testable import Broker

/// Share group `jobs` on whole nodes. It reads partition 0.
@Suite final class ShareGroupTests {
  private let nodes = NodeClusters()
  private let cluster: NodeCluster
  private let topicID: TopicID
  private var sessionEpoch: Int32 = 0

  init() throws {
    cluster = try nodes.startCluster(
      settings: """
        offsets.topic.num.partitions=1
        share.coordinator.state.topic.num.partitions=1
        group.share.max.share.sessions=2
        """)
    topicID = try #require(cluster.ask(0, nodes.whoLeads, version: 12)?.topics.first?.topicId)
  }

  deinit { cluster.end() }

  private var leader: Int { nodes.leader(cluster) ?? 0 }

  private func write(_ count: Int) throws { for _ in 0..<count { _ = try nodes.write(cluster, "job", to: 0) } }

  /// Makes the group, with a start in partition 0. With −1, `share.auto.offset.reset` chooses one.
  private func reset(to start: Int64) throws {
    var row = AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition()
    row.startOffset = start
    var topic = AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic()
    topic.topicName = nodes.topic
    topic.partitions = [row]
    var request = AlterShareGroupOffsetsRequest()
    request.groupId = "jobs"
    request.topics = [topic]
    try nodes.untilDone(cluster, "reset the group") {
      let response = cluster.ask(try nodes.findCoordinator(cluster, of: "jobs"), request, version: 0)
      return response?.errorCode == 0 && response?.responses.first?.partitions.first?.errorCode == 0
    }
  }

  private func request(epoch: Int32, member: String = "ann") -> ShareFetchRequest {
    var topic = ShareFetchRequest.FetchTopic()
    topic.topicId = topicID
    topic.partitions = [ShareFetchRequest.FetchPartition()]
    var request = ShareFetchRequest()
    request.groupId = "jobs"
    request.memberId = member
    request.shareSessionEpoch = epoch
    request.maxRecords = 100
    request.maxBytes = 1 << 20
    request.maxWaitMs = 500
    request.topics = [topic]
    return request
  }

  private func send(_ request: ShareFetchRequest, timeout: TimeSpan = .seconds(15)) -> ShareFetchResponse.PartitionData?
  {
    sessionEpoch = request.shareSessionEpoch + 1
    return cluster.ask(leader, request, version: 2, timeout: timeout)?.responses.first?.partitions.first
  }

  private func fetch() -> [Int64] {
    send(request(epoch: sessionEpoch))?.acquiredRecords.flatMap { $0.firstOffset...$0.lastOffset } ?? []
  }

  private func say(_ verdict: Acknowledgement.Verdict, _ offsets: ClosedRange<Int64>) -> ErrorCode? {
    var batch = ShareFetchRequest.AcknowledgementBatch()
    batch.firstOffset = offsets.lowerBound
    batch.lastOffset = offsets.upperBound
    batch.acknowledgeTypes = [verdict.rawValue]
    var request = request(epoch: sessionEpoch)
    request.maxRecords = 0
    request.topics[0].partitions[0].acknowledgementBatches = [batch]
    return send(request).flatMap { ErrorCode(rawValue: $0.acknowledgeErrorCode) }
  }

  private func leave() { _ = send(request(epoch: -1)) }

  private func set(_ name: String, to value: String, ofType type: Int8, named resourceName: String) -> ErrorCode? {
    var change = IncrementalAlterConfigsRequest.AlterableConfig()
    change.name = name
    change.value = value
    var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
    resource.resourceType = type
    resource.resourceName = resourceName
    resource.configs = [change]
    var request = IncrementalAlterConfigsRequest()
    request.resources = [resource]
    return cluster.ask(0, request, version: 1)?.responses.first.flatMap { ErrorCode(rawValue: $0.errorCode) }
  }

  private var figures: ShareFigures? { cluster.nodes[leader]?.broker?.handlers.shareFetch.figures.first }

  @Test func aRequestOutOfTurnOrPastTheLimitGetsKafkasError() throws {
    try reset(to: 0)
    func code(_ epoch: Int32, _ member: String) -> ErrorCode? {
      cluster.ask(leader, request(epoch: epoch, member: member), version: 2).flatMap {
        ErrorCode(rawValue: $0.errorCode)
      }
    }
    #expect(code(1, "ann") == .shareSessionNotFound)
    #expect(
      [code(0, "ann"), code(0, "bob"), code(0, "cy")] == [ErrorCode.none, ErrorCode.none, .shareSessionLimitReached])
    #expect(code(2, "ann") == .invalidShareSessionEpoch)
    #expect([code(-1, "ann"), code(0, "cy")] == [ErrorCode.none, ErrorCode.none])
  }

  @Test func theLatestOffsetIsChosenOnlyOnce() throws {
    try write(2)
    try reset(to: -1)
    #expect(fetch().isEmpty)
    leave()
    try write(2)
    #expect(fetch() == [2, 3])
  }

  @Test func aResetAppliesToAWindowThatTheLeaderStillHas() throws {
    try write(3)
    try reset(to: 0)
    #expect(fetch() == [0, 1, 2])
    #expect(say(.accept, 0...2) == ErrorCode.none)
    try reset(to: 1)
    sessionEpoch = 0
    #expect(fetch() == [1, 2])
  }

  @Test func aStartBeyondTheLogsEndHidesNoNewRecords() throws {
    try write(2)
    try reset(to: 50)
    #expect(fetch().isEmpty)
    try write(1)
    #expect(fetch() == [2])
  }

  private func position() throws -> (start: Int64, lag: Int64)? {
    var group = DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup()
    group.groupId = "jobs"
    group.topics = nil
    var request = DescribeShareGroupOffsetsRequest()
    request.groups = [group]
    let response = cluster.ask(try nodes.findCoordinator(cluster, of: "jobs"), request, version: 1)
    return response?.groups.first?.topics.first?.partitions.first.map { ($0.startOffset, $0.lag) }
  }

  private func keepPartition(on brokers: [Int32]) throws {
    var row = AlterPartitionReassignmentsRequest.ReassignablePartition()
    row.replicas = brokers
    var topic = AlterPartitionReassignmentsRequest.ReassignableTopic()
    topic.name = nodes.topic
    topic.partitions = [row]
    var request = AlterPartitionReassignmentsRequest()
    request.topics = [topic]
    #expect(cluster.ask(0, request, version: 0)?.responses.first?.partitions.first?.errorCode == 0)
    try nodes.untilDone(cluster, "move the partition") { nodes.partitions(cluster).first?.replicaNodes == brokers }
  }

  private func killLeaderWhenItHasReadTheState() throws {
    try nodes.untilDone(cluster, "grow the ISR") { nodes.partitions(cluster).first?.isrNodes.count == 2 }
    let epoch = LeaderEpoch(try #require(nodes.partitions(cluster).first).leaderEpoch)
    let victim = leader
    let channel = cluster.makeChannel(victim)
    channel.send(request(epoch: 0, member: "bob"), version: 2, timeout: .seconds(5)) { _ in }
    cluster.world.run(for: .seconds(5)) {
      let shards = cluster.nodes.flatMap { $0.map { Array($0.shareStates.values) } ?? [] }
      return shards.contains { $0.all.values.contains { $0.leaderEpoch == epoch } }
    }
    cluster.hosts[victim].kill()
    channel.close()
    try cluster.start(victim)
  }

  private func fetchThreeRecordsOfWhichAReplicaLacksTwo() throws {
    #expect(set("min.insync.replicas", to: "1", ofType: 2, named: nodes.topic) == ErrorCode.none)
    #expect(set("unclean.leader.election.enable", to: "true", ofType: 2, named: nodes.topic) == ErrorCode.none)
    try keepPartition(on: [2, 3])
    try reset(to: 0)
    try write(1)
    cluster.hosts[2].kill()
    try nodes.untilDone(cluster, "shrink the ISR") { nodes.partitions(cluster).first?.isrNodes == [2] }
    try write(2)
    #expect(fetch() == [0, 1, 2])
  }

  enum Past: CaseIterable { case read, unfinished, reset, promoted, interruptedLoad }

  @Test(arguments: Past.allCases) func recordsThatTakeLostOffsetsAreNewJobs(past: Past) throws {
    if past == .promoted {
      #expect(
        set("streamsocial.mirror", to: "promoted east \(topicID) 100000", ofType: 2, named: nodes.topic)
          == ErrorCode.none)
    }
    try fetchThreeRecordsOfWhichAReplicaLacksTwo()
    let start: Int64 = past == .unfinished ? 0 : 1
    #expect(say(.accept, (1 - start)...2) == ErrorCode.none)
    if past == .reset { try reset(to: 2) }

    cluster.hosts[1].kill()
    try cluster.start(2)
    try nodes.untilDone(cluster, "elect the replica with one record") { nodes.leader(cluster) == 2 }
    try cluster.start(1)
    try write(3)
    if past == .interruptedLoad { try killLeaderWhenItHasReadTheState() }
    try nodes.untilDone(cluster, "tell the lag") { try position()?.lag ?? -1 >= 0 }
    let found = try #require(try position())
    #expect(found == (start: start, lag: 4 - start))
    sessionEpoch = 0
    #expect(fetch() == Array(start...3))
  }

  /// Kills the leader, and starts the other replica, which has missed what the leader did alone.
  private func electUncleanly(_ node: Int) throws {
    cluster.hosts[leader].kill()
    try cluster.start(node)
    try nodes.untilDone(cluster, "elect the other replica") { nodes.leader(cluster) == node }
    sessionEpoch = 0
  }

  @Test(arguments: [false, true]) func recordsThatComeBackAtFinishedOffsetsAreJobs(isReset: Bool) throws {
    try fetchThreeRecordsOfWhichAReplicaLacksTwo()
    #expect(say(.accept, 0...0) == ErrorCode.none)

    // The two logs take turns, and have only the first record in common.
    for (node, new) in [(2, 2), (1, 0), (2, 0)] {
      try electUncleanly(node)
      try write(new)
      try nodes.untilDone(cluster, "tell the lag") { try position()?.lag ?? -1 >= 0 }
      #expect(try #require(try position()) == (start: 1, lag: 2))
      #expect(fetch() == [1, 2])
      #expect(say(.accept, 1...2) == ErrorCode.none)
      if isReset { try reset(to: 2) }
    }
  }

  /// The stored epochs are those of a log that was replaced, and the reset's own epoch never gets a record.
  @Test func aFailoverDoesNotUndoAReset() throws {
    try fetchThreeRecordsOfWhichAReplicaLacksTwo()
    try electUncleanly(2)
    #expect(fetch() == [0])
    try electUncleanly(1)
    try reset(to: 3)

    let epoch = try #require(nodes.partitions(cluster).first).leaderEpoch
    try electUncleanly(1)
    try nodes.untilDone(cluster, "elect it again") {
      nodes.partitions(cluster).first?.leaderEpoch ?? 0 > epoch && nodes.leader(cluster) == 1
    }
    try write(1)
    try nodes.untilDone(cluster, "report the lag") { try position()?.lag ?? -1 >= 0 }
    #expect(try #require(try position()) == (start: 3, lag: 1))
    #expect(fetch() == [3])
  }

  @Test func jobsThatALeaderTookFromTheBucketStayFinished() throws {
    let bucket = SimulatedBucket(in: cluster.world, random: RandomSource(seed: 1))
    cluster.bucket = bucket
    for node in 0..<3 {
      cluster.ownSettings[node] = [
        "remote.log.storage.system.enable=true", "streamsocial.remote.url=http://bucket/simulated",
        "streamsocial.remote.keys.location=/keys", "streamsocial.backup.interval.ms=1000",
      ]
      cluster.hosts[node].kill()
      try cluster.start(node)
    }
    try nodes.makeTopic(cluster)
    try fetchThreeRecordsOfWhichAReplicaLacksTwo()
    cluster.world.run(for: .seconds(5))

    bucket.isAway = true
    try electUncleanly(2)
    #expect(fetch() == [0])
    #expect(say(.accept, 0...0) == ErrorCode.none)
    bucket.isAway = false
    try nodes.untilDone(cluster, "take the records from the bucket") { try position()?.lag == 2 }
    #expect(fetch() == [1, 2])
    #expect(say(.accept, 1...2) == ErrorCode.none)

    let epoch = try #require(nodes.partitions(cluster).first).leaderEpoch
    cluster.hosts[2].kill()
    try cluster.start(2)
    try nodes.untilDone(cluster, "elect it again") { nodes.partitions(cluster).first?.leaderEpoch ?? 0 > epoch }
    try nodes.untilDone(cluster, "tell the lag") { try position()?.lag ?? -1 >= 0 }
    #expect(try #require(try position()) == (start: 3, lag: 0))
  }

  @Test func aRejectedRecordWaitsUntilItsTopicTakesLetters() throws {
    #expect(set("errors.deadletterqueue.topic.name", to: "letters", ofType: 32, named: "jobs") == .invalidConfig)
    #expect(set("errors.deadletterqueue.topic.name", to: "dlq.jobs", ofType: 32, named: "jobs") == ErrorCode.none)
    var wanted = CreateTopicsRequest.CreatableTopic()
    wanted.name = "dlq.jobs"
    wanted.numPartitions = 1
    wanted.replicationFactor = 3
    var creation = CreateTopicsRequest()
    creation.topics = [wanted]
    #expect(cluster.ask(0, creation, version: 7)?.topics.first?.errorCode == 0)
    try write(1)
    try reset(to: 0)
    #expect(fetch() == [0])
    #expect(say(.reject, 0...0) == .requestTimedOut)
    #expect(figures?.deadLetterError == "the topic dlq.jobs needs errors.deadletterqueue.group.enable=true")
    #expect(set("errors.deadletterqueue.group.enable", to: "true", ofType: 2, named: "dlq.jobs") == ErrorCode.none)
    try nodes.untilDone(cluster, "write the letter") { figures?.counts.deadLetters == 1 }
    #expect(figures?.waitingLetters == 0)
  }

  @Test func theTopicOfTheStatesCannotBeCompacted() throws {
    try reset(to: 0)
    #expect(set("cleanup.policy", to: "compact", ofType: 2, named: InternalTopics.shareStates) == .invalidConfig)
  }
}
