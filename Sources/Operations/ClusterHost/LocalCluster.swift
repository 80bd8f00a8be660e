import KafkaClient
import PosixFiles
import Synchronization

/// Brokers as processes on this machine, ours or Apache Kafka's.
///
/// The directory belongs to one cluster of one engine. `cluster.id` and `cluster.json` describe it, `lock` has the
/// process that runs it, and `broker-N/` has each broker's configuration, data and log.
public final class LocalCluster: LocalService {
  /// With the nodes that it has now.
  public var options: ClusterOptions { layout.withLock { $0 } }
  public var brokerIDs: [Int32] { options.brokerIDs }
  public var directory: SupervisorDirectory { SupervisorDirectory(options.dataDirectory) }
  public var directoryError: ClusterError? { state.withLock { $0.care }.directoryError }
  public var bootstrapServers: String { options.servers }

  let launcher: any BrokerLauncher
  /// The broker properties that the caller has added to the saved ones.
  private let extraProperties: [BrokerProperty]
  let state = Mutex(State())
  let layout: Mutex<ClusterOptions>

  struct State {
    var lock: LockedDirectory?
    /// Created when the cluster starts.
    var brokers: [Int32: ManagedProcess] = [:]
    var clusterID = ""
    var security: ClusterSecurity?
    var care = ProcessCare()
    var onExit: (@Sendable (Int32, ChildProcess.Exit) -> Void)?
    var onCommand: (@Sendable (ProcessCommand, Int32) -> Void)?
  }

  init(_ options: ClusterOptions, launcher: some BrokerLauncher) throws(ClusterError) {
    guard (1...LocalNode.most).contains(options.brokerCount) else {
      throw ClusterError(.notPossible, "between 1 and \(LocalNode.most) brokers can run on one machine")
    }
    let lastPort = options.metricsPort(of: options.nodes.map(\.id).max() ?? 1)
    guard options.portBase >= 1, lastPort <= 65535 else {
      let highest = 65535 - lastPort + options.portBase
      throw ClusterError(
        .notPossible,
        "--port must be from 1 to \(highest), because metrics use ports 312 higher; got \(options.portBase)")
    }
    if let obstacle = launcher.obstacle(options) { throw obstacle }
    var absolute = options
    try LocalFiles.makeDirectory(options.dataDirectory)
    absolute.dataDirectory = try LocalFiles.absolute(options.dataDirectory)
    // A node may have ended for good while its supervisor was dying.
    absolute.presentNodes = absolute.nodes.filter { !LocalFiles.exists("\(options.directory(of: $0.id))/data/removed") }
    if absolute.savedOptions == nil { absolute.savedOptions = try OptionsFile(of: absolute).read() }
    var effective = absolute.savedOptions ?? SavedOptions()
    effective.set(options.brokerProperties.map { .init($0) })
    absolute.brokerProperties = effective.brokerProperties
    extraProperties = options.brokerProperties
    layout = Mutex(absolute)
    self.launcher = launcher
  }

  /// Sets a handler that is called on another thread whenever a broker's process has ended.
  public func onBrokerExit(_ handler: @escaping @Sendable (Int32, ChildProcess.Exit) -> Void) {
    state.withLock { $0.onExit = handler }
  }

  /// Reports processes that end to `say`, and restarts them if `policy` says so. Call it before `start`.
  public func supervise(_ policy: Supervisor.RestartPolicy, say: @escaping @Sendable (String) -> Void) {
    state.withLock { $0.care = ProcessCare(restarts: policy == .always, say: say) }
  }

