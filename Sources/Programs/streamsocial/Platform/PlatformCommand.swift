import ClusterHost
import CommandLineTool
import Consumers
import Database
import HTTPServer
import JSON
import KafkaClient
import Libc
import Monitor
import Postgres
import PostgresResults
import Results
import Sinks
import Social
import WebClient

/// `streamsocial platform`: runs gateway and consumers on any Kafka cluster, and restarts them like `up`.
enum PlatformCommand {
  static let port = Option.integer(
    "gateway-port", in: 0...65535, default: 8081, help: "The social platform's port; 0: no platform")
  private static let ownPort = Option.integer(
    "gateway-port", in: 1...65535, default: 8081, help: "The social platform's port")
  static let consumerOptions = [ResultOptions.notificationRetention.spec]

  /// The names of its processes for `kill`, `pause`, `resume` and `start`.
  static let processes = [LocalPlatform.gateway] + Sink.allCases.map(\.rawValue) + [LocalPlatform.eraser]

  static let command: Command = Command(
    "platform", summary: "Start the social platform on any Kafka cluster",
    discussion: """
      Starts a gateway, the consumers and the eraser, creates missing topics, and restarts processes that die. Ctrl-C
      stops all of them cleanly. `streamsocial up` does the same together with a cluster. Results are in DIR/platform.
      With --database they are in PostgreSQL; then run the same command on several machines, which share the work.
      """,
    options: [
      SharedOptions.bootstrapServers.spec, SharedOptions.dataDirectory.spec, ownPort.spec, Up.detach.spec,
      Up.restart.spec, ResultOptions.partialLog.spec,
    ] + ResultOptions.options + GatewayAccess.options + EraseCommand.platformOptions + consumerOptions,
    examples: [
      Example("streamsocial platform -b kafka-1:9092,kafka-2:9092", "the page is on http://127.0.0.1:8081"),
      Example("streamsocial platform", "for the cluster in ./.streamsocial, if it runs without a platform"),
      Example("streamsocial platform -b kafka-1:9092 --database postgresql://social@db1,db2/social", "on each machine"),
      Example("streamsocial platform --host social.example", "behind a proxy on this machine"),
    ]
  ) { arguments in
    try GatewayAccess.checkLogin(arguments)
    var database: PostgresStore? = try SharedOptions.results(arguments).database
    let servers = try SharedOptions.servers(arguments)
    let port = arguments[ownPort]
    let options = try options(arguments, servers: servers, port: port)
    if arguments[Up.detach] {
      var words = [
        "platform", "-b", servers, "--data-dir", options.dataDirectory, "--gateway-port", "\(port)",
        "--restart", arguments[Up.restart],
      ] + options.gatewayWords + (arguments[ResultOptions.partialLog] ? ["--partial-log"] : [])
      words += try EraseCommand.passedOn(arguments) + options.consumerWords
      try await DetachedSupervisor.start(words, dataDirectory: options.directory.path)
      announce(options, arguments)
      return await reportExits(in: options.dataDirectory, Up.policy(arguments))
    }
    // Fail here if the cluster does not answer. Otherwise only the logs of the processes would say so.
    if let database { try await check(database, for: options.directory.path) }
    _ = try await SharedOptions.connect(arguments)
    if let database {
      try await prepare(database, on: servers, acceptsPartialLog: arguments[ResultOptions.partialLog])
    } else {
      try await PlatformIdentity(directory: options.directory.path).requireAlone(in: Sink.allCases, on: servers, say: Up.say)
    }
    // Closes its connections, which the consumers may need.
    database = nil
    let platform = try platform(options, arguments)
    platform.supervise(Up.policy(arguments), say: Up.say)
    let step = Supervisor.Step(platform) { _ in
      announce(options, arguments)
      Terminal.print("Ctrl-C ends it.")
    }
    try await Supervisor([step], say: Up.say).run()
    return .success
  }

  /// A database that has answered before may be away, so that a machine takes writes after a restart during an outage.
  private static func check(_ database: PostgresStore, for directory: String) async throws {
    let mark = directory + "/database"
    // The error is caught on that thread. Swift 6.3's optimizer crashes if it is caught around the `await`.
    let failure = await WorkerThread.run { () -> DatabaseError? in
      do throws(DatabaseError) { _ = try database.generations() } catch { return error }
      return nil
    }
    if let failure {
      guard failure.isAway, !failure.isRefused, LocalFiles.read(mark) == database.description else { throw failure }
    }
    SinkDirectory.create(directory)
    try LocalFiles.write(database.description, to: mark)
  }

  private static func prepare(_ database: PostgresStore, on servers: String, acceptsPartialLog: Bool) async throws {
    try await DeletedLog.check(for: .database(database), on: servers)
    let counts = try await PlatformTopics.counts(on: servers, creating: true, new: ResultPlace.database(database).newCounts)
    do throws(ConsumerError) {
      try await database.prepare(Sink.allCases, counts, on: servers, acceptsPartialLog: acceptsPartialLog)
    } catch {
      // During a failover, standbys serve reads, and the consumers wait for the primary.
      guard case .results(.database(let reason)) = error, reason.isAway else { throw error }
      Up.say("\(reason); results wait for a primary")
    }
  }

