import Machine
import Metadata
import NodeConfiguration
import Primitives
import Quorum
import Wire

/// The states of a broker. It passes through them in this order.
public enum BrokerState: String, Sendable {
  /// It opens its logs and looks for the quorum.
  case starting = "STARTING"
  /// It is registered, and catches up with the metadata.
  case recovering = "RECOVERING"
  case running = "RUNNING"
  case shutdown = "SHUTDOWN"
  case failed = "FAILED"
}

/// This broker's registration and heartbeats (KIP-631), from STARTING to SHUTDOWN.
///
/// It belongs to the control loop. The state is RUNNING only once the controller has unfenced the broker.
final class BrokerLifecycle {
  private let controller: ControllerClient
  private let metadata: any MetadataSource
  private let delays: Delays
  private let log: Logger
  private let clusterID: String
  private let configuration: BrokerConfiguration
  private let incarnation: UUID128
  private let directoryID: UUID128
  /// The epoch in the clean-shutdown mark. Negative after an unclean shutdown.
  private let previousEpoch: BrokerEpoch
  private(set) var state = BrokerState.starting
  private(set) var epoch = BrokerEpoch.none
  private var isRegistering = false
  /// The time before a refused registration is tried again.
  private var registrationPause = shortestPause
  private static let shortestPause = TimeSpan.milliseconds(50)
  private var isHeartbeatInFlight = false
  private var heartbeatTimer: (any Timer)?
  private var shutdownDone: (() -> Void)?
  private var shutdownDeadline = Instant.distantFuture
  /// The offset of the last metadata record that the partitions have applied.
  private var appliedOffset = Offset.none
  /// Where the logs of partitions without in-sync replicas end.
  private var logEnds: [TopicIDPartition: ReplicaLogEnd] = [:]
  /// Partitions whose log end the controller does not know yet.
  private var unreportedLogEnds: Set<TopicIDPartition> = []
  /// Increases whenever a controller needs all log ends again.
  private var reportRounds = 0
  var watchdog: DiskWatchdog {
    didSet {
      guard watchdog.wantsFence != oldValue.wantsFence else { return }
      guard watchdog.wantsFence else { return log.info("disk responds again") }
      log.error(
        "disk does not respond, so the broker hands over its partitions",
        "directory=\"\(configuration.logDirectory)\" next=\"check the device and the kernel log\"")
    }
  }
  var loads = UnreportedLoads()
  /// Called with each new state and broker epoch, on the control loop.
  var changed: ((BrokerState, BrokerEpoch) -> Void)?
  /// Called each time that the active controller does not admit this node.
  var refused: (() -> Void)?

  init(
    _ directory: NodeDirectory, _ controller: ControllerClient, _ metadata: any MetadataSource, incarnation: UUID128,
    previousEpoch: BrokerEpoch
  ) {
    self.controller = controller
    self.metadata = metadata
    self.incarnation = incarnation
    self.previousEpoch = previousEpoch
    (configuration, log) = (directory.configuration, directory.log)
    (clusterID, directoryID) = (directory.clusterID, directory.id)
    watchdog = DiskWatchdog(broker: directory.configuration.nodeID)
    delays = Delays(controller.loop)
    heartbeatTimer = controller.loop.timer { [weak self] in self?.beat() }
  }

  func start() { register() }

  private func move(to next: BrokerState) {
    guard state != next else { return }
    log.info("broker state", "from=\(state.rawValue) to=\(next.rawValue) epoch=\(epoch)")
    state = next
    changed?(next, epoch)
  }

  /// A new controller does not know of requests to the last one. So register, or send a heartbeat, at once.
  func controllerChanged() {
    reportLogEndsAgain()
    if epoch == .none { register() } else { heartbeatTimer?.start(after: .zero) }
  }

  // MARK: registration

  private func register() {
    guard !isRegistering, state != .shutdown else { return }
    isRegistering = true
    var request = BrokerRegistrationRequest()
    request.brokerId = configuration.nodeID.rawValue
    request.clusterId = clusterID
    request.incarnationId = incarnation
    request.rack = configuration.string(.brokerRack)
    request.logDirs = [directoryID]
    request.previousBrokerEpoch = previousEpoch.rawValue
    request.listeners = configuration.advertisedListeners.map { endpoint in
      var listener = BrokerRegistrationRequest.Listener()
      listener.name = endpoint.name
      listener.host = endpoint.host
      listener.port = endpoint.port
      listener.securityProtocol = endpoint.securityProtocol.id
      return listener
    }
    request.features = Feature.registered.map { feature in
      var entry = BrokerRegistrationRequest.Feature()
      entry.name = feature.name
      entry.minSupportedVersion = feature.levels.lowerBound
      entry.maxSupportedVersion = feature.levels.upperBound
      return entry
    }
    controller.call(request, timeout: .seconds(2)) { [weak self] response in
      guard let self else { return }
      self.isRegistering = false
      guard let response, response.errorCode == 0 else {
        let code = response.flatMap { ErrorCode(rawValue: $0.errorCode) }
        let cause = code == .invalidRegistration ? Self.adviceForCopies : code == nil ? Self.adviceForTheLost : ""
        let advice = self.registrationPause >= .milliseconds(400) ? cause : ""
        self.log.info("not registered yet", "reason=\"\(code?.name ?? "no controller")\"\(advice)")
        self.delays.after(self.registrationPause) { if self.epoch == .none { self.register() } }
        self.registrationPause = min(self.registrationPause * 2, .milliseconds(400))
        if code?.deniesAdmission == true { self.refused?() }
        return
      }
      self.registrationPause = Self.shortestPause
      self.epoch = BrokerEpoch(response.brokerEpoch)
      self.reportLogEndsAgain()
      self.log.info("registered", "broker_epoch=\(self.epoch) incarnation=\(self.incarnation)")
      self.changed?(self.state, self.epoch)
      self.move(to: .recovering)
      self.beat()
    }
  }

