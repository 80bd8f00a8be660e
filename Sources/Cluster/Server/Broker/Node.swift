import Machine
import Metadata
import NodeConfiguration
import Peers
import Primitives
import Quorum
import Secrets

/// A node of the cluster: a member of the quorum, with a controller, a broker or both on top (`process.roles`).
///
/// Its states are STARTING (it opens its logs), RECOVERING (it is registered and catches up with the metadata), RUNNING
/// (it is unfenced) and SHUTDOWN (its leaderships move, then it closes its logs and writes the clean-shutdown mark).
/// A node without a broker is RUNNING once the metadata has its registration.
///
/// After its start it belongs to its machine's control loop.
public final class Node: @unchecked Sendable {
  private let configuration: BrokerConfiguration
  private let log: Logger
  private let files: any FileSystem
  private let incarnation: UUID128
  private let changed: @Sendable (BrokerState, BrokerEpoch) -> Void
  private let ended: @Sendable (NodeEnd) -> Void
  let quorum: QuorumNode
  let controller: ControllerRole?
  let broker: BrokerRole?
  private let client: ControllerClient
  private let registrar: ControllerRegistrar?
  private let delays: Delays
  private(set) var isStopping = false
  /// The node starts again once it has stopped.
  private var restarts = false

  /// A shutdown takes no longer than this, because a supervisor may kill the process otherwise.
  private static let shutdownLimit = TimeSpan.seconds(8)

  /// Opens the logs in the node's directory, which must exist and belong to no other node. Must be called before the
  /// machine's loops run.
  ///
  /// `changed` is called with each new state, on the control loop.
  public init(
    _ configuration: BrokerConfiguration, on machine: Machine,
    changed: @escaping @Sendable (BrokerState, BrokerEpoch) -> Void = { _, _ in }
  ) throws {
    (self.configuration, self.changed, ended) = (configuration, changed, machine.ended)
    let log = Logger(level: configuration.logLevel, node: configuration.nodeID.rawValue, machine.log)
    self.log = log
    for warning in configuration.warnings { log.warn("settings", "reason=\"\(warning)\"") }
    var seed = machine.random
    let loop = machine.control
    let directory = try NodeDirectory(configuration, on: machine, random: &seed, log: log)
    (files, incarnation) = (directory.files, .random(using: &seed))
    let security = try ListenerSecurity(
      configuration.controllerListener, configuration, on: loop, directory.files, secrets: machine.secrets, log: log)
    let refusals = PeerRefusals()
    var members = QuorumMembers(
      clusterID: directory.clusterID, nodeID: configuration.nodeID, voters: directory.voters,
      bootstrapServers: configuration.bootstrapServers, isController: configuration.roles.isController,
      listener: security.listener.name, security: security.toPeers(refusals))
    members.statesClusterID = configuration.clusterID != nil
    let quorum = try QuorumNode(
      loop, members: members, settings: configuration.sources, directoryID: directory.id,
      metadataLog: directory.metadataLog, stateFile: directory.stateFile, checkpoint: directory.committed,
      random: seed.stream("quorum"), log: log)
    self.quorum = quorum
    quorum.founderNote = try configuration.founderNotePath.map {
      try FounderNoteFile(path: $0, machine.files, listener: security.listener.name)
    }
    controller =
      members.isController
      ? ControllerRole(configuration, quorum, security, seed: seed.stream("controller").state, isCopy: directory.isCopy)
      : nil
    client = ControllerClient(quorum, local: controller?.host)
    registrar = members.isController ? ControllerRegistrar(configuration, incarnation: incarnation, client) : nil
    delays = Delays(loop)
    do {
      broker =
        configuration.roles.isBroker
        ? try BrokerRole(directory, on: machine, quorum, client, refusals, incarnation: incarnation, random: seed) : nil
    } catch {
      controller?.release()
      throw error
    }
    connectParts()
    if controller == nil, security.hasSecrets { keepRefreshing(security) }
  }

  /// A node that is no controller has no listener that would renew its secrets for the way to the controllers.
  private func keepRefreshing(_ security: ListenerSecurity) {
    delays.after(ListenerSecurity.refreshInterval) { [weak self] in
      security.refresh()
      self?.keepRefreshing(security)
    }
  }

  private func connectParts() {
    let fail: (String) -> Void = { [ended, log] reason in
      log.error("broker state", "to=FAILED reason=\"\(reason)\"")
      ended(.failed(reason))
    }
    quorum.failed = fail
    quorum.applied = { [weak self] in self?.followOrders() }
    client.controllerChanged = { [weak self] in
      self?.registrar?.register()
      self?.broker?.lifecycle.controllerChanged()
    }
    registrar?.refused = { [weak self] in self?.followOrders(isRefused: true) }
    guard let broker else { return }
    broker.lifecycle.refused = { [weak self] in self?.followOrders(isRefused: true) }
    broker.lifecycle.changed = { [quorum, changed] state, epoch in
      changed(state, epoch)
      quorum.hasCaughtUp = state == .running
      broker.data.loop.submit { broker.entered(state, epoch) }
    }
    broker.data.failed = fail
    broker.data.restart = { [weak self] reason in
      guard let self else { return }
      self.quorum.loop.submit { self.stop("restart: \(reason)", restarts: true) }
    }
  }

