import CommandLineTool
import JSON
import KafkaClient
import PosixFiles
import Synchronization

/// The options for starting the platform.
public struct PlatformOptions: Sendable, Equatable {
  public var bootstrapServers: String
  /// The cluster's directory. The platform uses its subfolder `platform`.
  public var dataDirectory: String
  /// Nil for consumers without a gateway.
  public var gatewayPort: Int?
  /// The address that the gateway listens on.
  public var gatewayAddress = "127.0.0.1"
  /// More arguments for the gateway: `GatewayAccess.words`.
  public var gatewayWords: [String] = []
  /// The gateway's `--token-key`. Nil for the key in the platform's directory.
  public var tokenKeyFile: String?
  /// The consumers' options.
  public var consumerWords: [String] = []
  /// The eraser's options. Nil for a platform without one.
  public var eraserWords: [String]?
  /// The consumer groups.
  public var groups: [String]
  /// Set by `up`: the URL of its dashboard, or empty if it has none. The gateway gets it in `dashboardVariable`.
  public var localDashboard: String?
  public static let dashboardVariable = "STREAMSOCIAL_LOCAL_DASHBOARD"

  public init(bootstrapServers: String, dataDirectory: String, gatewayPort: Int?, groups: [String]) {
    self.bootstrapServers = bootstrapServers
    self.dataDirectory = dataDirectory
    self.gatewayPort = gatewayPort
    self.groups = groups
  }

  public var directory: SupervisorDirectory { .ofPlatform(in: dataDirectory) }
  /// The gateway's URL for clients on this machine. Nil without a gateway.
  public var url: String? {
    let address = ["0.0.0.0": "127.0.0.1", "::": "::1"][gatewayAddress] ?? gatewayAddress
    return gatewayPort.map { "http://\(address.contains(":") ? "[\(address)]" : address):\($0)" }
  }
}

/// The platform as processes on this machine, for any Kafka cluster: a gateway if wanted, and a consumer for each
/// group.
public final class LocalPlatform: LocalService {
  public static let gateway = "gateway"
  public static let eraser = "eraser"

  public let options: PlatformOptions
  public var directory: SupervisorDirectory { options.directory }
  public var directoryError: ClusterError? { state.withLock { $0.care }.directoryError }
  public var url: String? { options.url }

  private let gatewayIsReady: @Sendable (_ url: String) async -> Bool
  private let state = Mutex(State())

  private struct State {
    var lock: LockedDirectory?
    /// The gateway first, if there is one.
    var processes: [ManagedProcess] = []
    var care = ProcessCare()
    var beforeLaunch: @Sendable () async throws -> Void = {}
    var isStopping = false
    /// Nil until the brokers have changed.
    var servers: String?
    var following: Task<Void, Never>?
  }

  private var servers: String { state.withLock { $0.servers } ?? options.bootstrapServers }

  /// `gatewayIsReady` asks the gateway at this URL whether it accepts events. Not needed without a gateway.
  public init(
    _ options: PlatformOptions, gatewayIsReady: @escaping @Sendable (_ url: String) async -> Bool = { _ in false }
  ) throws(ClusterError) {
    var absolute = options
    try LocalFiles.makeDirectory(options.directory.path)
    absolute.dataDirectory = try LocalFiles.absolute(options.dataDirectory)
    self.options = absolute
    self.gatewayIsReady = gatewayIsReady
  }

  /// Reports processes that end to `say`, and restarts them if `policy` says so. Call it before `start`.
  public func supervise(_ policy: Supervisor.RestartPolicy, say: @escaping @Sendable (String) -> Void) {
    state.withLock { $0.care = ProcessCare(restarts: policy == .always, say: say) }
  }

  /// `start` calls `body` once it has the directory's lock, so a refused start does not affect a running platform.
  package func beforeLaunch(_ body: @escaping @Sendable () async throws -> Void) {
    state.withLock { $0.beforeLaunch = body }
  }

