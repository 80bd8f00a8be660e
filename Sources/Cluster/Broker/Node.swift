import BrokerCore
import CommitLog
import Machine
import Primitives

/// A node of the cluster: broker and controller together.
///
/// Its states are STARTING (it opens its logs), RECOVERING (it is registered and catches up with the metadata), RUNNING
/// (it is unfenced) and SHUTDOWN (its leaderships move, then it closes its logs and writes the clean-shutdown mark).
///
/// After its start it belongs to its machine's control loop.
public final class Node: @unchecked Sendable {
  private let configuration: BrokerConfiguration
  private let log: Logger
  private let ended: @Sendable (NodeEnd) -> Void
  let control: ControlPlane
  let data: DataPlane
  let storage: LogStore
  private var isStopping = false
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
    self.configuration = configuration
    ended = machine.ended
    let log = Logger(level: configuration.logLevel, node: configuration.nodeID.rawValue, machine.log)
    self.log = log
    for warning in configuration.warnings { log.warn("settings", "reason=\"\(warning)\"") }
    var seed = machine.random
    let (loop, path) = (machine.control, configuration.logDirectory)
    let reserve = DiskReserve(machine.files, in: path)
    if let missing = reserve.missingToStart {
      throw ConfigurationError(
        "the disk of \(path) is full; free at least \(missing) bytes on it, then start the broker again")
    }
    let files = reserve.files(forLogs: false)
    let directory = LogDirectory(path: path, fileSystem: files)
    for obstacle in directory.setAsideObstacles() {
      log.warn("renamed, because a file needs this name", "path=\"\(obstacle)\"")
    }
    let clusterID = try configuration.clusterID(in: directory, files, random: seed, log)
    let metadataPath = "\(path)/\(QuorumWire.topic)-0"
    let stateFile = QuorumStateFile(
      path: "\(metadataPath)/quorum-state", files: files, voters: configuration.voters.map(\.id),
      clusterID: clusterID)
    // Before `open`, which writes this cluster's name into a directory that has none.
    try stateFile.checkCluster()
    let owner = try? directory.properties()
    let isOwn = owner?.clusterID == clusterID && owner?.nodeID == configuration.nodeID
    let identity = try directory.open(
      clusterID: clusterID, nodeID: configuration.nodeID, newDirectoryID: .random(using: &seed))
    try stateFile.checkVoters()
    let isCopy = stateFile.isCopy
    if isCopy || (!isOwn && stateFile.exists) {
      log.warn(
        isCopy ? "metadata was copied or restored, and may be old" : "metadata may be another node's",
        "next=\"it is compared with the other voters'\"")
      // Somebody may have copied the files while the broker wrote them.
      try directory.forgetBoot()
      try stateFile.markIncomplete()
    } else {
      try stateFile.renew()
    }
    let cleanEpoch = try directory.takeCleanShutdown()
    log.info("starting", "cluster=\(clusterID) directory=\"\(path)\" clean_shutdown=\(cleanEpoch != nil)")

