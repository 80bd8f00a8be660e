import Controller
import Metadata
import Primitives
import Settings
import Testing
import Wire

/// A controller with a log in memory, which commits on request, and a follower that applies the committed records.
struct Harness {
  var controller: ControllerState
  var log: [MetadataRecord] = []
  var committedCount = 0
  /// The metadata of a node that only follows the log.
  var follower = MetadataImage()
  var replies: [ControllerRequestToken: [any ResponseMessage]] = [:]
  /// The NOT_CONTROLLER responses, by request.
  var refusals: [ControllerRequestToken: any ResponseMessage] = [:]
  var batches: [[MetadataRecord]] = []
  var asked = 0
  var now = Instant.milliseconds(1000)
  var epoch: Int32 = 0
  var autoCommit = true
  var epochs: [Int32: Int64] = [:]

  init(_ configure: (inout ControllerConfiguration) -> Void = { _ in }) {
    var configuration = ControllerConfiguration()
    // The tests count with these values, so that a new default does not change their meaning.
    configuration.sessionTimeout = .milliseconds(1500)
    configuration.imbalanceCheckInterval = .seconds(3)
    configuration.maxIdleInterval = .milliseconds(500)
    configuration.lastLeaderPatience = .zero
    configuration.spreadingPatience = .zero
    configuration.defaultPartitions = 1
    configure(&configuration)
    controller = ControllerState(configuration: configuration)
  }

  /// An active controller with registered, unfenced brokers 1 to `brokers`.
  static func cluster(
    brokers: Int = 3, racks: [String?] = [], _ configure: (inout ControllerConfiguration) -> Void = { _ in }
  ) -> Harness {
    var harness = Harness(configure)
    harness.activate()
    for index in 0..<brokers {
      harness.start(Int32(index + 1), rack: index < racks.count ? racks[index] : nil)
    }
    return harness
  }

  var image: MetadataImage { controller.workingImage ?? follower }
  var epochOfBroker: (Int32) -> Int64 { { [image] in image.broker(BrokerID($0))?.epoch.rawValue ?? -1 } }

  mutating func activate(unreachable: [Int32] = []) {
    commit()
    epoch += 1
    send(
      .becameActive(
        epoch: LeaderEpoch(epoch), image: follower, nextOffset: Offset(Int64(log.count)),
        unreachable: unreachable.map { BrokerID($0) }))
  }

  mutating func send(_ event: ControllerEvent) {
    var effects: [ControllerEffect] = []
    controller.handle(event, at: now, into: &effects)
    for effect in effects {
      switch effect {
      case .append(let epoch, let first, let records):
        #expect(epoch == LeaderEpoch(self.epoch))
        #expect(first == Offset(Int64(log.count)), "batches follow each other without gaps")
        log += records
        batches.append(records)
      case .reply(let token, let response): replies[token, default: []].append(response)
      case .notController(let token): if let refusal = refusals[token] { replies[token, default: []].append(refusal) }
      }
    }
    if autoCommit { commit() }
  }

  mutating func commit() {
    guard committedCount < log.count else { return }
    while committedCount < log.count {
      do { try follower.apply(log[committedCount], at: Offset(Int64(committedCount))) } catch {
        Issue.record("record \(committedCount) does not apply: \(error)")
      }
      committedCount += 1
    }
    send(.committed(upTo: Offset(Int64(log.count))))
  }

  /// Loses uncommitted records, as when the quorum gets another leader.
  mutating func loseUncommitted() {
    send(.resigned)
    log.removeSubrange(committedCount...)
  }

  @discardableResult
  mutating func ask<Request: ControllerRequest>(
    _ request: Request, version: Int16 = 99, from client: RequestClient? = nil
  ) -> Request.Response? {
    asked += 1
    let token = ControllerRequestToken(UInt64(asked))
    replies[token] = []
    refusals[token] = request.failed(.notController)
    send(.request(token, request, version: version, from: client))
    return replies[token]?.first as? Request.Response
  }

  /// Asks, and runs all turns that the request needs. `written`: how many records each turn wrote.
  mutating func askInTurns<Request: ControllerRequest>(
    _ request: Request
  ) -> (response: Request.Response?, written: [Int]) {
    var end = log.count
    ask(request)
    let token = ControllerRequestToken(UInt64(asked))
    var written = [log.count - end]
    while replies[token]?.isEmpty == true, written.count < 100 {
      end = log.count
      send(.timer)
      written.append(log.count - end)
    }
    return (replies[token]?.first as? Request.Response, written)
  }

  mutating func advance(_ span: TimeSpan) { now = now + span }

