import ClusterHost
import CommandLineTool
import Dashboard
import HTTPServer
import Monitor

/// `streamsocial dashboard`: watches any Kafka cluster and serves the page.
enum DashboardCommand {
  static let address = Option.text(
    "dashboard-address", "ADDRESS", default: "127.0.0.1", help: "The address to listen on; any but loopback needs --token-file")
  static let hosts = GatewayAccess.hostOption(help: "Another host name that browsers use for the dashboard")
  static let tokens = GatewayAccess.tokensOption(keyOption: "--token-file")
  static let tokenFile = Option.text(
    "token-file", "FILE", default: "", kind: .path, help: "A file with the token that visitors need")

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
    ] + Watching.options + Alerting.options,
    examples: [
      Example("streamsocial dashboard", "the cluster in ./.streamsocial, or else on 127.0.0.1:9092"),
      Example(
        "streamsocial dashboard -b kafka-1:9092,kafka-2:9092 --metrics-url 1=http://kafka-1:9404/metrics",
        "another cluster, with the metrics of broker 1"),
      Example("(umask 077; head -c 24 /dev/urandom | base64 > dashboard-token)", "creates a token for the next example"),
      Example(
        "streamsocial dashboard --dashboard-address 0.0.0.0 --token-file dashboard-token --host board.example",
        "a dashboard for the whole network"),
    ]
  ) { arguments in
    CommandConfig.logLogins(of: "dashboard")
    let monitoring = try await monitoring(arguments)
    let host = try DashboardHost.start(monitoring, try serving(arguments, monitoring.bootstrapServers))
    if let url = host.url { Terminal.print("Dashboard: \(url)") }
    if let rule = GatewayAccess.explanation(ofTokens: arguments[tokens]) { Terminal.print(rule) }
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
    options.allowsActions = arguments[DashboardHost.allowActions]
    let token = try Alerting.secret(tokenFile, arguments) { line in
      guard AccessPolicy.Authentication.isFit(token: String(decoding: line, as: UTF8.self)) else {
        throw HTTPServerError.tokenUnfit
      }
    }
    if let token { options.token = { String(decoding: token(), as: UTF8.self) } }
    options.tokenRule = TokenRule(rawValue: arguments[tokens])
    guard options.token != nil || options.tokenRule != .always else {
      throw UsageError("--tokens always needs --token-file FILE", path: arguments.path)
    }
    return options
  }

  private static func monitoring(_ arguments: Arguments) async throws -> MonitorOptions {
    var options = MonitorOptions(bootstrapServers: try await PlatformWatch.servers(arguments))
    options.commands = Operate.commands(try Watching.localDirectory(arguments))
    try PlatformWatch.apply(arguments, to: &options)
    try Watching.apply(arguments, to: &options)
    try Alerting.apply(arguments, to: &options)
    return options
  }
}
