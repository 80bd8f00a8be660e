import Controller
import Foundation
import Metadata
import Primitives
import ProjectFiles
import Settings
import Testing
import Wire

/// Topics and settings.
@Suite struct TopicTests {
  @Test func aTopicIsCreatedInOneBatch() {
    var h = Harness.cluster()
    let before = h.batches.count
    let result = h.create("t", partitions: 1000, configs: [("retention.ms", "1000")])
    #expect(result?.errorCode == 0 && result?.numPartitions == 1000 && result?.replicationFactor == 3)
    #expect(result?.topicId == h.image.topicID("t") && result?.topicId.isZero == false)
    #expect(result?.configs?.map(\.name) == ["retention.ms"] && result?.configs?.first?.value == "1000")
    #expect(h.batches.count == before + 1 && h.batches.last?.count == 1002)
    #expect(h.image.partitions(on: BrokerID(1)).count == 1000)
    h.kill(1)
    #expect(h.batches.last?.count == 1001, "the fencing is one batch too")
  }

  @Test func aBatchHasAtMostSoManyRecords() {
    var h = Harness.cluster { $0.maxRecordsPerBatch = 100 }
    #expect(h.create("t", partitions: 100)?.errorCode == ErrorCode.policyViolation.rawValue)
    #expect(h.create("t", partitions: 99)?.errorCode == 0)
    for name in ["u", "v"] { h.create(name, partitions: 60) }
    h.kill(1)
    #expect(h.batches.allSatisfy { $0.count <= 100 })
    #expect(h.image.partitions(on: BrokerID(1)).allSatisfy { h.image.partition($0)?.isr.ids.contains(1) == false })
  }

  /// Goal: if a fencing needs several batches and the controller changes in between, the next controller completes it.
  @Test func aFencingCutShortIsFinishedByTheNextController() {
    var h = Harness.cluster { $0.maxRecordsPerBatch = 100 }
    for name in ["t", "u"] { h.create(name, partitions: 99) }
    h.autoCommit = false
    h.kill(1)
    h.send(.resigned)
    h.log.removeSubrange((h.committedCount + 100)...)
    h.activate()
    #expect(h.image.partitions(on: BrokerID(1)).allSatisfy { h.image.partition($0)?.isr.ids.contains(1) == false })
  }

  @Test(arguments: [
    ("", ErrorCode.invalidTopicException), (".", .invalidTopicException), ("..", .invalidTopicException),
    ("__cluster_metadata", .invalidRequest),
    ("a b", .invalidTopicException), ("ü", .invalidTopicException),
    (String(repeating: "x", count: 250), .invalidTopicException), (String(repeating: "x", count: 249), .none),
    ("a.b_c-D9", .none), ("taken", .topicAlreadyExists), ("dotted_name", .invalidTopicException),
  ])
  func namesFollowTheRules(name: String, expected: ErrorCode) {
    var h = Harness.cluster()
    h.create("taken")
    h.create("dotted.name")
    #expect(h.create(name)?.errorCode == expected.rawValue)
  }

