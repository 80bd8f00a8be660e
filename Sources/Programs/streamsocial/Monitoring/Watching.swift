import ClusterHost
import CommandLineTool
import KafkaClient
import Monitor

/// Options for the monitor, shared by `top` and `dashboard`.
enum Watching {
  /// How to watch a cluster. For a cluster on this machine, this includes the state of its processes.
  static func monitoring(_ arguments: Arguments) async throws -> MonitorOptions {
    var options = MonitorOptions(bootstrapServers: try await PlatformWatch.servers(arguments))
    let local = try localDirectory(arguments)
    options.commands = Operate.commands(local)
    try PlatformWatch.apply(arguments, to: &options)
    guard let path = local else { return options }
    try ClusterDirectory(path).requireOwnPorts()
    options.processes = { (try? await LocalBroker.all(in: path)).map { $0.map { .init($0) } } ?? [] }
    options.ownsPorts = { ClusterDirectory(path).ownsPorts }
    options.controllerMetricsURLs = { controllerMetricsURLs(in: path) }
    return options
  }

  /// Those of a local cluster's nodes that are only controllers.
  static func controllerMetricsURLs(in path: String) -> [Int32: String] {
    guard let description = try? ClusterDirectory(path).description() else { return [:] }
    var urls: [Int32: String] = [:]
    for node in description.nodes where !node.roles.hasBroker { urls[node.id] = description.metricsURL(of: node.id) }
    return urls
  }

  /// The directory of the cluster to watch. Nil if it runs elsewhere.
  static func localDirectory(_ arguments: Arguments) throws -> String? {
    guard case .directory(let path) = SharedOptions.place(arguments), try ClusterDirectory(path).description() != nil
    else { return nil }
    return path
  }

  static let metricsURLs = Option.repeated(
    "metrics-url", "ID=URL", kind: .keyValue, help: "A broker's Prometheus endpoint, http://host:port/metrics")
  static let noCanary = Option.flag("no-canary", help: "Write no canary events; produce latency is then unknown")

  static let options: [OptionSpec] = [metricsURLs.spec, noCanary.spec, PlatformWatch.gateways.spec]

  static func apply(_ arguments: Arguments, to options: inout MonitorOptions) throws {
    if arguments[noCanary] { options.canary = nil }
    for text in arguments[metricsURLs] {
      guard let split = text.firstIndex(of: "="), let id = Int32(text[..<split]), id >= 0 else {
        throw UsageError("--metrics-url must have the form ID=http://host:port/metrics; got “\(text)”", path: arguments.path)
      }
      options.metricsURLs[id] = String(text[text.index(after: split)...])
    }
  }
}

extension ClusterObservation.Process {
  /// A broker's process, as its supervisor reports it.
  init(_ broker: LocalBroker) {
    self.init(
      broker: broker.id, processID: broker.processID, state: broker.state, metricsURL: broker.metricsURL,
      address: ServerAddress(host: "127.0.0.1", port: UInt16(clamping: broker.port)), endedInOrder: broker.endedInOrder)
  }
}