  /// Runs timers until `span` has passed. The brokers in `alive` send heartbeats every 200 ms.
  mutating func run(for span: TimeSpan, alive: [Int32] = []) {
    let end = now + span
    var beat = now
    while now < end {
      if now >= beat {
        for id in alive { heartbeat(id) }
        beat = now + .milliseconds(200)
      }
      let next = min(end, min(beat, controller.nextDeadline ?? end))
      now = max(next, now + .milliseconds(1))
      send(.timer)
    }
  }
}

// MARK: - brokers

extension Harness {
  static func incarnation(_ number: UInt64) -> UUID128 { UUID128(high: 7, low: number) }

  @discardableResult
  mutating func register(
    _ id: Int32, incarnation: UInt64? = nil, previous: Int64 = -1, rack: String? = nil, version: Int16 = 4,
    _ edit: (inout BrokerRegistrationRequest) -> Void = { _ in }
  ) -> BrokerRegistrationResponse {
    var request = BrokerRegistrationRequest()
    request.brokerId = id
    request.incarnationId = Self.incarnation(incarnation ?? UInt64(UInt32(bitPattern: id)))
    request.rack = rack
    request.logDirs = [UUID128(high: 9, low: UInt64(UInt32(bitPattern: id)))]
    request.previousBrokerEpoch = previous
    var listener = BrokerRegistrationRequest.Listener()
    listener.name = "PLAINTEXT"
    listener.host = "127.0.0.1"
    listener.port = UInt16(truncatingIfNeeded: 9000 + id)
    request.listeners = [listener]
    let following = Feature.registered.filter { Feature.following.map(\.name).contains($0.name) }
    request.features = ([Feature.metadata] + following).map { known in
      var feature = BrokerRegistrationRequest.Feature()
      feature.name = known.name
      (feature.minSupportedVersion, feature.maxSupportedVersion) = (known.levels.lowerBound, known.levels.upperBound)
      return feature
    }
    edit(&request)
    if let response = ask(request, version: version) {
      if response.errorCode == 0 { epochs[id] = response.brokerEpoch }
      return response
    }
    return BrokerRegistrationResponse()
  }

  /// Registers and unfences a broker.
  mutating func start(
    _ id: Int32, incarnation: UInt64? = nil, previous: Int64 = -1, rack: String? = nil, directory: UInt64? = nil
  ) {
    let response = register(id, incarnation: incarnation, previous: previous, rack: rack) {
      if let directory { $0.logDirs = [UUID128(high: 9, low: directory)] }
    }
    #expect(response.errorCode == 0)
    heartbeat(id)
  }

  @discardableResult
  mutating func heartbeat(
    _ id: Int32, epoch: Int64? = nil, offset: Int64? = nil, wantFence: Bool = false, wantShutDown: Bool = false
  ) -> BrokerHeartbeatResponse {
    var request = BrokerHeartbeatRequest()
    request.brokerId = id
    request.brokerEpoch = epoch ?? epochs[id] ?? -1
    request.currentMetadataOffset = offset ?? Int64(committedCount - 1)
    request.wantFence = wantFence
    request.wantShutDown = wantShutDown
    if let response = ask(request) { return response }
    return BrokerHeartbeatResponse()
  }

  mutating func unregister(_ id: Int32) -> ErrorCode? {
    var request = UnregisterBrokerRequest()
    request.brokerId = id
    guard let response = ask(request) else { return nil }
    return ErrorCode(rawValue: response.errorCode)
  }

  /// Tells the controller of a quorum in which all are in sync.
  mutating func showQuorum(voters: [Int32] = [1, 2, 3], observers: [Int32] = []) {
    let (voters, observers) = (voters.map { BrokerID($0) }, observers.map { BrokerID($0) })
    send(
      .quorumChanged(
        QuorumView(leader: voters[0], voters: voters, observers: observers, inSync: Set(voters + observers), isStored: false)))
  }

  mutating func kill(_ id: Int32) { send(.brokerUnreachable(BrokerID(id), epoch: nil)) }
}

// MARK: - topics

extension Harness {
  @discardableResult
  mutating func create(
    _ name: String, partitions: Int32 = 1, factor: Int16 = 3, configs: [(String, String?)] = [],
    assignments: [[Int32]] = [], validateOnly: Bool = false
  ) -> CreateTopicsResponse.CreatableTopicResult? {
    var topic = CreateTopicsRequest.CreatableTopic()
    topic.name = name
    topic.numPartitions = assignments.isEmpty ? partitions : -1
    topic.replicationFactor = assignments.isEmpty ? factor : -1
    topic.configs = configs.map {
      var config = CreateTopicsRequest.CreatableTopicConfig()
      config.name = $0.0
      config.value = $0.1
      return config
    }
    topic.assignments = assignments.enumerated().map {
      var assignment = CreateTopicsRequest.CreatableReplicaAssignment()
      assignment.partitionIndex = Int32($0.offset)
      assignment.brokerIds = $0.element
      return assignment
    }
    var request = CreateTopicsRequest()
    request.topics = [topic]
    request.validateOnly = validateOnly
    if let response = ask(request) { return response.topics.first }
    return nil
  }