  /// Starts all brokers. Returns when each accepts connections and knows all others.
  public func start() async throws(ClusterError) {
    let lock = try self.directory.lock()
    let directory = ClusterDirectory(options.dataDirectory)
    try directory.checkOwner(options)
    try checkPorts()
    let handle = try DirectoryHandle(options.dataDirectory)
    state.withLock { $0.care.directories = [handle] }
    let firstStart = FirstStart(of: options)
    try firstStart.begin()
    try firstStart.requireData()
    let saved = options.savedOptions ?? SavedOptions()
    let previous = (try? OptionsFile(of: options).read()) ?? saved
    // Saved first, so that no record is acknowledged under settings that a crash would lose.
    try save(saved)
    state.withLock { $0.lock = lock }
    do throws(ClusterError) {
      try await launchNodes()
      try firstStart.finish()
    } catch {
      if saved != previous { await rollBack(to: previous) }
      await stop()
      throw error
    }
  }

  private func save(_ saved: SavedOptions) throws(ClusterError) { try OptionsFile(of: options).write(saved) }

  /// Keeps an invalid option from breaking the next start, and the commands that read `server.properties`.
  private func rollBack(to previous: SavedOptions) async {
    let nodes = options.nodes.compactMap { managed($0.id) }
    await ManagedProcess.end(nodes)
    guard directoryError == nil, (try? save(previous)) != nil else { return }
    layout.withLock { $0.brokerProperties = previous.brokerProperties }
    if FirstStart(of: options).hasData { for node in nodes { try? await node.program.prepare() } }
  }

  private func launchNodes() async throws(ClusterError) {
    let options = options
    let care = state.withLock { $0.care }
    let security = isSecure ? try ClusterSecurity.prepare(options, say: care.say) : nil
    let directory = ClusterDirectory(options.dataDirectory)
    let clusterID = try directory.claim(for: options, servesMetrics: launcher.servesMetrics(options))
    state.withLock { ($0.clusterID, $0.security) = (clusterID, security) }
    // Each broker is responsible for its own log directory.
    for node in options.nodes { try LocalFiles.sync(directory: options.directory(of: node.id)) }
    try LocalFiles.sync(directory: options.dataDirectory)
    try LocalFiles.syncAncestors(of: options.dataDirectory)
    for broker in options.nodes.map({ manage($0.id) }) { try await broker.launch() }
    try await waitUntilWhole()
  }

  /// Writes the nodes' `server.properties` without starting them, and returns these files. If the nodes have no
  /// data, as before a restore, the broker properties are saved for later starts.
  package func writeSettings() async throws(ClusterError) -> [String] {
    let lock = try self.directory.lock()
    defer { withExtendedLifetime(lock) {} }
    let directory = ClusterDirectory(options.dataDirectory)
    try directory.checkOwner(options)
    let firstStart = FirstStart(of: options)
    try firstStart.begin()
    var saved = options.savedOptions ?? SavedOptions()
    if !firstStart.hasData { saved.set(extraProperties.map { .init($0.withAbsolutePath) }) }
    try save(saved)
    let security = isSecure ? try ClusterSecurity.prepare(options, say: { _ in }) : nil
    let clusterID = try directory.claim(for: options, servesMetrics: launcher.servesMetrics(options))
    for node in options.nodes {
      try await BrokerProgram(
        id: node.id, clusterID: clusterID, currentOptions: { self.options }, launcher: launcher, security: security
      ) { false }.writeSettings()
    }
    return options.nodes.map { "\(options.directory(of: $0.id))/server.properties" }
  }

  /// Creates the process of a node, without starting it.
  func manage(_ id: Int32) -> ManagedProcess {
    let (care, clusterID, security) = state.withLock { ($0.care, $0.clusterID, $0.security) }
    let program = BrokerProgram(
      id: id, clusterID: clusterID, currentOptions: { [weak self, options] in self?.options ?? options },
      launcher: launcher, security: security
    ) { [weak self] in self?.isUp(id) ?? false }
    let process = ManagedProcess(program, care: care) { [weak self] exit in
      self?.state.withLock { $0.onExit }?(id, exit)
      if program.isFinished { self?.forget(id) }
    }
    state.withLock { $0.brokers[id] = process }
    return process
  }

  private var isSecure: Bool { options.isSecure || ClusterSecurity.isUsed(in: options.dataDirectory) }

