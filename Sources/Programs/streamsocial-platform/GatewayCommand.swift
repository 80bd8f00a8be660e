import ClusterHost
import CommandLineTool
import Consumers
import Gateway
import KafkaClient
import Libc
import PostgresResults
import ProcessResources
import Secrets
import Sinks
import Synchronization
import WebTokens

/// `streamsocial-platform gateway`: the page and the HTTP API, in the foreground.
enum GatewayCommand {
  static let port = Option.integer(
    "port", in: 0...65535, default: Int(GatewayOptions.defaultPort), help: "The port to listen on; 0: any free port")

  static let command: Command = Command(
    "gateway", summary: "Serve the web app and the HTTP API",
    discussion: """
      Accepts events by HTTP and writes them to the platform's topics. Answers queries from the consumers' results in
      DIR/platform or in the database. It listens at once; /health/ready says when it accepts events. Ctrl-C and SIGTERM stop it cleanly.
      """,
    options: [
      port.spec, ConsumerCommand.bootstrapServers.spec, ConsumerCommand.dataDirectory.spec,
      ConsumerCommand.createTopics.spec,
    ] + ResultOptions.options + GatewayAccess.options,
    examples: [
      Example("streamsocial-platform gateway", "for the cluster in ./.streamsocial, on http://127.0.0.1:8081"),
      Example(
        "streamsocial-platform gateway --port 80 -b kafka-1:9092,kafka-2:9092 --data-dir /var/lib/streamsocial",
        "for any other Kafka cluster"),
      Example(
        "streamsocial-platform gateway --address 0.0.0.0 --host social.example",
        "for the whole network; clients need tokens"),
      Example("streamsocial-platform gateway --host social.example", "behind a proxy on this machine"),
    ]
  ) { arguments in
    CommandConfig.logLogins(of: "gateway")
    let servers = try ConsumerCommand.servers(arguments)
    let directory = arguments[ConsumerCommand.dataDirectory]
    let results = try ResultOptions.place(arguments, dataDirectory: directory) { ServiceLog.say("gateway", $0) }
    var options = GatewayOptions(bootstrapServers: servers, results: results)
    options.port = UInt16(clamping: arguments[port])
    if options.results.database != nil { options.name = PlatformIdentity(directory: directory + "/platform").name + ":\(options.port)" }
    // A long query, or one that waits for the database, must not hold up those of other sinks.
    setenv("UV_THREADPOOL_SIZE", "8", 0)
    try applyAccess(arguments, to: &options)
    options.localDashboard = getenv(PlatformOptions.dashboardVariable).map { String(cString: $0) }
    try applyTextOptions(arguments, to: &options)
    options.notificationWebhook = try notificationWebhook(arguments, directory: directory)
    ProcessLimits.raiseOpenFiles()
    let createsTopics = arguments[ConsumerCommand.createTopics]
    let (ends, end) = AsyncStream.makeStream(of: GatewayError?.self)
    var viewCheck: Task<Void, Never>?
    if case .files(let path) = results {
      let views = LostViews(servers: servers, directory: path)
      viewCheck = try await views.checkBeforeServing { ServiceLog.say("gateway", $0) }
    }
    defer { viewCheck?.cancel() }
    let isProtected = Atomic(false)
    let server = try GatewayServer(
      options,
      topics: {
        if createsTopics { try await DeletedLog.check(for: results, on: servers) }
        let counts = try await PlatformTopics.counts(on: servers, creating: createsTopics)
        if !isProtected.load(ordering: .relaxed) {
          try await PlatformTopics.protect(on: servers) { ServiceLog.say("gateway", $0) }
          isProtected.store(true, ordering: .relaxed)
        }
        return counts
      },
      say: { ServiceLog.say("gateway", $0) }, failed: { end.yield($0) })
    Terminal.print("Platform: \(server.url)")
    Signals.onTermination { end.yield(nil) }
    for await error in ends {
      await server.stop()
      if error == nil { options.results.database?.leave(part: PlatformMember.gateway, name: options.name) }
      if let error { throw error }
      break
    }
    return .success
  }

  private static func notificationWebhook(_ arguments: Arguments, directory: String) throws -> NotificationWebhook? {
    guard arguments.has(NotifyOptions.url) else { return nil }
    let secrets = try NotifyOptions.followSecrets(arguments)
    let sender = PlatformIdentity(directory: directory + "/platform").name
    return NotificationWebhook(url: arguments[NotifyOptions.url], sender: sender) { (secrets.value, secrets.isOld) }
  }

  private static func applyTextOptions(_ arguments: Arguments, to options: inout GatewayOptions) throws {
    let limits = [TextOptions.length, TextOptions.mentions].map { arguments.has($0) ? arguments[$0] : nil }
    options.textLimits = TextLimits(length: limits[0], mentions: limits[1])
    guard arguments.has(TextOptions.url) else { return }
    var secret: (@Sendable () -> [UInt8])?
    if arguments.has(TextOptions.secret) {
      let file = arguments[TextOptions.secret]
      let renewed = try SecretFile.follow(TextOptions.secret, arguments, service: "gateway") { bytes in
        guard let last = bytes.lastIndex(where: { $0 > 0x20 }) else { throw SecretError("\(file) is empty") }
        // The mark stays, because a webhook that reads the same file has it in its key, too.
        if [[0xef, 0xbb, 0xbf], [0xff, 0xfe], [0xfe, 0xff]].contains(where: { (mark: [UInt8]) in bytes.starts(with: mark) }) {
          let advice = "If your webhook rejects the signatures, save the file as UTF-8 without it"
          ServiceLog.say("gateway", "\(file) begins with a byte order mark, which is part of the key. \(advice)")
        }
        return Array(bytes[...last])
      }
      secret = { renewed.value }
    }
    options.webhook = TextWebhook(
      url: arguments[TextOptions.url], timeoutMilliseconds: arguments[TextOptions.timeout],
      publishesWhenAway: arguments[TextOptions.whenAway] == "publish", secret: secret)
  }

  private static func applyAccess(_ arguments: Arguments, to options: inout GatewayOptions) throws {
    options.address = arguments[GatewayAccess.address]
    options.hosts = arguments[GatewayAccess.hosts]
    options.origins = arguments[GatewayAccess.origins]
    if try GatewayAccess.checkLogin(arguments) {
      let rules = WebTokenRules(
        issuer: arguments[GatewayAccess.jwtIssuer], audiences: arguments[GatewayAccess.jwtAudiences],
        userClaim: arguments[GatewayAccess.jwtUserClaim])
      options.login = try AppLogin(
        rules, keys: arguments[GatewayAccess.jwtKeys], secretFiles: arguments[GatewayAccess.jwtSecrets]
      ) { ServiceLog.say("gateway", $0) }
    }
    options.servesStreams = arguments[GatewayAccess.streams] == "on"
    options.moderatorClaims = arguments[GatewayAccess.jwtModerators].compactMap { RoleClaim($0) }
    options.admitsVisitors = arguments[GatewayAccess.visitors]
    options.tokenRule = .init(rawValue: GatewayAccess.tokenRule(arguments))
    do { options.tokenKey = try TokenCommand.followKey(arguments) } catch {
      // A full disk or a damaged key must not lock out those who need no token.
      guard options.effectiveTokenRule != .always else { throw error }
      ServiceLog.say("gateway", "no token is valid until the next start: \(error)")
    }
  }
}