  func partition(_ topic: String, _ index: Int = 0) -> PartitionRegistration? {
    image.topic(named: topic).flatMap { $0.partitions.indices.contains(index) ? $0.partitions[index] : nil }
  }

  @discardableResult
  mutating func alterPartition(
    _ topic: String, _ index: Int = 0, isr: [Int32], from sender: Int32? = nil,
    _ edit: (inout AlterPartitionRequest, inout AlterPartitionRequest.PartitionData) -> Void = { _, _ in }
  ) -> (top: Int16, partition: AlterPartitionResponse.PartitionData?) {
    guard let state = partition(topic, index), let id = image.topicID(topic) else { return (-1, nil) }
    var request = AlterPartitionRequest()
    request.brokerId = sender ?? state.leader.rawValue
    request.brokerEpoch = epochOfBroker(request.brokerId)
    var data = AlterPartitionRequest.PartitionData()
    data.partitionIndex = Int32(index)
    data.leaderEpoch = state.leaderEpoch.rawValue
    data.partitionEpoch = state.partitionEpoch.rawValue
    data.leaderRecoveryState = state.leaderRecoveryState.rawValue
    data.newIsrWithEpochs = isr.map {
      var member = AlterPartitionRequest.BrokerState()
      member.brokerId = $0
      member.brokerEpoch = epochOfBroker($0)
      return member
    }
    edit(&request, &data)
    var topicData = AlterPartitionRequest.TopicData()
    topicData.topicId = id
    topicData.partitions = [data]
    if request.topics.isEmpty { request.topics = [topicData] }
    guard let response = ask(request, version: 3) else { return (-1, nil) }
    return (response.errorCode, response.topics.first?.partitions.first)
  }

  @discardableResult
  mutating func setConfig(
    _ resource: ConfigResource, _ name: String, _ value: String?, operation: Int8 = 0
  ) -> Int16 {
    var config = IncrementalAlterConfigsRequest.AlterableConfig()
    config.name = name
    config.value = value
    config.configOperation = operation
    var entry = IncrementalAlterConfigsRequest.AlterConfigsResource()
    entry.resourceType = resource.type
    entry.resourceName = resource.name
    entry.configs = [config]
    var request = IncrementalAlterConfigsRequest()
    request.resources = [entry]
    if let response = ask(request) {
      return response.responses.first?.errorCode ?? -1
    }
    return -1
  }
}

extension [BrokerID] {
  var ids: [Int32] { map(\.rawValue) }
}

/// Checks the invariants of all partitions in an image.
func checkInvariants(_ image: MetadataImage, minInSyncReplicas: Int, _ context: @autoclosure () -> String) {
  let elrEnabled = (image.features["eligible.leader.replicas.version"] ?? 0) > 0
  for topic in image.sortedTopics {
    let minimum = image.setting(TopicSettings.minInsyncReplicas, ofTopic: topic.name)?.number.map { Int($0) }
    for (index, p) in topic.partitions.enumerated() {
      let name = "\(topic.name)-\(index): \(p)\n\(context())"
      #expect(!p.replicas.isEmpty && Set(p.replicas).count == p.replicas.count, "\(name)")
      #expect(p.isr.allSatisfy(p.replicas.contains) && Set(p.isr).count == p.isr.count, "ISR of replicas: \(name)")
      #expect(p.elr.allSatisfy(p.replicas.contains) && Set(p.elr).count == p.elr.count, "ELR of replicas: \(name)")
      #expect(!p.elr.contains(where: p.isr.contains), "ISR and ELR are disjoint: \(name)")
      if p.isr.count >= min(minimum ?? minInSyncReplicas, p.replicas.count) {
        #expect(p.elr.isEmpty, "the ELR is empty if enough replicas are in sync: \(name)")
      }
      if p.hasLeader {
        #expect(p.isr.contains(p.leader), "the leader is in the ISR: \(name)")
        #expect(image.broker(p.leader)?.fenced == false, "a fenced broker leads: \(name)")
      }
      let fenced = p.isr.filter { image.broker($0)?.fenced != false }
      let isLast = !elrEnabled && p.isr.count == 1 && !p.hasLeader
      #expect(fenced.isEmpty || isLast, "a fenced broker is in the ISR: \(name)")
      #expect(p.directories.count == p.replicas.count, "\(name)")
    }
  }
}
