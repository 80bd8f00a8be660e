import Primitives
import Testing
import Wire

/// Changes that are too large for one turn or one batch.
@Suite struct ManyPartitionsTests {
  private func cluster(partitionsPerTurn: Int, partitions: Int32 = 100) -> Harness {
    var h = Harness.cluster { $0.maxPartitionsPerTurn = partitionsPerTurn }
    h.create("t", partitions: partitions)
    return h
  }

  private func memberships(of id: Int32, in h: Harness) -> Int {
    h.image.partitions(on: BrokerID(id)).count { h.image.partition($0)?.isr.ids.contains(id) == true }
  }

  /// Goal: the length of a turn does not depend on a broker's number of partitions. Partitions that the broker led come
  /// first.
  @Test func aDeadBrokerLeavesItsPartitionsInTurns() {
    var h = cluster(partitionsPerTurn: 10)
    let led = h.image.partitions(on: BrokerID(1)).count { h.image.partition($0)?.leader == BrokerID(1) }
    #expect(led > 20)
    h.kill(1)
    #expect(h.image.broker(BrokerID(1))?.fenced == true)
    #expect(memberships(of: 1, in: h) == 90 && h.batches.last?.count == 11)
    for turn in 2...10 {
      #expect(h.controller.nextDeadline == .zero, "the rest is due at once")
      h.send(.timer)
      #expect(memberships(of: 1, in: h) == 100 - 10 * turn)
      if 10 * turn >= led {
        #expect(!h.image.partitions(on: BrokerID(1)).contains { h.image.partition($0)?.leader == BrokerID(1) })
      }
    }
    #expect(h.controller.nextDeadline != .zero)
  }

