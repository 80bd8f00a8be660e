import Controller
import Metadata
import Primitives
import Testing
import Wire

@Suite final class FeatureTests {
  /// A cluster whose three brokers have a released version.
  private var harness: Harness = {
    var harness = Harness { $0.bootstrapFeatures = [("metadata.version", 30)] }
    harness.activate()
    for id: Int32 in 1...3 { _ = harness.register(id) { $0.features.removeLast(2) } }
    return harness
  }()
  private var starts: UInt64 = 0

  private var levels: [Int16] { Feature.following.map(harness.follower.level) }

  @discardableResult
  private func restart(_ id: Int32, isNew: Bool) -> Int16 {
    starts += 1
    harness.now = harness.now + .seconds(5)
    return harness.register(id) { [starts] in
      $0.incarnationId = UUID128(high: 77, low: starts)
      if !isNew { $0.features.removeLast(2) }
    }.errorCode
  }

  private func update(_ changes: (String, Int16)..., type: Int8 = 1, validateOnly: Bool = false) -> ErrorCode? {
    var request = UpdateFeaturesRequest()
    request.validateOnly = validateOnly
    request.featureUpdates = changes.map { name, level in
      var update = UpdateFeaturesRequest.FeatureUpdateKey()
      (update.feature, update.maxVersionLevel, update.upgradeType) = (name, level, type)
      return update
    }
    return harness.ask(request).flatMap { ErrorCode(rawValue: $0.errorCode) }
  }

  private func upgradeAll() { for id: Int32 in 1...3 { restart(id, isNew: true) } }

  @Test func featuresComeWithTheLastUpgradedNodeAndGoWithTheFirstOldOne() {
    for id: Int32 in 1...2 { restart(id, isNew: true) }
    #expect(levels == [0, 0] && update(("transaction.version", 2)) == .invalidUpdateVersion)
    restart(3, isNew: true)
    #expect(levels == [1, 2])
    #expect(restart(1, isNew: false) == 0 && levels == [0, 0])
  }

  @Test func aLevelThatAnOperatorHasLoweredStays() {
    upgradeAll()
    #expect(update(("group.version", 0), ("transaction.version", 1), type: 2) == ErrorCode.none)
    upgradeAll()
    #expect(levels == [0, 1])
  }

  @Test func oneBadUpdateFailsThemAll() {
    upgradeAll()
    for bad in [("metadata.version", 29), ("share.version", 1), ("transaction.version", 3), ("x", -1)]
      as [(String, Int16)]
    {
      #expect(update(("group.version", 0), bad, type: 2) == .invalidUpdateVersion)
    }
    #expect(update(("group.version", 0)) == .invalidUpdateVersion, "a downgrade must be asked for")
    #expect(update(("group.version", 0), ("group.version", 1), type: 2) == .invalidRequest)
    #expect(update(("group.version", 0), type: 2, validateOnly: true) == ErrorCode.none)
    #expect(levels == [1, 2])
  }

  @Test func anOldNodeCannotReturnToAClusterThatHasHadTransactions() {
    harness = Harness.cluster()
    _ = harness.ask(creation(of: InternalTopics.transactions))
    #expect(restart(1, isNew: false) == ErrorCode.unsupportedVersion.rawValue)
  }
}

private func creation(of name: String) -> CreateTopicsRequest {
  var topic = CreateTopicsRequest.CreatableTopic()
  (topic.name, topic.numPartitions, topic.replicationFactor) = (name, 1, 1)
  var request = CreateTopicsRequest()
  request.topics = [topic]
  return request
}

/// An operator hears of a change when every live broker has it.
@Suite final class SpreadingTests {
  private var harness = Harness.cluster { $0.spreadingPatience = .seconds(1) }

  private func create() -> ControllerRequestToken {
    #expect(harness.ask(creation(of: "new")) == nil && harness.follower.topicID("new") != nil)
    return ControllerRequestToken(UInt64(harness.asked))
  }

  @Test func theLastBrokersHeartbeatReleasesTheResponse() {
    let (first, repeated) = (create(), create())
    for id: Int32 in 1...2 { _ = harness.heartbeat(id) }
    #expect(harness.replies[first]?.count == 0 && harness.replies[repeated]?.count == 0)
    _ = harness.heartbeat(3)
    #expect(harness.replies[first]?.count == 1 && harness.replies[repeated]?.count == 1)
  }

  @Test func aDeadBrokerIsNotWaitedFor() {
    let token = create()
    for id: Int32 in 1...2 { _ = harness.heartbeat(id) }
    harness.send(.brokerUnreachable(BrokerID(3), epoch: nil))
    #expect(harness.replies[token]?.count == 1)
  }

  @Test func aSlowBrokerIsWaitedForOnlySoLong() {
    let token = create()
    harness.now = harness.now + .seconds(1)
    harness.send(.timer)
    #expect(harness.replies[token]?.count == 1)
  }

  @Test func aControllerThatResignsReportsTheChangeAsDone() {
    let token = create()
    harness.send(.resigned)
    #expect((harness.replies[token]?.first as? CreateTopicsResponse)?.topics.map(\.errorCode) == [0])
  }
}