  public func start() async throws(ClusterError) {
    let lock = try directory.lock()
    let handles = [
      try DirectoryHandle(options.dataDirectory),
      try DirectoryHandle(directory.path, advice: "Move it back before you start them again: it holds the token key"),
    ]
    state.withLock { $0.care.directories = handles }
    try LocalFiles.sync(directory: directory.path, depth: 3)
    if let obstacle = Self.obstacle(gatewayPort: options.gatewayPort) { throw obstacle }
    do { try await state.withLock { $0.beforeLaunch }() } catch { throw ClusterError(.environment, "\(error)") }
    let servers = { @Sendable [weak self, options] in self?.servers ?? options.bootstrapServers }
    let gateway = options.gatewayPort.map { [gatewayIsReady, url] port in
      PlatformProgram(
        name: Self.gateway, arguments: ["gateway", "--port", "\(port)"] + options.gatewayWords, options: options,
        servers: servers, isReady: { await gatewayIsReady(url ?? "") })
    }
    let consumers = options.groups.map {
      PlatformProgram(name: $0, arguments: ["consumer", $0] + options.consumerWords, options: options, servers: servers)
    }
    let eraser = options.eraserWords.map {
      PlatformProgram(name: Self.eraser, arguments: [Self.eraser] + $0, options: options, servers: servers)
    }
    let care = state.withLock { $0.care }
    let processes = ([gateway] + consumers + [eraser]).compactMap(\.self).map { ManagedProcess($0, care: care) }
    state.withLock {
      $0.lock = lock
      $0.processes = processes
    }
    do throws(ClusterError) {
      for process in processes { try await process.launch() }
    } catch {
      await stop()
      throw error
    }
    if localServers == options.bootstrapServers { state.withLock { $0.following = Task { await follow(processes) } } }
  }

  /// The brokers that run in the same directory.
  private var localServers: String? { try? ClusterDirectory(options.dataDirectory).description()?.bootstrapServers }

  /// A process makes new connections only to the brokers that it was given. When all of these are removed, it restarts.
  private func follow(_ processes: [ManagedProcess]) async {
    var knownToAll = Set(options.bootstrapServers.split(separator: ","))
    while (try? await Task.sleep(for: .seconds(1))) != nil {
      guard let present = localServers, !present.isEmpty else { continue }
      state.withLock { $0.servers = present }
      knownToAll.formIntersection(present.split(separator: ","))
      guard knownToAll.isEmpty else { continue }
      knownToAll = Set(present.split(separator: ","))
      for process in processes where !Task.isCancelled { await process.restart() }
    }
  }

  /// An error that says why the platform cannot start on this machine. Nil if it can.
  public static func obstacle(gatewayPort: Int?) -> ClusterError? {
    if let missing = Executables.obstacle(PlatformProgram.executable) { return missing }
    guard let gatewayPort, Ports.isTaken(gatewayPort) else { return nil }
    return ClusterError(
      .environment,
      "port \(gatewayPort) is taken by \(PortOwner.text(gatewayPort)): free it, or choose another with "
        + "--gateway-port N")
  }

  /// Returns when the gateway accepts events. Without a gateway, returns at once.
  public func waitUntilReady() async throws(ClusterError) {
    try await state.withLock { $0.processes }.first?.waitUntilUp()
  }

  /// Stops the gateway first, so that users get no results that consumers no longer update.
  public func stop() async {
    let following = state.withLock { state in
      state.isStopping = true
      return state.following
    }
    following?.cancel()
    await following?.value
    let processes = state.withLock { $0.processes }
    await ManagedProcess.end(Array(processes.prefix(1)))
    await ManagedProcess.end(Array(processes.dropFirst()))
    state.withLock { $0.lock = nil }
  }

  public var status: PlatformStatus {
    var status = PlatformStatus(url: url, state.withLock { $0.processes }.map { .init($0) })
    status.bootstrapServers = servers
    status.tokenKeyFile = options.tokenKeyFile
    status.isStopping = state.withLock { $0.isStopping }
    return status
  }

  /// Executes `kill NAME`, `pause NAME`, `resume NAME`, `start NAME`, or `processes`, whose answer is a JSON object.
  public func carryOut(_ line: String) async -> String {
    let processes = state.withLock { $0.processes }
    if line == "processes" { return status.json.text() }
    let words = line.split(separator: " ")
    guard words.count == 2, let command = ProcessCommand(rawValue: String(words[0])) else {
      return "error: unknown request: \(line)"
    }
    guard let process = processes.first(where: { $0.program.name == words[1] }) else {
      return "error: there is no \(words[1]); the platform has \(processes.map(\.program.name).joined(separator: ", "))"
    }
    do throws(ClusterError) { try await process.carryOut(command) } catch { return "error: \(error)" }
    return "ok"
  }
}