    let metadataName = TopicPartition(QuorumWire.topic, PartitionID(0))
    if let obstacle = directory.clearPlace(of: metadataName) {
      log.warn("renamed, because a folder belongs in this place", "path=\"\(obstacle)\"")
    }
    if !files.exists(metadataPath) { try directory.createFolder(of: metadataName, topicID: .metadataTopic) }
    let newestEpoch = try stateFile.newestEpoch()
    let metadataLog = try MetadataLog(
      directory: metadataPath, files: files, wasCleanShutdown: cleanEpoch != nil, wallClock: { loop.wallClock },
      newestEpoch: newestEpoch, beforeLoss: { () throws(FileError) in try stateFile.markIncomplete() })
    if let damage = metadataLog.damage {
      log.warn("metadata log was damaged, and is copied again from the quorum's leader", "reason=\"\(damage)\"")
    }
    if let newestEpoch, metadataLog.lastEpoch > newestEpoch {
      log.warn(
        "quorum-state is older than the metadata log, so votes may be missing",
        "epoch=\(newestEpoch) next=\"the metadata is compared with the other voters'\"")
      try stateFile.markIncomplete()
    }
    let controllers = try ListenerSecurity(
      configuration.controllerListener, configuration, on: loop, files, secrets: machine.secrets, log: log)
    let quorum = try QuorumNode(
      loop, configuration: configuration, security: controllers, clusterID: clusterID,
      directoryID: identity.directoryID,
      metadataLog: metadataLog, stateFile: stateFile, random: seed.stream("quorum"), log: log)
    control = ControlPlane(
      loop, configuration: configuration, security: controllers, clusterID: clusterID, quorum: quorum,
      seed: seed.stream("controller").state, log: log)
    // Logs may use a quarter of the files and sockets that the process may have open.
    storage = LogStore(
      directory: directory, files: reserve.files(forLogs: true),
      openFiles: OpenFiles(limit: min(loop.descriptorLimit / 4, 1 << 16)), reserve: reserve,
      configuration: configuration, wasCleanShutdown: cleanEpoch != nil, boot: machine.boot,
      random: seed.stream("storage"), log: log)
    try storage.load(wallClock: loop.wallClock)
    let clients = try configuration.clientListeners.map {
      try ListenerSecurity($0, configuration, on: machine.data, files, secrets: machine.secrets, log: log)
    }
    data = DataPlane(
      machine.data, configuration: configuration, securities: clients, clusterID: clusterID, control: control,
      storage: storage,
      random: seed.stream("data"), log: log)
    data.groups = GroupHost(data, random: seed.stream("groups"))
    control.subscriber = data
    data.cluster.incarnation = .random(using: &seed)
    let lifecycle = BrokerLifecycle(
      control, incarnation: data.cluster.incarnation, directoryID: identity.directoryID,
      previousEpoch: storage.isWhole ? cleanEpoch ?? .none : .none)
    control.lifecycle = lifecycle
    lifecycle.changed = { [data] state, epoch in
      changed(state, epoch)
      data.loop.submit { data.entered(state, epoch) }
    }
    let fail: (String) -> Void = { [ended] reason in
      log.error("broker state", "to=FAILED reason=\"\(reason)\"")
      ended(.failed(reason))
    }
    control.failed = fail
    data.failed = fail
    data.restart = { [weak self] reason in
      guard let self else { return }
      loop.submit { self.stop("restart: \(reason)", restarts: true) }
    }
  }

  /// The planes and their parts refer to each other. Nothing of the node may run any more.
  deinit {
    data.release()
    control.release()
  }

  /// Binds the ports. The node joins the cluster once the machine's loops run.
  public func start() throws(NetworkError) {
    try data.bind()
    try control.start()
  }

  /// Starts a controlled shutdown. Reports the end to the machine. Must be called on the control loop.
  public func stop(_ reason: String) { stop(reason, restarts: false) }

  private func stop(_ reason: String, restarts: Bool) {
    // A node that is told to stop must not start again, even if it was about to.
    if !isStopping || !restarts { self.restarts = restarts }
    guard !isStopping else { return }
    isStopping = true
    log.info("stopping", "reason=\"\(reason)\"")
    let limit = configuration.flag(.controlledShutdownEnable) ? Self.shutdownLimit : .milliseconds(1)
    control.lifecycle?.shutDown(limit: limit) {
      let epoch = self.control.lifecycle?.epoch ?? .none
      self.data.loop.submit {
        self.data.close()
        self.storage.close(brokerEpoch: epoch) {
          self.control.loop.submit { self.leaveQuorum() }
        }
      }
    }
  }

  private func leaveQuorum() {
    // This tells the successor at once, so that no timeout is needed.
    control.quorum.step(.resign)
    control.after(.milliseconds(20)) {
      self.control.close()
      self.log.info("stopped")
      self.ended(self.restarts ? .restarts : .stopped)
    }
  }

  // MARK: figures

  /// Asks the control loop for its figures. Without `figures`, the answer only shows that the loop is running. Calls
  /// `answer` on that loop. From any thread.
  package func askControl(figures: Bool, _ answer: @escaping @Sendable (ControlSnapshot?) -> Void) {
    control.loop.submit { [control] in answer(figures ? control.snapshot() : nil) }
  }

  /// Does the same with the data loop.
  package func askData(figures: Bool, _ answer: @escaping @Sendable (DataSnapshot?) -> Void) {
    data.loop.submit { [data] in answer(figures ? data.snapshot() : nil) }
  }
}