  /// Goal: partitions that clients write to do not wait for the many others.
  @Test(arguments: [false, true]) func whatIsWrittenToComesFirst(isNewController: Bool) {
    var h = cluster(partitionsPerTurn: 30)
    // The last ones in order. The broker leads some of them and follows others.
    let busy = Array(h.image.partitions(on: BrokerID(1)).suffix(6))
    #expect(Set(busy.map { h.image.partition($0)?.leader == BrokerID(1) }).count == 2)
    h.send(.busyPartitions(busy))
    if isNewController {
      h.send(.resigned)
      h.autoCommit = false
      h.activate(unreachable: [1])
    } else {
      h.autoCommit = false
      h.kill(1)
    }
    #expect(
      busy.allSatisfy {
        h.image.partition($0)?.isr.ids.contains(1) == false && h.image.partition($0)?.hasLeader == true
      })
    #expect(memberships(of: 1, in: h) == 94 && h.batches.last?.count == 7)
    #expect(h.controller.nextDeadline != .zero, "the others wait for the commit")
    h.send(.timer)
    #expect(memberships(of: 1, in: h) == 94)
    h.commit()
    #expect(h.controller.nextDeadline == .zero)
    for _ in 0..<4 { h.send(.timer) }
    #expect(memberships(of: 1, in: h) == 0)
  }

  /// Goal: after an unclean shutdown, a broker is registered again only after it has left all ISRs and ELRs. Otherwise
  /// a new controller would not know of the unclean shutdown.
  @Test func anUncleanlyEndedBrokerIsRegisteredOnlyOnceItHasLeft() {
    var h = cluster(partitionsPerTurn: 10)
    h.advance(.milliseconds(1500))
    for id in [Int32(1), 3] { h.heartbeat(id) }
    var answers: [Int16] = []
    while answers.last != 0, answers.count < 20 {
      answers.append(h.register(2, incarnation: 20).errorCode)
      #expect(answers.last != 0 || memberships(of: 2, in: h) == 0)
      h.send(.timer)
    }
    #expect(answers.count > 1 && answers.dropLast().allSatisfy { $0 == ErrorCode.duplicateBrokerRegistration.rawValue })
    #expect(answers.last == 0)
    h.heartbeat(2)
    #expect(h.image.broker(BrokerID(2))?.fenced == false)
  }

  @Test func aBrokerThatLeavesInOrderEndsOnceItHasLeft() {
    var h = cluster(partitionsPerTurn: 30)
    var beats = 0
    while !h.heartbeat(1, wantShutDown: true).shouldShutDown, beats < 50 {
      beats += 1
      h.send(.timer)
      for id in [Int32(2), 3] { h.heartbeat(id) }
    }
    #expect(beats < 50 && memberships(of: 1, in: h) == 0)
  }

  @Test func partitionsWithoutALeaderGetOneInTurns() {
    var h = cluster(partitionsPerTurn: 30)
    for id in [Int32(1), 2, 3] {
      h.kill(id)
      for _ in 0..<5 { h.send(.timer) }
    }
    #expect(!h.image.partitions(on: BrokerID(3)).contains { h.image.partition($0)?.hasLeader == true })
    h.start(3, incarnation: 30, previous: h.epochs[3] ?? -1)
    let first = h.image.partitions(on: BrokerID(3)).count { h.image.partition($0)?.hasLeader == true }
    #expect(first == 30)
    for _ in 0..<4 { h.send(.timer) }
    #expect(h.image.partitions(on: BrokerID(3)).allSatisfy { h.image.partition($0)?.leader == BrokerID(3) })
  }

  /// Goal: a new controller completes what its predecessor has begun.
  @Test func theNextControllerCompletesIt() {
    var h = cluster(partitionsPerTurn: 30)
    h.kill(1)
    h.send(.resigned)
    h.activate()
    for _ in 0..<5 { h.send(.timer) }
    #expect(memberships(of: 1, in: h) == 0)
  }

  /// Goal: when leaderships return to a broker, partitions that clients write to come first.
  @Test func leadershipsOfWhatIsWrittenToReturnFirst() {
    var h = cluster(partitionsPerTurn: 10)
    let preferred = h.image.partitions(on: BrokerID(1)).filter { h.image.partition($0)?.preferredLeader == BrokerID(1) }
    let busy = Array(preferred.suffix(3))
    h.kill(1)
    while h.controller.nextDeadline == .zero { h.send(.timer) }
    h.start(1, incarnation: 10, previous: h.epochs[1] ?? -1)
    for index in 0..<100 { h.alterPartition("t", index, isr: [1, 2, 3]) }
    h.send(.busyPartitions(busy))
    let before = h.batches.count
    h.run(for: .seconds(5), alive: [1, 2, 3])
    let moved = h.batches[before...].map { batch in
      batch.compactMap { record -> TopicIDPartition? in
        guard case .partitionChange(let change) = record else { return nil }
        return TopicIDPartition(change.topicId, PartitionID(change.partitionId))
      }
    }
    #expect(moved.first { !$0.isEmpty } == busy)
    #expect(moved.allSatisfy { $0.count <= 10 } && Set(moved.joined()) == Set(preferred))
  }

  /// Goal: heartbeats do not wait for an operator's request about thousands of topics or partitions. Method: a turn may
  /// write ten records.
  @Test func longRequestsTakeSeveralTurns() {
    var h = Harness.cluster { $0.maxPartitionsPerTurn = 20 }
    let none = [Int16](repeating: 0, count: 40)
    h.create("many", assignments: Array(repeating: [1, 2, 3], count: 40))

    var topic = AlterPartitionReassignmentsRequest.ReassignableTopic()
    topic.name = "many"
    topic.partitions = (0..<40 as Range<Int32>).map { index in
      var partition = AlterPartitionReassignmentsRequest.ReassignablePartition()
      partition.partitionIndex = index
      partition.replicas = [2, 3, 1]
      return partition
    }
    var reassignment = AlterPartitionReassignmentsRequest()
    reassignment.topics = [topic]
    let reassigned = h.askInTurns(reassignment)
    #expect(reassigned.response?.responses.map { $0.partitions.map(\.errorCode) } == [none])
    #expect(reassigned.written == [10, 10, 10, 10])

    var elected = ElectLeadersRequest.TopicPartitions()
    elected.topic = "many"
    elected.partitions = Array(0..<40)
    var election = ElectLeadersRequest()
    election.topicPartitions = [elected]
    let leaders = h.askInTurns(election)
    #expect(leaders.response?.replicaElectionResults.map { $0.partitionResult.map(\.errorCode) } == [none])
    #expect(leaders.written == [10, 10, 10, 10])

    let names = (0..<40).map { "t\($0)" }
    for name in names { h.create(name) }
    var settings = IncrementalAlterConfigsRequest()
    settings.resources = names.map { name in
      var setting = IncrementalAlterConfigsRequest.AlterableConfig()
      setting.name = "retention.ms"
      setting.value = "1000"
      var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
      resource.resourceType = 2
      resource.resourceName = name
      resource.configs = [setting]
      return resource
    }
    let set = h.askInTurns(settings)
    #expect(set.response?.responses.map(\.errorCode) == none)
    #expect(set.written == [Int](repeating: 5, count: 8))

    var growth = CreatePartitionsRequest()
    growth.topics = names.map { name in
      var topic = CreatePartitionsRequest.CreatePartitionsTopic()
      topic.name = name
      topic.count = 2
      return topic
    }
    let grown = h.askInTurns(growth)
    #expect(grown.response?.results.map(\.errorCode) == none)
    #expect(grown.written == [Int](repeating: 5, count: 8))

    // The last name is repeated in a later turn.
    var deletion = DeleteTopicsRequest()
    deletion.topicNames = names + ["t0"]
    let deleted = h.askInTurns(deletion)
    #expect(deleted.response?.responses.map(\.errorCode) == none + [ErrorCode.invalidRequest.rawValue])
    #expect(deleted.written == [Int](repeating: 4, count: 10) + [0])
    #expect(h.image.topics.count == 1)
  }

  // MARK: large records

  @Test func theSizeOfARecordIsNeverUnderestimated() {
    var h = Harness.cluster(brokers: 5) { $0.maxPartitionsPerTurn = 10 }
    h.create("t", partitions: 20, factor: 5, configs: [("retention.ms", "1000")])
    h.kill(1)
    h.kill(2)
    var long = ConfigRecord()
    long.resourceType = 32
    long.resourceName = String(repeating: "g", count: 3000)
    long.name = "k"
    long.value = String(repeating: "v", count: 999)
    var part = ClientQuotaRecord.EntityData()
    part.entityType = "client-id"
    part.entityName = String(repeating: "c", count: 3000)
    var quota = ClientQuotaRecord()
    quota.key = "controller_mutation_rate"
    quota.entity = [part, part, part]
    var entry = AccessControlEntryRecord()
    entry.resourceName = String(repeating: "t", count: 249)
    entry.principal = String(repeating: "u", count: 3000)
    entry.host = String(repeating: "h", count: 3000)
    for record in h.log + [.config(long), .clientQuota(quota), .accessControlEntry(entry)] {
      #expect(record.sizeLimit >= record.encoded().count, "\(record)")
    }
  }

  /// Goal: a request that would write more than the quorum's limit is rejected, and writes nothing.
  @Test func settingsThatAreTooLargeTogetherAreRefused() {
    var h = Harness.cluster()
    let before = h.log.count
    var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
    resource.resourceType = 32
    resource.resourceName = String(repeating: "g", count: 30_000)
    resource.configs = (0..<9000).map {
      var config = IncrementalAlterConfigsRequest.AlterableConfig()
      config.name = "k\($0)"
      config.value = "1"
      return config
    }
    var request = IncrementalAlterConfigsRequest()
    request.resources = [resource]
    guard let response = h.ask(request) else {
      Issue.record("no answer")
      return
    }
    #expect(response.responses.count == 1 && response.responses.allSatisfy { $0.errorCode != 0 })
    #expect(h.log.count == before)
  }

  @Test func whatIsWrittenAnywayIsSplitByBytesToo() {
    var h = Harness.cluster { $0.maxBytesPerBatch = 2000 }
    for name in ["a", "b", "c"] { #expect(h.create(name, partitions: 5)?.errorCode == 0) }
    #expect(h.create("d", partitions: 50)?.errorCode == ErrorCode.policyViolation.rawValue)
    h.kill(1)
    #expect(h.batches.allSatisfy { $0.count == 1 || $0.reduce(0) { $0 + $1.sizeLimit } <= 2000 })
    #expect(memberships(of: 1, in: h) == 0)
  }

  @Test func aRequestHasOneLimitForAllItsTopics() {
    var h = Harness.cluster { $0.maxRecordsPerBatch = 100 }
    var request = CreateTopicsRequest()
    request.topics = (0..<4).map {
      var topic = CreateTopicsRequest.CreatableTopic()
      topic.name = "t\($0)"
      topic.numPartitions = 40
      topic.replicationFactor = 3
      return topic
    }
    guard let response = h.ask(request) else {
      Issue.record("no answer")
      return
    }
    let refused = ErrorCode.policyViolation.rawValue
    #expect(response.topics.map(\.errorCode) == [refused, refused, refused, refused])
  }

  /// Goal: a request that names too many things is rejected, even if it would write nothing.
  @Test func aRequestThatNamesTooMuchIsRefusedAsAWhole() {
    var h = Harness.cluster { $0.maxRecordsPerBatch = 100 }
    h.create("t", partitions: 3)
    let before = h.log.count
    let refused = ErrorCode.policyViolation.rawValue
    var deletion = DeleteTopicsRequest()
    deletion.topicNames = ["t"] + (0..<100).map { "unknown-\($0)" }
    #expect(h.ask(deletion)?.responses.map(\.errorCode) == Array(repeating: refused, count: 101))
    var election = ElectLeadersRequest()
    var topic = ElectLeadersRequest.TopicPartitions()
    topic.topic = "t"
    topic.partitions = Array(repeating: 0, count: 101)
    election.topicPartitions = [topic]
    #expect(h.ask(election)?.errorCode == refused)
    #expect(h.log.count == before)
    deletion.topicNames.removeLast()
    #expect(h.ask(deletion)?.responses.first?.errorCode == 0)
  }

  /// Goal: an election in all partitions is rejected if it would change too many, as in Kafka. Method: the preferred
  /// replica of twelve partitions has returned, and ten records are allowed.
  @Test func anElectionOfTooManyLeadersIsRefused() {
    var h = Harness.cluster { $0.maxRecordsPerBatch = 10 }
    for topic in ["t", "u"] { h.create(topic, assignments: Array(repeating: [1, 2, 3], count: 6)) }
    h.kill(1)
    h.start(1, incarnation: 10, previous: h.epochs[1] ?? -1)
    for topic in ["t", "u"] {
      for index in 0..<6 { h.alterPartition(topic, index, isr: [1, 2, 3]) }
    }
    let before = h.log.count
    var everywhere = ElectLeadersRequest()
    everywhere.topicPartitions = nil
    #expect(h.ask(everywhere)?.errorCode == ErrorCode.policyViolation.rawValue)
    #expect(h.log.count == before)
    var half = ElectLeadersRequest()
    var topic = ElectLeadersRequest.TopicPartitions()
    topic.topic = "t"
    topic.partitions = Array(0..<6)
    half.topicPartitions = [topic]
    let results = h.ask(half)?.replicaElectionResults.first?.partitionResult
    #expect(results?.map(\.errorCode) == [0, 0, 0, 0, 0, 0])
    #expect(h.ask(everywhere)?.replicaElectionResults.map(\.topic) == ["u"])
    #expect(h.image.partitions(on: BrokerID(1)).allSatisfy { h.image.partition($0)?.leader == BrokerID(1) })
  }

  /// Goal: an AlterConfigs that names no settings, and so removes all, does not look through the settings of thousands
  /// of topics. Method: the last topic would fit, but comes after far too many settings.
  @Test func oneRequestDoesNotRemoveEverySetting() {
    var h = Harness.cluster { $0.maxRecordsPerBatch = 10 }
    let names = [
      "delete.retention.ms", "flush.messages", "flush.ms", "index.interval.bytes", "max.message.bytes",
      "retention.bytes", "retention.ms", "segment.ms",
    ]
    for topic in ["a", "b", "c"] { #expect(h.create(topic, configs: names.map { ($0, "1000") })?.errorCode == 0) }
    #expect(h.create("d", configs: [("flush.ms", "1000")])?.errorCode == 0)
    var request = AlterConfigsRequest()
    request.resources = ["a", "b", "c", "d"].map {
      var resource = AlterConfigsRequest.AlterConfigsResource()
      resource.resourceType = 2
      resource.resourceName = $0
      return resource
    }
    let refused = ErrorCode.policyViolation.rawValue
    #expect(h.ask(request)?.responses.map(\.errorCode) == [0, refused, refused, refused])
    #expect(h.image.configs[.topic("a")] == nil && h.image.configs[.topic("d")]?.count == 1)
  }

  @Test func aHugeRegistrationIsRefused() {
    var h = Harness.cluster()
    let answer = h.register(4) { request in
      request.listeners = Array(repeating: request.listeners[0], count: 10_000)
    }
    #expect(answer.errorCode == ErrorCode.invalidRegistration.rawValue)
    #expect(h.image.broker(BrokerID(4)) == nil)
  }
}
