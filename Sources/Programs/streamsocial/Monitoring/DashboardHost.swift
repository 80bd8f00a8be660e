import ClusterHost
import CommandLineTool
import Dashboard
import HTTPServer
import Monitor
import RecordInspection

/// A monitor and its dashboard in this process, for the commands `dashboard`, `up` and `demo`.
final class DashboardHost: Sendable {
  let monitor: MonitorService
  private let server: DashboardServer?

  /// Nil if there is no page, because it was not wanted or its port is taken. Webhooks work without it.
  var url: String? { server?.url }

  private init(_ monitor: MonitorService, _ server: DashboardServer?) {
    self.monitor = monitor
    self.server = server
  }

  /// If `options` is nil, the monitor has no page.
  static func start(_ monitoring: MonitorOptions, _ options: DashboardOptions?) throws -> DashboardHost {
    guard let monitor = MonitorService(monitoring) else {
      throw UsageError("--bootstrap-servers must have the form host:port,host:port,…")
    }
    var server: DashboardServer?
    if var options {
      options.version = StreamSocial.version
      server = try listening(options, source: monitor)
    }
    monitor.start()
    return DashboardHost(monitor, server)
  }

  /// Adds to the server's errors which command line option helps.
  private static func listening(_ options: DashboardOptions, source: MonitorService) throws -> DashboardServer {
    do throws(HTTPServerError) {
      return try DashboardServer(options, source: source)
    } catch {
      switch error {
      case .portTaken(let address, let port): throw PortTaken(address: address, port: port)
      default: throw error
      }
    }
  }

  /// Without credentials.
  static func registryURL(_ arguments: Arguments) -> String? {
    arguments.has(RegistryOptions.url) ? RegistryAccess(url: arguments[RegistryOptions.url])?.url : nil
  }

  func stop() {
    server?.stop()
    monitor.stop()
  }

  // MARK: - Beside a local cluster

  static let port = Option.integer(
    "dashboard-port", in: 0...65535, default: Int(DashboardOptions.defaultPort),
    help: "The dashboard's port; 0: no dashboard")
  static let allowActions = Option.flag(
    "allow-actions",
    help: "Let users of the dashboard change topics, offsets and alerts, write events, and kill and start brokers")

  static let local: [OptionSpec] =
    ([port.spec, allowActions.spec] + Alerting.options).under("Options for the dashboard and its alerts")
    + RegistryOptions.options

  /// Starts the dashboard and its monitor for a cluster that this process supervises. If the port is taken, the cluster
  /// runs without a dashboard; this is an error only if the user chose the port. Nil if there is neither a page nor a
  /// webhook.
  static func start(
    beside cluster: LocalCluster, _ arguments: Arguments, say: @escaping @Sendable (String) -> Void,
    control: @escaping @Sendable (String) async -> String
  ) throws -> DashboardHost? {
    var monitoring = MonitorOptions(bootstrapServers: cluster.bootstrapServers)
    monitoring.commands = Operate.commands(cluster.options.dataDirectory, isSecure: cluster.options.isSecure)
    monitoring.commands.schemaRegistry = registryURL(arguments)
    try Alerting.apply(arguments, to: &monitoring)
    monitoring.webhookTrouble = say
    Alerting.keep(in: "\(cluster.directory.path)/alerts.json", &monitoring)
    monitoring.processes = { cluster.brokerStates().map { .init($0) } }
    monitoring.ownsPorts = { ClusterDirectory(cluster.directory.path).ownsPorts }
    monitoring.controllerMetricsURLs = { Watching.controllerMetricsURLs(in: cluster.directory.path) }
    PlatformWatch.watch(cluster.options.dataDirectory, in: &monitoring)
    if arguments[port] > 0 {
      do {
        let host = try start(monitoring, serving(cluster, arguments, control: control))
        let monitor = host.monitor
        cluster.onCommand { [weak monitor] command, broker in
          let isFault = command == .kill || command == .pause
          monitor?.mark(isFault ? .fault : .faultEnd, broker: broker, text: "\(command.rawValue) broker \(broker)")
        }
        ClusterDirectory(cluster.options.dataDirectory).dashboardURL = host.url
        return host
      } catch let error as PortTaken {
        guard !arguments.has(port) else { throw error }
        say("no dashboard: \(error)")
      }
    }
    return monitoring.webhooks.isEmpty ? nil : try start(monitoring, nil)
  }

  private static func serving(
    _ cluster: LocalCluster, _ arguments: Arguments, control: @escaping @Sendable (String) async -> String
  ) throws -> DashboardOptions {
    var options = DashboardOptions(bootstrapServers: cluster.bootstrapServers)
    options.port = UInt16(clamping: arguments[port])
    options.engine = cluster.options.engine.rawValue
    options.schemaRegistry = try RegistryOptions.registry(arguments)
    options.allowsActions = arguments[allowActions]
    if DashboardToken.isNeeded(beside: cluster.options) {
      options.token = try DashboardToken.generated(in: cluster.options.dataDirectory)
    }
    options.controlBroker = { action, broker in
      let answer = await control("\(action.rawValue) \(broker)")
      if let reason = ControlAnswer.refusal(in: answer) { throw ActionRefused(reason: reason) }
    }
    return options
  }

  /// Checks the options, and the port if the user chose it, before the command does work that takes time.
  static func check(_ arguments: Arguments) throws {
    try Alerting.check(arguments)
    _ = try RegistryOptions.registry(arguments)
    let port = arguments[port]
    guard arguments.has(Self.port), port > 0, Ports.isTaken(port) else { return }
    throw PortTaken(address: "127.0.0.1", port: UInt16(clamping: port))
  }

  struct PortTaken: Error, CustomStringConvertible {
    var address: String
    var port: UInt16
    var description: String {
      "port \(port) on \(address) is taken by \(PortOwner.text(Int(port))): free it, or choose another with "
        + "--dashboard-port N"
    }
  }

  struct ActionRefused: Error, CustomStringConvertible {
    var reason: String
    var description: String { reason }
  }

  /// Stops it, and removes its URL from the data directory.
  func stop(beside cluster: LocalCluster) {
    stop()
    ClusterDirectory(cluster.options.dataDirectory).dashboardURL = nil
  }
}