  /// Throws if another program has one of the ports.
  public func checkPorts() throws(ClusterError) { try checkPorts(of: options.nodes.map(\.id)) }

  func checkPorts(of nodes: [Int32]) throws(ClusterError) {
    let isSecure = isSecure
    let servesMetrics = launcher.servesMetrics(options)
    for broker in nodes {
      let others =
        (servesMetrics ? [options.metricsPort(of: broker)] : [])
        + (isSecure ? [options.replicationPort(of: broker)] : [])
      for port in [options.clientPort(of: broker), options.controllerPort(of: broker)] + others
      where Ports.isTaken(port) {
        throw ClusterError(
          .environment,
          "port \(port) is taken by \(PortOwner.text(port)). Free it, or shift all ports with --port N (now "
            + "\(options.portBase))"
        )
      }
    }
  }

  public func processID(of broker: Int32) -> Int32? { managed(broker)?.processID }

  func managed(_ broker: Int32) -> ManagedProcess? { state.withLock { $0.brokers[broker] } }

  public func kill(_ broker: Int32) throws(ClusterError) { try process(broker).kill() }
  public func pause(_ broker: Int32) throws(ClusterError) { try process(broker).pause() }
  public func resume(_ broker: Int32) throws(ClusterError) { try process(broker).resume() }

  /// Starts a stopped broker with its old data. Returns when its process accepts connections, which may be before its
  /// replicas have caught up. While no majority runs, it is enough if the controller's port accepts connections.
  public func startBroker(_ broker: Int32) async throws(ClusterError) { try await process(broker).start() }

  /// Whether it is paused, by `pause` or by a signal from elsewhere.
  public func isPaused(_ broker: Int32) -> Bool { managed(broker)?.activity == .paused }

  /// The state of every broker's process: `running`, `starting`, `paused` or `stopped`.
  public func brokerStates() -> [LocalBroker] {
    let description = try? ClusterDirectory(options.dataDirectory).description()
    return brokerIDs.map { id in
      let process = managed(id)
      let activity = process?.activity ?? .stopped
      return LocalBroker(
        id: id, processID: process?.processID, state: activity.rawValue, port: options.clientPort(of: id),
        metricsURL: description?.metricsURL(of: id),
        endedInOrder: activity == .stopped ? process?.exit.map(launcher.isOrderly) : nil)
    }
  }

  func process(_ broker: Int32) throws(ClusterError) -> ManagedProcess {
    guard options.nodes.contains(where: { $0.id == broker }) else {
      let known = options.nodes.map { "\($0.id)" }.joined(separator: ", ")
      throw ClusterError(.notPossible, "there is no broker \(broker); this cluster has \(known)")
    }
    guard let process = managed(broker) else {
      throw ClusterError(.notPossible, "broker \(broker) does not run; start it first")
    }
    return process
  }

  /// Apache Kafka's brokers open their clients' port only when a majority of the controllers runs. So the first broker
  /// that restarts waits for the next one. If the user starts them one by one, we must not wait for the first.
  private func isUp(_ broker: Int32) -> Bool {
    if Ports.accepts(options.clientPort(of: broker)) { return true }
    let controllers = options.controllerIDs
    let alive = controllers.count { managed($0)?.activity == .running }
    return (alive <= controllers.count / 2 || !brokerIDs.contains(broker)) && Ports.accepts(options.controllerPort(of: broker))
  }

  public func stop() async {
    await ManagedProcess.end(options.nodes.compactMap { managed($0.id) })
    state.withLock { $0.lock = nil }
  }
}

/// Kills a process when we end, even if that process does not watch us. A shell waits until our end of a pipe closes.
package enum ParentDeath {
  package static func watch(_ process: ChildProcess) throws(ClusterError) -> ChildProcess {
    try ChildProcess(
      ChildProcess.Command(
        "/bin/sh", ["-c", "read -r line; kill -KILL \(process.processID)"], outputFile: "/dev/null",
        hasInputPipe: true))
  }
}