  /// If this goes on, the usual reason is that somebody made a node from another one's disk.
  private static let adviceForCopies =
    " next=\"if log.dirs is a copy of another node's, delete meta.properties and meta.properties.copy there\""

  private static let adviceForTheLost =
    " next=\"if the cluster runs: was this node removed, is its id another's, or does "
    + "controller.quorum.bootstrap.servers name no running controller's port?\""

  // MARK: heartbeats

  /// Tells the controller at once how far the metadata is applied, because operators' responses wait for that. The log
  /// ends go with the next heartbeats.
  func applied(_ offset: Offset, logEnds ends: [ReplicaLogEnd]) {
    appliedOffset = offset
    for end in ends {
      logEnds[end.id] = end
      unreportedLogEnds.insert(end.id)
    }
    if !isHeartbeatInFlight, epoch != .none { heartbeatTimer?.start(after: .zero) }
  }

  private func reportLogEndsAgain() {
    reportRounds += 1
    loads.reportAgain(for: configuration.nodeID, metadata.image)
    guard !logEnds.isEmpty else { return }
    logEnds = logEnds.filter { metadata.image.partition($0.key)?.isLastResort == true }
    unreportedLogEnds = Set(logEnds.keys)
  }

  private func beat() {
    guard epoch != .none, !isHeartbeatInFlight else { return }
    isHeartbeatInFlight = true
    var request = BrokerHeartbeatRequest()
    request.brokerId = configuration.nodeID.rawValue
    request.brokerEpoch = epoch.rawValue
    request.currentMetadataOffset = appliedOffset.rawValue
    request.wantFence = watchdog.wantsFence
    request.wantShutDown = state == .shutdown
    let reported = unreportedLogEnds.prefix(BrokerHeartbeatRequest.mostLogEnds).compactMap { logEnds[$0] }
    request.logEnds = reported
    let load = loads.take()
    request.load = load
    let round = reportRounds
    controller.call(request, timeout: configuration.span(.brokerSessionTimeoutMs) / 2) { [weak self] response in
      guard let self else { return }
      self.isHeartbeatInFlight = false
      if response?.errorCode == 0, round == self.reportRounds {
        for end in reported where self.logEnds[end.id] == end { self.unreportedLogEnds.remove(end.id) }
      }
      if response?.errorCode != 0, load != nil {
        self.loads.reportAgain(for: BrokerID(request.brokerId), self.metadata.image)
      }
      self.answered(response, isOutdated: request.currentMetadataOffset < self.appliedOffset.rawValue)
    }
  }

  private func answered(_ response: BrokerHeartbeatResponse?, isOutdated: Bool) {
    var wait = max(.milliseconds(1), configuration.span(.brokerHeartbeatIntervalMs))
    if let response {
      switch ErrorCode(rawValue: response.errorCode) ?? .unknownServerError {
      case .none:
        if state == .shutdown {
          if response.shouldShutDown || controller.loop.now >= shutdownDeadline { return finishShutdown() }
          wait = .milliseconds(10)
        } else if response.isFenced {
          if state == .running { move(to: .recovering) }
          if !watchdog.wantsFence { wait = .milliseconds(10) }
        } else {
          move(to: .running)
          watchdog.heartbeatAnswered(at: controller.loop.wokenAt, interval: wait, metadata.image)
          if isOutdated { wait = .zero }
        }
      case .staleBrokerEpoch, .brokerIdNotRegistered:
        log.warn("registration is gone", "broker_epoch=\(epoch)")
        epoch = .none
        if state == .shutdown { return finishShutdown() }
        move(to: .starting)
        return register()
      default: wait = .milliseconds(50)
      }
    } else {
      // There is no controller. The whole cluster may be stopping, so there is nothing to wait for.
      if state == .shutdown { return finishShutdown() }
      wait = .milliseconds(20)
    }
    if state == .shutdown, controller.loop.now >= shutdownDeadline { return finishShutdown() }
    if !unreportedLogEnds.isEmpty { wait = min(wait, .milliseconds(10)) }
    heartbeatTimer?.start(after: wait)
  }

  // MARK: shutdown

  /// Controlled shutdown. Asks the controller to move this broker's leaderships away. Then, or after `limit`, calls
  /// `done`.
  func shutDown(limit: TimeSpan, _ done: @escaping () -> Void) {
    guard state != .shutdown else { return }
    let wasRegistered = epoch != .none
    move(to: .shutdown)
    shutdownDone = done
    shutdownDeadline = controller.loop.now + limit
    guard wasRegistered else { return finishShutdown() }
    delays.after(limit) { [weak self] in self?.finishShutdown() }
    heartbeatTimer?.start(after: .zero)
  }

  private func finishShutdown() {
    guard let done = shutdownDone else { return }
    shutdownDone = nil
    heartbeatTimer?.stop()
    done()
  }

  /// Forgets the work that waits, because it holds this object.
  func release() {
    delays.release()
    (changed, shutdownDone) = (nil, nil)
  }
}