  static func options(_ arguments: Arguments, servers: String, port: Int) throws -> PlatformOptions {
    var options = PlatformOptions(
      bootstrapServers: servers, dataDirectory: arguments[SharedOptions.dataDirectory], gatewayPort: port,
      groups: Sink.allCases.map(\.rawValue))
    options.gatewayAddress = arguments[GatewayAccess.address]
    options.gatewayWords = GatewayAccess.words(arguments)
    if arguments.has(GatewayAccess.keyFile) { options.tokenKeyFile = LocalFiles.fromRoot(arguments[GatewayAccess.keyFile]) }
    options.eraserWords = try EraseCommand.eraserWords(arguments)
    if let days = ResultOptions.notificationRetentionDays(arguments) {
      options.consumerWords = ["--\(ResultOptions.notificationRetention.spec.name)", "\(days)"]
    }
    return options
  }

  /// Its processes on this machine.
  static func platform(_ options: PlatformOptions, _ arguments: Arguments) throws -> LocalPlatform {
    let platform = try LocalPlatform(options) { url in await WorkerThread.run { hasStarted(url) } }
    let acceptsPartialLog: Bool = arguments[ResultOptions.partialLog]
    platform.beforeLaunch {
      try await checkLog(arguments, on: options.bootstrapServers)
      let gaps: AcceptedGaps? = acceptsPartialLog ? try await PlatformTopics.presentGaps(on: options.bootstrapServers) : nil
      try PartialLog.setForStart(gaps, in: options.directory.path)
    }
    return platform
  }

  /// The processes check it too, but only their logs would show the reason. They also report all other errors.
  private static func checkLog(_ arguments: Arguments, on servers: String) async throws {
    do throws(ConsumerError) { try await PlatformTopics.protect(on: servers, say: Up.say) } catch {
      if case .topicExpires = error { throw error }
    }
    guard let views = try? SharedOptions.results(arguments) else { return }
    do throws(ConsumerError) { try await DeletedLog.check(for: views, on: servers) } catch {
      if case .topicNotMade = error { throw error }
    }
  }

  /// Whether the gateway accepts events, or stands by. Blocks the calling thread for a second at most.
  private static func hasStarted(_ url: String) -> Bool {
    func ask(_ page: String) -> (isWell: Bool, json: JSON?) {
      var request = WebRequest(url: "\(url)/health/\(page)", patience: .seconds(1))
      request.usesProxies = false
      guard let answer = try? request.send() else { return (false, nil) }
      return (answer.status == 200, try? JSON(parsing: String(decoding: answer.body, as: UTF8.self)))
    }
    let (isReady, json) = ask("ready")
    guard isReady || json?["standby"]?.bool == true else { return false }
    // A new database answers reads a moment later, unless the log is long.
    let end = ContinuousClock.now + .seconds(4)
    while json?["database"] != nil, .now < end, !ask("readable").isWell { usleep(100_000) }
    return true
  }

  /// The platform's port for `up`; 0: no platform. If something prevents the platform from starting, the cluster runs
  /// without it; this is an error only if the user gave an option for the gateway.
  static func port(beside arguments: Arguments) throws -> Int {
    try GatewayAccess.checkLogin(arguments)
    let port = arguments[port]
    let erases = try EraseCommand.isRequested(arguments)
    if erases, port == 0 { throw UsageError("erasure needs the platform, but --gateway-port is 0", path: arguments.path) }
    guard port > 0, let obstacle = LocalPlatform.obstacle(gatewayPort: port) else { return port }
    guard !arguments.has(Self.port), !erases, GatewayAccess.words(arguments).isEmpty else { throw obstacle }
    Up.say("no platform: \(obstacle)")
    return 0
  }

  /// A start waits only for the gateway, and a detached supervisor reports exits only in its log.
  ///
  /// - Returns: `unhealthy` if a process has exited and will not be restarted.
  static func reportExits(in dataDirectory: String, _ policy: Supervisor.RestartPolicy) async -> ExitCode {
    let processes = await PlatformStatus.ofDirectory(dataDirectory)?.processes ?? []
    let logs = SupervisorDirectory.ofPlatform(in: dataDirectory).path
    for process in processes where process.unaskedEnds > 0 {
      Up.say("warning: \(process.name) exited during startup, and is \(process.state). See \(logs)/\(process.name).log")
    }
    return policy == .never && processes.contains { $0.unaskedEnds > 0 } ? .unhealthy : .success
  }

  static func announce(_ options: PlatformOptions, _ arguments: Arguments) {
    let traffic = ClusterPlace.directory(options.dataDirectory).command("traffic")
    Terminal.print("\nSocial platform: \(options.url ?? "none")\nTo simulate its users:\n  \(traffic)")
    let stated = TokenRule(rawValue: GatewayAccess.tokenRule(arguments))
    let rule = (stated ?? .public).applied(on: options.gatewayAddress, hosts: arguments[GatewayAccess.hosts])
    guard rule == .always || !options.gatewayWords.isEmpty else { return }
    if let explanation = GatewayAccess.explanation(ofTokens: rule.rawValue) { Terminal.print(explanation) }
    if arguments[GatewayAccess.visitors] { Terminal.print("Visitors can read public posts without a token.") }
    let tokens = GatewayTokens(dataDirectory: options.dataDirectory, keyFile: options.tokenKeyFile)
    Terminal.print("To create a token for a user:\n  \(tokens.exampleCommand)")
  }
}
