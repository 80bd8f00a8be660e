import Controller
import Metadata
import Primitives
import Testing
import Wire

/// The controller's activation, responses and commits.
@Suite struct ControllerStateTests {
  @Test func anEmptyLogGetsTheFeatures() {
    var h = Harness()
    h.activate()
    let old: [String: Int16] = ["metadata.version": 30, "eligible.leader.replicas.version": 1]
    #expect(h.image.features == old.merging(["group.version": 1, "share.version": 1, "transaction.version": 2]) { $1 })
    h.send(.resigned)
    let count = h.log.count
    h.activate()
    #expect(h.log.count == count, "only once")
  }

  @Test func thePassiveAnswerNotController() {
    var h = Harness()
    #expect(h.register(1).errorCode == ErrorCode.notController.rawValue)
    #expect(h.create("t")?.errorCode == ErrorCode.notController.rawValue)
    #expect(h.controller.nextDeadline == nil && h.log.isEmpty)
  }

  /// Nodes must recognize NOT_CONTROLLER in the response to any request and version, to find the next controller.
  @Test func everyAnswerCanSayNotController() throws {
    func check<Request: ControllerRequest>(_: Request.Type, _ edit: (inout Request) -> Void = { _ in }) throws {
      var request = Request()
      edit(&request)
      for version in Request.validVersions {
        let frame = request.failed(.notController).frame(version: version, correlationId: 1)
        let errors = try frame.withUnsafeBytes {
          try Request.Response.decodeCountedFrame(UnsafeRawBufferPointer(rebasing: $0[4...]), version: version).errors
        }
        #expect(errors.isOnly(ErrorCode.notController.rawValue), "\(Request.name) v\(version): \(errors)")
      }
    }
    try check(BrokerRegistrationRequest.self)
    try check(BrokerHeartbeatRequest.self)
    try check(UnregisterBrokerRequest.self)
    try check(ControllerRegistrationRequest.self)
    try check(AllocateProducerIdsRequest.self)
    try check(AlterPartitionRequest.self)
    try check(CreateTopicsRequest.self) { $0.topics = [.init(), .init()] }
    try check(DeleteTopicsRequest.self) { $0.topicNames = ["a"] }
    try check(CreatePartitionsRequest.self) { $0.topics = [.init()] }
    try check(IncrementalAlterConfigsRequest.self) { $0.resources = [.init()] }
    try check(AlterConfigsRequest.self) { $0.resources = [.init()] }
    try check(ElectLeadersRequest.self) {
      var topic = ElectLeadersRequest.TopicPartitions()
      topic.partitions = [0]
      $0.topicPartitions = [topic]
    }
    try check(AlterPartitionReassignmentsRequest.self)
    try check(ListPartitionReassignmentsRequest.self)
  }

  @Test func answersWaitForTheCommit() {
    var h = Harness.cluster()
    h.autoCommit = false
    #expect(h.create("t") == nil)
    // A request that writes nothing may have read uncommitted records, so its response waits, too.
    #expect(h.create("t") == nil)
    #expect(h.heartbeat(1).isFenced == false, "a heartbeat does not wait")
    h.commit()
    let answers = h.replies.values.flatMap { $0 }.compactMap { answer -> Int16? in
      (answer as? CreateTopicsResponse)?.topics.first?.errorCode
    }
    #expect(answers.sorted() == [0, ErrorCode.topicAlreadyExists.rawValue])
  }

  @Test func aPartialCommitReleasesOnlyItsAnswers() {
    var h = Harness.cluster()
    h.autoCommit = false
    h.create("a")
    let first = Int64(h.log.count)
    h.create("b")
    h.send(.committed(upTo: Offset(first - 1)))
    #expect(h.replies[ControllerRequestToken(UInt64(h.asked - 1))]?.isEmpty == true)
    h.send(.committed(upTo: Offset(first)))
    #expect(h.replies[ControllerRequestToken(UInt64(h.asked - 1))]?.count == 1)
    #expect(h.replies[ControllerRequestToken(UInt64(h.asked))]?.isEmpty == true)
  }

  @Test func resigningFailsWhatIsOpen() {
    var h = Harness.cluster()
    h.autoCommit = false
    h.create("t")
    let token = ControllerRequestToken(UInt64(h.asked))
    h.loseUncommitted()
    guard let response = h.replies[token]?.first as? CreateTopicsResponse else {
      Issue.record("no answer")
      return
    }
    #expect(response.topics.map(\.errorCode) == [ErrorCode.notController.rawValue])
    h.activate()
    #expect(h.image.topicID("t") == nil, "the topic was never committed")
  }

  @Test func anIdleControllerWritesNoOps() {
    var h = Harness.cluster()
    let before = h.log.count
    h.run(for: .milliseconds(1020), alive: [1, 2, 3])
    #expect(h.log[before...] == [.noOp(NoOpRecord()), .noOp(NoOpRecord())])
  }

  @Test func theSameSeedDecidesTheSame() {
    func run() -> [MetadataRecord] {
      var h = Harness.cluster { $0.seed = 7 }
      for name in ["a", "b", "c"] { h.create(name, partitions: 5, factor: 2) }
      h.kill(2)
      return h.log
    }
    #expect(run() == run())
  }

  @Test func theDeltaNamesWhatChangedAndNothingElse() throws {
    var h = Harness.cluster()
    h.create("kept", assignments: [[2, 3]])
    h.create("old", assignments: [[2, 3], [1, 2]])
    var image = h.follower
    let start = h.log.count
    let old = h.image.topicID("old") ?? .zero
    h.kill(1)
    h.create("new", assignments: [[2, 3]])
    h.create("brief", assignments: [[2, 3]])
    for name in ["brief", "old"] {
      var state = DeleteTopicsRequest.DeleteTopicState()
      state.name = name
      var request = DeleteTopicsRequest()
      request.topics = [state]
      h.ask(request)
    }
    h.setConfig(.topic("kept"), "retention.ms", "4")
    var delta = MetadataDelta()
    for index in start..<h.log.count { try image.apply(h.log[index], at: Offset(Int64(index)), into: &delta) }
    let new = h.image.topicID("new") ?? .zero
    #expect(delta.changedBrokers == [BrokerID(1)])
    #expect(delta.createdPartitions == [TopicIDPartition(new, PartitionID(0))])
    #expect(delta.changedPartitions.isEmpty)
    #expect(delta.deletedPartitions == [0, 1].map { TopicIDPartition(old, PartitionID($0)) })
    #expect(delta.deletedTopics.contains { $0.name == "old" && $0.id == old })
    #expect(delta.changedConfigs == [.topic("kept")])
    #expect(image == h.follower && image.contentHash() == h.follower.contentHash())
  }

  @Test func recordsThatDoNotFitAreRefused() {
    var image = MetadataImage()
    var change = PartitionChangeRecord()
    change.topicId = UUID128(high: 1, low: 2)
    change.partitionId = 0
    #expect(throws: MetadataError.self) { try image.apply(.partitionChange(change), at: .zero) }
    var partition = PartitionRecord()
    partition.partitionId = -1
    #expect(throws: MetadataError.self) { try image.apply(.partition(partition), at: .zero) }
    #expect(throws: MetadataError.self) { try image.apply(.removeTopic(RemoveTopicRecord()), at: .zero) }
    #expect(throws: MetadataError.self) { try image.apply(.fenceBroker(FenceBrokerRecord()), at: .zero) }
    #expect(image == MetadataImage())
  }
}
