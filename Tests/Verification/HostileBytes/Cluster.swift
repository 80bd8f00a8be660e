import Controller
import Metadata
import Primitives
import Wire

/// A controller with three brokers and a topic, as the target of hostile requests.
enum Cluster {
  static let topic = "hostile"
  static let now = Instant.milliseconds(1_000_000)

  static let controller: ControllerState = {
    var configuration = ControllerConfiguration()
    configuration.clusterID = "c"
    var state = ControllerState(configuration: configuration)
    var effects: [ControllerEffect] = []
    state.handle(
      .becameActive(epoch: LeaderEpoch(1), image: MetadataImage(), nextOffset: .zero, unreachable: []), at: now,
      into: &effects)
    for id in 1...3 {
      var request = BrokerRegistrationRequest()
      request.brokerId = Int32(id)
      request.clusterId = "c"
      request.incarnationId = UUID128(high: 1, low: UInt64(id))
      request.logDirs = [UUID128(high: 2, low: UInt64(id))]
      var listener = BrokerRegistrationRequest.Listener()
      listener.name = "PLAINTEXT"
      listener.host = "127.0.0.1"
      request.listeners = [listener]
      var feature = BrokerRegistrationRequest.Feature()
      feature.name = "metadata.version"
      feature.minSupportedVersion = 7
      feature.maxSupportedVersion = 30
      request.features = [feature]
      send(request, to: &state)
      var heartbeat = BrokerHeartbeatRequest()
      heartbeat.brokerId = Int32(id)
      heartbeat.brokerEpoch = state.workingImage?.broker(BrokerID(Int32(id)))?.epoch.rawValue ?? -1
      heartbeat.currentMetadataOffset = 1000
      send(heartbeat, to: &state)
    }
    var create = CreateTopicsRequest()
    var row = CreateTopicsRequest.CreatableTopic()
    row.name = topic
    row.numPartitions = 3
    row.replicationFactor = 3
    create.topics = [row]
    send(create, to: &state)
    invariant(state.workingImage?.topic(named: topic) != nil, "the topic of hostile requests is missing")
    return state
  }()

  static let names = [topic, "c", "2", "cleanup.policy", "retention.ms", "-1", "compact"]
  static let ids =
    [controller.workingImage?.topic(named: topic)?.id ?? .zero]
    + (1...3).flatMap { [UUID128(high: 1, low: $0), UUID128(high: 2, low: $0)] }

  static func send(_ request: any ControllerRequest, to state: inout ControllerState) {
    var effects: [ControllerEffect] = []
    state.handle(.request(ControllerRequestToken(1), request, version: 4), at: now, into: &effects)
    commit(effects, in: &state)
  }

  /// Commits the appended records. Encodes and decodes them, as in a log.
  static func commit(_ effects: [ControllerEffect], in state: inout ControllerState) {
    for case .append(_, let first, let records) in effects {
      for record in records {
        let stored = record.encoded()
        invariant((try? MetadataRecord.decode(stored)) != nil, "\(record) was written but cannot be read")
      }
      var more: [ControllerEffect] = []
      state.handle(.committed(upTo: first + Int64(records.count)), at: now, into: &more)
    }
  }
}