  @Test func numbersAndAssignmentsAreChecked() {
    var h = Harness.cluster()
    #expect(h.create("t", partitions: 0)?.errorCode == ErrorCode.invalidPartitions.rawValue)
    #expect(h.create("t", factor: 0)?.errorCode == ErrorCode.invalidReplicationFactor.rawValue)
    let tooMany = h.create("t", factor: 4)
    #expect(tooMany?.errorCode == ErrorCode.invalidReplicationFactor.rawValue)
    #expect(
      tooMany?.errorMessage?.contains("replication factor of 4 cannot be reached because only 3 broker(s)") == true)
    for bad: [[Int32]] in [[[1, 1]], [[1, 9]], [[]], [[1, 2], [1]]] {
      #expect(h.create("t", assignments: bad)?.errorCode == ErrorCode.invalidReplicaAssignment.rawValue, "\(bad)")
    }
    let defaults = h.create("defaults", partitions: -1, factor: -1)
    #expect(defaults?.numPartitions == 1 && defaults?.replicationFactor == 3)
    #expect(h.create("manual", assignments: [[2, 1], [3, 2]])?.errorCode == 0)
    #expect(h.partition("manual", 1)?.replicas.ids == [3, 2] && h.partition("manual", 1)?.leader == BrokerID(3))
    for id in [Int32(1), 2] { h.kill(id) }
    #expect(h.create("dead", assignments: [[1, 2]])?.errorCode == ErrorCode.invalidReplicaAssignment.rawValue)
    #expect(h.create("alive", factor: 3)?.errorCode == 0, "as in Kafka, fenced brokers count")
    #expect(h.partition("alive")?.leader == BrokerID(3) && h.partition("alive")?.isr.ids == [3])
  }

  @Test func doubledNamesInOneRequestAreRefused() {
    var h = Harness.cluster()
    var request = CreateTopicsRequest()
    request.topics = ["a", "b", "a"].map { name in
      var topic = CreateTopicsRequest.CreatableTopic()
      topic.name = name
      topic.numPartitions = 1
      topic.replicationFactor = 1
      return topic
    }
    guard let response = h.ask(request) else {
      Issue.record("no answer")
      return
    }
    #expect(response.topics.map(\.name) == ["a", "b"])
    #expect(response.topics.map(\.errorCode) == [ErrorCode.invalidRequest.rawValue, 0])
    #expect(h.image.topicID("a") == nil && h.image.topicID("b") != nil)
  }

  /// Creates 30 topics, of which one turn creates at most four, and "t0" twice. Returns the request's token.
  private func createMany(_ h: inout Harness) -> ControllerRequestToken {
    var request = CreateTopicsRequest()
    request.topics = ((0..<30).map { "t\($0)" } + ["t0"]).map { name in
      var topic = CreateTopicsRequest.CreatableTopic()
      topic.name = name
      topic.numPartitions = 1
      topic.replicationFactor = 3
      return topic
    }
    h.ask(request)
    return ControllerRequestToken(UInt64(h.asked))
  }

  /// Goal: heartbeats do not wait for a request with very many topics, but operators' later requests do. Method: counts
  /// what each turn writes, and deletes the last topic before it exists.
  @Test func veryManyTopicsTakeSeveralTurns() throws {
    var h = Harness.cluster { $0.maxPartitionsPerTurn = 20 }
    let creation = createMany(&h)
    #expect(h.replies[creation]?.isEmpty == true)
    var deletion = DeleteTopicsRequest()
    deletion.topicNames = ["t29"]
    let early = h.ask(deletion)
    #expect(early == nil)
    let deletionToken = ControllerRequestToken(UInt64(h.asked))
    h.heartbeat(1)
    #expect(h.replies[ControllerRequestToken(UInt64(h.asked))]?.count == 1)
    var turns = 0
    while h.controller.nextDeadline == .zero, turns < 100 {
      let before = h.log.count
      h.send(.timer)
      #expect(h.log.count - before <= 8)
      turns += 1
    }
    #expect((7...10).contains(turns))
    let response = try #require(h.replies[creation]?.first as? CreateTopicsResponse)
    #expect(response.topics.map(\.name) == (0..<30).map { "t\($0)" })
    let codes = [ErrorCode.invalidRequest.rawValue] + [Int16](repeating: 0, count: 29)
    #expect(response.topics.map(\.errorCode) == codes)
    let deleted = try #require(h.replies[deletionToken]?.first as? DeleteTopicsResponse)
    #expect(deleted.responses.map(\.errorCode) == [0])
    #expect(h.image.topics.count == 28 && h.image.topicID("t29") == nil)
  }

  /// A registration runs the timer first, which may begin the next operator's request.
  @Test func aRegistrationIsAnsweredWhileManyTopicsAreCreated() {
    var h = Harness.cluster { $0.maxPartitionsPerTurn = 20 }
    let first = createMany(&h)
    let second = createMany(&h)
    for _ in 0..<20 where h.replies[first]?.isEmpty == true { h.send(.timer) }
    #expect(h.replies[first]?.count == 1)
    h.register(4)
    #expect(h.replies[ControllerRequestToken(UInt64(h.asked))]?.count == 1)
    #expect(h.replies[second]?.isEmpty == true, "it has begun and needs more turns")
    for _ in 0..<20 where h.replies[second]?.isEmpty == true { h.send(.timer) }
    #expect(h.replies[second]?.count == 1)
  }

  @Test func aNewControllerRefusesWhatIsUnfinished() {
    var h = Harness.cluster { $0.maxPartitionsPerTurn = 20 }
    let creation = createMany(&h)
    h.create("late")
    let late = ControllerRequestToken(UInt64(h.asked))
    h.activate()
    for token in [creation, late] {
      let codes = (h.replies[token] ?? []).flatMap { ($0 as? CreateTopicsResponse)?.topics.map(\.errorCode) ?? [] }
      #expect(Set(codes) == [ErrorCode.notController.rawValue])
    }
    #expect(h.controller.nextDeadline != .zero && h.image.topicID("t1") != nil && h.image.topicID("late") == nil)
  }

  @Test func validationAloneChangesNothing() {
    var h = Harness.cluster()
    let before = h.log.count
    let result = h.create("t", validateOnly: true)
    #expect(result?.errorCode == 0 && result?.topicId.isZero == true && h.log.count == before)
  }

  @Test func topicsAreDeletedByNameOrId() {
    var h = Harness.cluster()
    h.create("a", configs: [("retention.ms", "5")])
    let old = h.image.topicID("a")
    func delete(_ name: String?, _ id: TopicID = .zero) -> Int16? {
      var state = DeleteTopicsRequest.DeleteTopicState()
      state.name = name
      state.topicId = id
      var request = DeleteTopicsRequest()
      request.topics = [state]
      guard let response = h.ask(request) else { return nil }
      return response.responses.first?.errorCode
    }
    #expect(delete("a") == 0 && h.image.topicID("a") == nil)
    #expect(h.image.setting(TopicSettings.retentionMs, ofTopic: "a") == nil, "a topic's settings are deleted with it")
    h.create("a")
    #expect(h.image.topicID("a") != old)
    #expect(delete(nil, old ?? .zero) == ErrorCode.unknownTopicId.rawValue)
    #expect(delete("b") == ErrorCode.unknownTopicOrPartition.rawValue)
    let id = h.image.topicID("a") ?? .zero
    #expect(delete(nil, id) == 0 && h.image.topic(id) == nil)
    #expect(h.image.partitions(on: BrokerID(1)).isEmpty)
  }

  /// `delete.topic.enable=false`.
  @Test func deletionCanBeForbidden() {
    var h = Harness.cluster { $0.allowsTopicDeletion = false }
    h.create("a")
    var state = DeleteTopicsRequest.DeleteTopicState()
    state.name = "a"
    var request = DeleteTopicsRequest()
    request.topics = [state]
    guard let response = h.ask(request) else {
      Issue.record("no answer")
      return
    }
    #expect(response.responses.map(\.errorCode) == [ErrorCode.topicDeletionDisabled.rawValue])
    #expect(h.image.topicID("a") != nil)
  }

  @Test func topicsGrowAndNeverShrink() {
    var h = Harness.cluster()
    h.create("t", partitions: 2)
    func grow(_ count: Int32, _ name: String = "t", _ manual: [[Int32]]? = nil) -> Int16? {
      var topic = CreatePartitionsRequest.CreatePartitionsTopic()
      topic.name = name
      topic.count = count
      topic.assignments = manual?.map {
        var assignment = CreatePartitionsRequest.CreatePartitionsAssignment()
        assignment.brokerIds = $0
        return assignment
      }
      var request = CreatePartitionsRequest()
      request.topics = [topic]
      guard let response = h.ask(request) else { return nil }
      return response.results.first?.errorCode
    }
    #expect(grow(2) == ErrorCode.invalidPartitions.rawValue && grow(1) == ErrorCode.invalidPartitions.rawValue)
    #expect(grow(3, "absent") == ErrorCode.unknownTopicOrPartition.rawValue)
    #expect(grow(4) == 0 && h.image.topic(named: "t")?.partitions.count == 4)
    #expect(grow(6, "t", [[1, 2, 3]]) == ErrorCode.invalidReplicaAssignment.rawValue)
    #expect(grow(5, "t", [[3, 1, 2]]) == 0 && h.partition("t", 4)?.replicas.ids == [3, 1, 2])
    h.create("__consumer_offsets", partitions: 2, configs: [("cleanup.policy", "compact")])
    #expect(grow(3, "__consumer_offsets") == ErrorCode.invalidPartitions.rawValue, "it decides where groups are stored")
  }

  /// Goal: the names of all partitions' folders are short enough for the file system.
  @Test func aLongNameHasFewerPartitions() {
    var h = Harness.cluster { $0.maxRecordsPerBatch = 200_000 }
    let name = String(repeating: "x", count: 249)
    h.create(name)
    var topic = CreatePartitionsRequest.CreatePartitionsTopic()
    topic.name = name
    topic.count = 100_001
    var request = CreatePartitionsRequest()
    request.topics = [topic]
    guard let response = h.ask(request) else {
      Issue.record("no answer")
      return
    }
    #expect(response.results.first?.errorCode == ErrorCode.invalidPartitions.rawValue)
  }

  // MARK: placement

  struct PlacementCase: Decodable {
    struct Broker: Decodable {
      var id: Int32
      var rack: String?
      var fenced: Bool
    }
    var `case`: String
    var partitions: Int32
    var replicationFactor: Int16
    var brokers: [Broker]
    var replicas: [[Int32]]?
    var error: String?
    var message: String?
  }

  static func vectors<T: Decodable>(_ name: String, _: T.Type) throws -> T {
    return try JSONDecoder().decode(T.self, from: Data(contentsOf: projectFile("Tests/Vectors/controller/\(name)")))
  }

  /// Goal: replicas are placed as evenly as in Kafka. Method: repeats recorded cases, and checks both results for
  /// distinct brokers, live leaders, distinct racks, fenced brokers last, and even shares.
  @Test func placementIsAsEvenAsKafkas() throws {
    let cases = try Self.vectors("replica-placement.json", [PlacementCase].self)
    #expect(cases.count >= 20)
    for recorded in cases {
      var h = Harness.cluster(brokers: 0)
      for broker in recorded.brokers { h.start(broker.id, rack: broker.rack) }
      for broker in recorded.brokers where broker.fenced { h.kill(broker.id) }
      let result = h.create("t", partitions: recorded.partitions, factor: recorded.replicationFactor)
      guard let theirs = recorded.replicas else {
        #expect(result?.errorCode == ErrorCode.invalidReplicationFactor.rawValue)
        #expect(result?.errorMessage?.hasSuffix(recorded.message ?? "-") == true, "\(recorded)")
        continue
      }
      let ours = h.image.topic(named: "t")?.partitions.map(\.replicas.ids) ?? []
      #expect(ours.count == theirs.count)
      let fenced = Set(recorded.brokers.filter(\.fenced).map(\.id))
      let live = recorded.brokers.filter { !$0.fenced }
      let racks = Dictionary(uniqueKeysWithValues: recorded.brokers.map { ($0.id, $0.rack) })
      let rackCount = Set(recorded.brokers.map(\.rack)).count
      for replicas in ours {
        #expect(replicas.count == Int(recorded.replicationFactor) && Set(replicas).count == replicas.count)
        #expect(!fenced.contains(replicas[0]))
        #expect(Set(replicas.map { racks[$0] ?? nil }).count == min(rackCount, replicas.count), "\(recorded.case)")
        #expect(replicas.filter(fenced.contains).count == max(0, replicas.count - live.count))
      }
      #expect(spread(ours.map { $0[0] }, live.map(\.id)) <= max(1, spread(theirs.map { $0[0] }, live.map(\.id))))
      let all = recorded.brokers.map(\.id)
      #expect(spread(ours.flatMap { $0 }, all) <= max(1, spread(theirs.flatMap { $0 }, all)), "\(recorded.case)")
    }
  }

  private func spread(_ uses: [Int32], _ brokers: [Int32]) -> Int {
    let counts = brokers.map { broker in uses.count { $0 == broker } }
    return (counts.max() ?? 0) - (counts.min() ?? 0)
  }

  // MARK: settings

  @Test func settingsAreCheckedAndResolved() {
    var h = Harness.cluster()
    #expect(h.create("t", configs: [("no.such", "1")])?.errorCode == ErrorCode.invalidConfig.rawValue)
    #expect(h.create("t", configs: [("retention.ms", "x")])?.errorCode == ErrorCode.invalidConfig.rawValue)
    #expect(h.create("t", configs: [("retention.ms", nil)])?.errorCode == ErrorCode.invalidConfig.rawValue)
    h.create("t")
    #expect(h.setConfig(.topic("t"), "segment.bytes", "10") == ErrorCode.invalidConfig.rawValue)
    #expect(h.setConfig(.topic("x"), "retention.ms", "10") == ErrorCode.unknownTopicOrPartition.rawValue)
    #expect(h.setConfig(.broker(BrokerID(9)), "log.retention.ms", "1") == ErrorCode.brokerIdNotRegistered.rawValue)
    #expect(h.setConfig(.clusterDefault, "log.retention.ms", "7") == 0)
    #expect(h.image.setting(TopicSettings.retentionMs, ofTopic: "t") == .number(7))
    #expect(h.setConfig(.topic("t"), "retention.ms", "9") == 0)
    #expect(h.image.setting(TopicSettings.retentionMs, ofTopic: "t") == .number(9))
    #expect(h.setConfig(.topic("t"), "retention.ms", nil, operation: 1) == 0)
    #expect(h.image.setting(TopicSettings.retentionMs, ofTopic: "t") == .number(7))
  }

  @Test func listsGrowAndShrink() {
    var h = Harness.cluster()
    h.create("t")
    #expect(h.setConfig(.topic("t"), "cleanup.policy", "compact", operation: 2) == 0)
    #expect(h.image.setting(TopicSettings.cleanupPolicy, ofTopic: "t") == .list(["delete", "compact"]))
    #expect(h.setConfig(.topic("t"), "cleanup.policy", "delete", operation: 3) == 0)
    #expect(h.image.setting(TopicSettings.cleanupPolicy, ofTopic: "t") == .list(["compact"]))
    #expect(h.setConfig(.topic("t"), "retention.ms", "1", operation: 2) == ErrorCode.invalidConfig.rawValue)
  }

  /// A list of 300,000 items must be checked in linear time. Comparing all pairs would block the controller for
  /// minutes.
  @Test func longListsAreRefusedQuickly() {
    var h = Harness.cluster()
    h.create("t")
    let list = (0..<300_000).map { "\($0)" }.joined(separator: ",")
    for operation: Int8 in [2, 3] {
      let code = h.setConfig(.topic("t"), "follower.replication.throttled.replicas", list, operation: operation)
      #expect(code == (operation == 2 ? ErrorCode.invalidConfig.rawValue : 0))
    }
  }

  /// Goal: a small request does not keep the controller busy. Method: it extends a long list of each topic.
  @Test func longListsAreNotAllExtendedAtOnce() {
    var h = Harness.cluster()
    let name = "follower.replication.throttled.replicas"
    let list = (0..<4000).map { "\($0):1" }.joined(separator: ",")
    var request = IncrementalAlterConfigsRequest()
    for index in 0..<40 {
      h.create("t\(index)")
      #expect(h.setConfig(.topic("t\(index)"), name, list) == 0)
      var config = IncrementalAlterConfigsRequest.AlterableConfig()
      config.name = name
      config.value = "5000:1"
      config.configOperation = 2
      var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
      resource.resourceType = 2
      resource.resourceName = "t\(index)"
      resource.configs = [config]
      request.resources.append(resource)
    }
    let codes = h.ask(request)?.responses.map(\.errorCode) ?? []
    #expect(codes.count == 40 && codes.first == 0 && codes.last == ErrorCode.policyViolation.rawValue)
  }

  /// Many small requests cannot make the metadata too large for a node to start.
  @Test func metadataCannotGrowWithoutLimit() {
    var h = Harness.cluster { $0.maxPartitions = 100 }
    #expect(h.create("t", partitions: 60)?.errorCode == 0)
    #expect(h.create("u", partitions: 41)?.errorCode == ErrorCode.policyViolation.rawValue)
    #expect(h.create("u", partitions: 40)?.errorCode == 0)
    let long = String(repeating: "0", count: 32_000) + "45000"
    var accepted = 0
    while accepted < 3000,
      h.setConfig(ConfigResource(type: 32, name: "g\(accepted)"), "consumer.session.timeout.ms", long) == 0
    { accepted += 1 }
    #expect(accepted > 1000 && accepted < 3000)
    #expect(h.setConfig(ConfigResource(type: 32, name: "g0"), "consumer.session.timeout.ms", nil, operation: 1) == 0)
    #expect(h.setConfig(ConfigResource(type: 32, name: "h"), "consumer.session.timeout.ms", "45000") == 0)
  }

  /// Goal: no setting keeps every client out, because then no client can take it back.
  @Test func somebodyMayAlwaysConnect() {
    var h = Harness.cluster()
    let (limit, overrides) = ("max.connections.per.ip", "max.connections.per.ip.overrides")
    let (all, one) = (ConfigResource.clusterDefault, ConfigResource.broker(BrokerID(1)))
    let refused = ErrorCode.invalidConfig.rawValue
    #expect(h.setConfig(all, limit, "0") == refused)
    #expect(h.setConfig(one, limit, "0") == refused)
    #expect(h.setConfig(all, overrides, "10.0.0.1:5") == 0)
    #expect(h.setConfig(one, limit, "0") == 0)
    #expect(h.setConfig(all, limit, "0") == 0)
    #expect(h.setConfig(all, overrides, nil, operation: 1) == refused)
  }

  @Test func committedOffsetsStayCompacted() {
    var h = Harness.cluster()
    #expect(h.create("__consumer_offsets")?.errorCode == ErrorCode.invalidConfig.rawValue)
    #expect(h.create("__consumer_offsets", configs: [("cleanup.policy", "compact")])?.errorCode == 0)
    let offsets = ConfigResource.topic("__consumer_offsets")
    #expect(h.setConfig(offsets, "cleanup.policy", "delete") == ErrorCode.invalidConfig.rawValue)
    #expect(h.setConfig(offsets, "cleanup.policy", nil, operation: 1) == ErrorCode.invalidConfig.rawValue)
    #expect(h.setConfig(offsets, "cleanup.policy", "delete", operation: 2) == ErrorCode.invalidConfig.rawValue)
    #expect(h.setConfig(offsets, "segment.bytes", "2000000") == 0)
  }

  @Test func alterConfigsReplacesTheWhole() {
    var h = Harness.cluster()
    h.create("t", configs: [("retention.ms", "5"), ("segment.ms", "6")])
    var config = AlterConfigsRequest.AlterableConfig()
    config.name = "segment.ms"
    config.value = "7"
    var resource = AlterConfigsRequest.AlterConfigsResource()
    resource.resourceType = 2
    resource.resourceName = "t"
    resource.configs = [config]
    var request = AlterConfigsRequest()
    request.resources = [resource]
    h.ask(request)
    #expect(h.image.configs[.topic("t")] == ["segment.ms": "7"])
  }
}
