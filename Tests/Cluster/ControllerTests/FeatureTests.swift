import Metadata
import Primitives
import Testing
import Wire

@testable import Controller

@Suite final class FeatureTests {
  /// A cluster whose three brokers have neither the consumer protocol nor transactions.
  private var harness: Harness = {
    var harness = Harness { $0.bootstrapFeatures = [("metadata.version", 30)] }
    harness.activate()
    for id: Int32 in 1...3 { _ = harness.register(id) { $0.features.removeAll { $0.name != Feature.metadata.name } } }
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
      if !isNew { $0.features.removeAll { $0.name != Feature.metadata.name } }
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
    #expect(levels == [0, 0, 0] && update(("transaction.version", 2)) == .invalidUpdateVersion)
    restart(3, isNew: true)
    #expect(levels == [1, 1, 2])
    #expect(restart(1, isNew: false) == 0 && levels == [0, 0, 0])
  }

  @Test func aLevelThatAnOperatorHasLoweredStays() {
    upgradeAll()
    #expect(update(("group.version", 0), ("transaction.version", 1), type: 2) == ErrorCode.none)
    upgradeAll()
    #expect(levels == [0, 1, 1])
  }

  @Test func oneBadUpdateFailsThemAll() {
    upgradeAll()
    for bad in [("metadata.version", 29), ("share.version", 2), ("transaction.version", 3), ("x", -1)]
      as [(String, Int16)]
    {
      #expect(update(("group.version", 0), bad, type: 2) == .invalidUpdateVersion)
    }
    #expect(update(("group.version", 0)) == .invalidUpdateVersion, "a downgrade must be asked for")
    #expect(update(("group.version", 0), ("group.version", 1), type: 2) == .invalidRequest)
    #expect(update(("group.version", 0), type: 2, validateOnly: true) == ErrorCode.none)
    #expect(levels == [1, 1, 2])
  }

  /// Restarts a broker with release 0.4, which lacks only share groups.
  private func goBack(_ id: Int32) -> ErrorCode? {
    starts += 1
    harness.now = harness.now + .seconds(5)
    let response = harness.register(id) { [starts] in
      $0.incarnationId = UUID128(high: 77, low: starts)
      for index in $0.features.indices where $0.features[index].name == Feature.groups.name {
        $0.features[index].maxSupportedVersion = 1
      }
    }
    return ErrorCode(rawValue: response.errorCode)
  }

  @Test func aBrokerWithoutShareGroupsMayReturnUntilOneIsUsed() {
    upgradeAll()
    #expect(goBack(1) == ErrorCode.none)
    #expect(levels == [1, 0, 2])
    upgradeAll()
    for id: Int32 in 1...3 { _ = harness.heartbeat(id) }
    _ = harness.ask(shareStatesCreation)
    #expect(goBack(1) == .unsupportedVersion)
  }

  @Test func theStatesOfShareGroupsAreNotTieredLikeOtherNewTopics() {
    harness = Harness.cluster {
      $0.hasBucket = true
      $0.tiersNewTopics = true
    }
    _ = harness.ask(creation(of: "posts"))
    _ = harness.ask(shareStatesCreation)
    let tiering = ["posts", InternalTopics.shareStates].map { topic in
      harness.follower.configs[.topic(topic)].map { $0["remote.storage.enable"] ?? "not set" }
    }
    #expect(tiering == ["true", "not set"])
  }

  @Test func aControllerThatIsUpgradedLastTurnsShareGroupsOn() {
    func registerController(groupLevel: Int16) {
      var feature = ControllerRegistrationRequest.Feature()
      feature.name = Feature.groups.name
      feature.maxSupportedVersion = groupLevel
      var request = ControllerRegistrationRequest()
      request.controllerId = 9
      request.incarnationId = UUID128(high: 9, low: UInt64(groupLevel))
      request.features = [feature]
      #expect(harness.ask(request)?.errorCode == 0)
    }
    upgradeAll()
    // As an older controller would have left it.
    #expect(update(("share.version", 0), type: 2) == ErrorCode.none)
    registerController(groupLevel: 1)
    #expect(levels == [1, 0, 2])
    registerController(groupLevel: 2)
    #expect(levels == [1, 1, 2])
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

private var shareStatesCreation: CreateTopicsRequest {
  var request = creation(of: InternalTopics.shareStates)
  request.topics[0].configs = InternalTopics.settingsOfShareStates.map { setting, value in
    var config = CreateTopicsRequest.CreatableTopicConfig()
    config.name = setting.name
    config.value = value
    return config
  }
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