  /// Requests that wait refer to the parts that they wait for. Nothing of the node may run any more.
  deinit {
    broker?.release()
    controller?.release()
    registrar?.release()
    client.release()
    quorum.release()
    delays.release()
  }

  /// Binds the ports. The node joins the cluster once the machine's loops run.
  public func start() throws(NetworkError) {
    try broker?.bind()
    try controller?.listen()
    quorum.start()
    broker?.lifecycle.start()
  }

  /// Restarts or ends the node if the metadata says so.
  ///
  /// - Parameter isRefused: the active controller has just refused to register this node.
  private func followOrders(isRefused: Bool = false) {
    let id = configuration.nodeID
    guard !isStopping else { return }
    if broker == nil, !quorum.hasCaughtUp, quorum.image.controllers[id]?.incarnation == incarnation {
      quorum.hasCaughtUp = true
      changed(.running, .none)
    }
    let hasLeft = quorum.hasCaughtUp && quorum.image.isDrained(id) && quorum.isObserverForCertain
    // A node whose id was readmitted passes the old removal while it catches up.
    let isCurrent = quorum.hasCaughtUp || isRefused || flaw("a node obeys an old removal")
    if hasLeft || (isCurrent && quorum.image.standings[id] == .removed) {
      // If the mark cannot be written, the next start finds the same in the metadata.
      try? files.replace(NodeDirectory.removalMark(in: configuration.logDirectory), with: [], durable: true)
      // Clients should learn from this broker where its work has gone. librdkafka can hang if a coordinator just vanishes.
      let hasClients = broker != nil && quorum.image.broker(id)?.fenced == false
      delays.after(hasClients ? .seconds(5) : .zero) { self.stop("it is removed from the cluster") }
    } else if quorum.image.restarting == incarnation, !quorum.image.isRestartExternal {
      delays.after(.zero) { self.stop("restart: asked for by an operator", restarts: true) }
    }
  }

  /// Starts a controlled shutdown. Reports the end to the machine. Must be called on the control loop.
  public func stop(_ reason: String) { stop(reason, restarts: false) }

  private func stop(_ reason: String, restarts: Bool) {
    // A node that is told to stop must not start again, even if it was about to.
    if !isStopping || !restarts { self.restarts = restarts }
    guard !isStopping else { return }
    isStopping = true
    log.info("stopping", "reason=\"\(reason)\"")
    guard let broker else {
      changed(.shutdown, .none)
      return leaveQuorum()
    }
    let limit = configuration.flag(.controlledShutdownEnable) ? Self.shutdownLimit : .milliseconds(1)
    broker.lifecycle.shutDown(limit: limit) {
      let epoch = broker.lifecycle.epoch
      broker.data.loop.submit {
        broker.close(epoch: epoch) { self.quorum.loop.submit { self.leaveQuorum() } }
      }
    }
  }

  private func leaveQuorum() {
    // This tells the successor at once, so that no timeout is needed.
    quorum.step(.resign)
    delays.after(.milliseconds(20)) {
      self.controller?.close()
      self.client.close()
      self.quorum.close()
      self.log.info("stopped")
      self.ended(self.restarts ? .restarts : .stopped)
    }
  }

  // MARK: figures

  /// Why no other node should be stopped because of this one. Nil if this one does its part: it runs, votes if it is
  /// a voter, and is in the ISR of all its partitions. Must be called on the control loop.
  package var backlog: String? {
    let id = configuration.nodeID
    guard isRunning else { return "it is not running" }
    if flaw("a node is in sync as soon as it runs") { return nil }
    // Metadata that is cut off from the controller is old, and says that all is well.
    if quorum.isWithoutLeader { return "it has no contact with an active controller" }
    if quorum.isVoter(id), quorum.raft.isIncomplete { return "it cannot vote until its metadata is complete" }
    guard broker != nil else { return nil }
    guard quorum.image.isActive(id), quorum.image.incarnation(of: id) == incarnation else { return "it is fenced" }
    let behind = quorum.image.countReplicasBehind(on: id)
    return behind == 0 ? nil : "\(behind) of its replicas \(behind == 1 ? "is" : "are") not in sync"
  }

  /// Calls `answer` with `backlog`, on the control loop. From any thread.
  package func askBacklog(_ answer: @escaping @Sendable (String?) -> Void) {
    quorum.loop.submit { answer(self.backlog) }
  }

  /// Asks the control loop for its figures. Without `figures`, the answer only shows that the loop is running. Calls
  /// `answer` on that loop. From any thread.
  package func askControl(figures: Bool, _ answer: @escaping @Sendable (ControlSnapshot?) -> Void) {
    quorum.loop.submit { answer(figures ? self.controlSnapshot() : nil) }
  }

  /// Does the same with the data loop. A node without a broker has no figures.
  package func askData(figures: Bool, _ answer: @escaping @Sendable (DataSnapshot?) -> Void) {
    guard let broker else { return answer(nil) }
    broker.data.loop.submit { answer(figures ? broker.snapshot() : nil) }
  }
}
