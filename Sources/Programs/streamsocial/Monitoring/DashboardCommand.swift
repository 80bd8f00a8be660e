import ClusterHost
import CommandLineTool
import Dashboard
import HTTPServer
import KafkaClient
import Machine
import Monitor
import PosixFiles

/// `streamsocial dashboard`: watches any Kafka cluster and serves the page.
enum DashboardCommand {
  static let address = Option.text(
    "dashboard-address", "ADDRESS", default: "127.0.0.1", help: "The address to listen on; on any but loopback, visitors need a token")
  static let hosts = GatewayAccess.hostOption(help: "Another host name that browsers use for the dashboard")
  static let tokens = GatewayAccess.tokensOption(keyOption: "--token-file")
  static let tokenFile = Option.text(
    "token-file", "FILE", default: "", kind: .path,
    help: "A file with the token that visitors need (default: DIR/dashboard-token, created when one is needed)")

  static let command: Command = Command(
    "dashboard", summary: "Monitor any Kafka cluster in the browser",
    discussion: """
      Serves http://127.0.0.1:8080 and its API (docs/reference/dashboard-api.md). It checks the cluster once a second,
      using only Kafka's protocol, and writes one test event a second through every broker (unless --no-canary). It is
      read-only unless you give --allow-actions.
      """,
    options: [
      SharedOptions.bootstrapServers.spec, SharedOptions.connectDirectory.spec, DashboardHost.port.spec, address.spec,
      hosts.spec, tokenFile.spec, tokens.spec, DashboardHost.allowActions.spec,
    ] + Watching.options + Alerting.options + RegistryOptions.options,
    examples: [
      Example("streamsocial dashboard", "the cluster in ./.streamsocial, or else on 127.0.0.1:9092"),
      Example(
        "streamsocial dashboard -b kafka-1:9092,kafka-2:9092 --metrics-url 1=http://kafka-1:9404/metrics",
        "another cluster, with the metrics of broker 1"),
      Example(
        "streamsocial dashboard --dashboard-address 0.0.0.0 --host board.example",
        "a dashboard for the whole network; visitors need its token"),
    ]
  ) { arguments in
    CommandConfig.logLogins(of: "dashboard")
    var monitoring = try await Self.monitoring(arguments)
    let options = try serving(arguments, monitoring.bootstrapServers)
    let directory = arguments[SharedOptions.connectDirectory]
    if arguments.has(SharedOptions.connectDirectory) || LocalFiles.names(in: directory) != nil {
      // A failure is reported at the first write.
      try? PosixFileSystem().makeDirectories(directory)
      // The dashboard of `up` may use the same directory.
      Alerting.keep(in: "\(directory)/dashboard-alerts.json", &monitoring)
    }
    let host = try DashboardHost.start(monitoring, options)
    if let url = host.url { Terminal.print("Dashboard: \(url)") }
    if let url = host.url, options.token != nil, !arguments.has(tokenFile) {
      Terminal.print(DashboardToken.advice(url: url, directory: directory))
    } else if let rule = GatewayAccess.explanation(ofTokens: options.tokenRule?.rawValue ?? ""), arguments.has(tokens) {
      Terminal.print(rule)
    }
    Terminal.print("Ctrl-C ends it.")
    await Signals.termination()
    host.stop()
    return .success
  }

  private static func serving(_ arguments: Arguments, _ servers: String) throws -> DashboardOptions {
    var options = DashboardOptions(bootstrapServers: servers)
    options.port = UInt16(clamping: arguments[DashboardHost.port])
    options.address = arguments[address]
    options.hosts = arguments[hosts]
    options.schemaRegistry = try RegistryOptions.registry(arguments)
    options.allowsActions = arguments[DashboardHost.allowActions]
    options.token = try DashboardToken.given(by: tokenFile, arguments)
    let usual: TokenRule = options.token != nil || ClientSecurity.ofThisProcess.authenticates ? .always : .public
    options.tokenRule = (TokenRule(rawValue: arguments[tokens]) ?? usual).applied(on: options.address, hosts: options.hosts)
    if options.token == nil, options.tokenRule == .always {
      options.token = try DashboardToken.generated(in: arguments[SharedOptions.connectDirectory])
    }
    return options
  }

  private static func monitoring(_ arguments: Arguments) async throws -> MonitorOptions {
    var options = MonitorOptions(bootstrapServers: try await PlatformWatch.servers(arguments))
    options.commands = Operate.commands(try Watching.localDirectory(arguments))
    options.commands.schemaRegistry = DashboardHost.registryURL(arguments)
    try PlatformWatch.apply(arguments, to: &options)
    try Watching.apply(arguments, to: &options)
    try Alerting.apply(arguments, to: &options)
    return options
  }
}
