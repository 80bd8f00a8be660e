import ClusterHost
import CommandLineTool
import Consumers
import KafkaClient

/// `streamsocial up`: starts a cluster and the platform, and restarts their processes.
enum Up {
  static let detach = Option.flag("detach", short: "d", help: "Return when everything is ready, and keep running in the background")
  static let restart = Option.choice(
    "restart", Supervisor.RestartPolicy.allCases.map(\.rawValue), default: "always",
    help: "Whether to restart processes that end")

  static let say: @Sendable (String) -> Void = { Terminal.printError("streamsocial: \($0)") }

  static func policy(_ arguments: Arguments) -> Supervisor.RestartPolicy {
    Supervisor.RestartPolicy(rawValue: arguments[restart]) ?? .always
  }

  static let command: Command = Command(
    "up", summary: "Start a cluster and the social platform on this machine",
    discussion: """
      Stays in the foreground and restarts processes that die. Ctrl-C shuts everything down cleanly. With --detach it
      returns when the cluster and the platform are ready; `streamsocial down` stops them.
      A record is on disk before it is acknowledged. --no-sync turns that off, also for later starts, until --sync.
      Broker properties and the options of the platform, the dashboard and its alerts are saved in --data-dir, and apply
      to later starts until you change or --unset them. --detach, --restart, --allow-actions and --partial-log are not
      saved.
      """,
    options: SharedOptions.cluster + [
      SharedOptions.noSync.spec, SharedOptions.sync.spec, detach.spec, restart.spec, PlatformCommand.port.spec,
      UpOptions.unset.spec, UpOptions.reset.spec, ResultOptions.partialLog.spec,
    ] + GatewayAccess.options + DashboardHost.local + EraseCommand.platformOptions + PlatformCommand.consumerOptions,
    examples: [
      Example("streamsocial up", "three brokers on 9092, 9093, 9094 and the platform on http://127.0.0.1:8081"),
      Example("streamsocial up --brokers 6", "six brokers; a cluster that is running grows to six"),
      Example("streamsocial up --gateway-port 0", "only a cluster, without the platform"),
      Example("streamsocial up --unset gateway-port", "with the platform again"),
      Example("streamsocial up --detach --port 19092 --data-dir /tmp/second", "a second cluster"),
      Example(
        "streamsocial up --engine kafka --data-dir kafka --broker-property num.io.threads=4",
        "the same on Apache Kafka from KAFKA_HOME, with a directory of its own"),
    ]
  ) { arguments in
    let options = try SharedOptions.clusterOptions(arguments)
    guard options.engine != .external else {
      throw UsageError(
        "--engine external means brokers that already run, so `up` cannot start them. To start only the platform: "
          + Shell.command("platform -b HOST:PORT"), path: arguments.path)
    }
    let (directory, place) = (options.dataDirectory, ClusterPlace.directory(options.dataDirectory))
    guard !SupervisorDirectory(directory).isInUse else {
      let more = arguments[SharedOptions.brokers] - (try ClusterDirectory(directory).description()?.options.brokerIDs.count ?? .max)
      if arguments.has(SharedOptions.brokers), more > 0 {
        let settings = try UpOptions(arguments, cluster: options)
        if settings.current != settings.previous { say("the cluster is running, so only --brokers takes effect") }
        return try await Nodes.addLocally(more, roles: "broker", rack: "", arguments)
      }
      throw ClusterError(
        .environment,
        "a cluster is already running in \(directory). To see it: \(place.command("status")). To stop it: "
          + "\(place.command("down")). To start a second one: \(Shell.command("up --data-dir DIR --port N"))")
    }
    return try await start(options, try UpOptions(arguments, cluster: options))
  }

  private static func start(_ given: ClusterOptions, _ settings: UpOptions) async throws -> ExitCode {
    try settings.requireComplete()
    var options = given
    options.brokerProperties = []
    options.savedOptions = settings.current
    let arguments = try settings.arguments()
    guard let cluster = try options.makeCluster() else { return .failure }
    // First, so that a taken port causes one error, and not one for each part of the cluster.
    try cluster.checkPorts()
    let isInteractive = !DetachedSupervisor.isThisProcess
    if isInteractive { report(settings, options) }
    defer {
      if isInteractive, settings.current != settings.previous, cluster.directoryError == nil,
        (try? OptionsFile(of: options).read()) == settings.previous
      {
        say("the start failed, so the changes to the options were not saved")
      }
    }
    // --no-sync is saved only when the cluster is ready, so that a failed start never turns fsync off.
    let syncs = try SharedOptions.chosenSync(arguments)
    let choice = SyncChoice(in: options.dataDirectory)
    if syncs == true { try choice.remember(syncs: true) }
    let isNewInBucket = settings.hasNewBucket || settings.current.bucket != nil && !FirstStart(of: cluster.options).hasData
    let whenReady: @Sendable () async -> Void = { [options] in
      if syncs == false {
        do { try choice.remember(syncs: false) } catch { say("--no-sync applies only to this start: \(error)") }
      }
      guard isInteractive, isNewInBucket, let warning = await OtherBackups.warning(for: options) else { return }
      Terminal.printError(warning)
    }
    guard arguments[detach] else { return try await inForeground(cluster, options, arguments, whenReady: whenReady) }
    try await inBackground(options, arguments, words: settings.supervisorWords)
    await whenReady()
    return await PlatformCommand.reportExits(in: options.dataDirectory, policy(arguments))
  }

  private static func report(_ settings: UpOptions, _ options: ClusterOptions) {
    for line in settings.report { Terminal.printError(line) }
    guard !OptionsFile(of: options).exists, LocalFiles.names(in: "\(options.dataDirectory)/platform") != nil else { return }
    say(
      "the last start did not save the platform's options. If it had any, such as --tokens, give them once "
        + "more. If it used PostgreSQL, set STREAMSOCIAL_DATABASE, too")
  }

  private static func inForeground(
    _ cluster: LocalCluster, _ options: ClusterOptions, _ arguments: Arguments,
    whenReady: @escaping @Sendable () async -> Void
  ) async throws -> ExitCode {
    cluster.supervise(policy(arguments), say: say)
    SupervisorDirectory.ofPlatform(in: options.dataDirectory).forgetCrash()
    let gatewayPort = try PlatformCommand.port(beside: arguments)
    let started = ContinuousClock.now
    // Before the cluster, so that a taken port is reported at once.
    let dashboard = try DashboardHost.start(
      beside: cluster, arguments, say: say,
      control: { [weak cluster] in await cluster?.carryOut($0) ?? "error: the cluster is shutting down" })
    defer { dashboard?.stop(beside: cluster) }
    CommandConfig.logLogins(of: "dashboard")
    var steps = [
      Supervisor.Step(cluster) { _ in
        let behind = await announce(options, after: started.duration(to: .now))
        await whenReady()
        if gatewayPort == 0 { Terminal.print("Ctrl-C ends it.") }
        if behind > 0 { Task { await tellWhenInSync(options, since: started) } }
      }
    ]
    if gatewayPort > 0 {
      let options = try PlatformCommand.options(arguments, servers: cluster.bootstrapServers, port: gatewayPort)
      var local = options
      local.localDashboard = dashboard?.url ?? ""
      let platform = try PlatformCommand.platform(local, arguments)
      platform.supervise(policy(arguments), say: say)
      steps.append(
        Supervisor.Step(platform) { failure in
          if let failure {
            say("the platform does not accept posts: \(failure)")
          } else {
            PlatformCommand.announce(options, arguments)
          }
          Terminal.print("Ctrl-C ends it.")
        })
    }
    try await Supervisor(steps, say: say).run()
    return .success
  }

  private static func inBackground(_ options: ClusterOptions, _ arguments: Arguments, words: [String]) async throws {
    let started = ContinuousClock.now
    try Alerting.check(arguments)
    _ = try RegistryOptions.registry(arguments)
    let gatewayPort = try PlatformCommand.port(beside: arguments)
    try await DetachedSupervisor.start(words, dataDirectory: options.dataDirectory)
    try CommandConfig.useFile(ofClusterIn: options.dataDirectory)
    await announce(options, after: started.duration(to: .now))
    if gatewayPort > 0 {
      do throws(ClusterError) { _ = try await SupervisorDirectory(options.dataDirectory).ask("wait") } catch {
        throw ClusterError(error.kind, "the cluster runs, but the platform does not accept posts: \(error)")
      }
      PlatformCommand.announce(try PlatformCommand.options(arguments, servers: "", port: gatewayPort), arguments)
    }
  }

  /// After a restart, clients are served before all replicas have caught up. This reports when they have.
  private static func tellWhenInSync(_ options: ClusterOptions, since started: ContinuousClock.Instant) async {
    while !Task.isCancelled {
      if let counts = await replicaCounts(options), counts.all > 0, counts.behind == 0 {
        let seconds = Text.fixed(started.duration(to: .now) / .seconds(1), 2)
        return Terminal.printError("streamsocial: all \(counts.all) replicas are in sync, after \(seconds) s")
      }
      do { try await Task.sleep(for: .milliseconds(250)) } catch { return }
    }
  }

  /// The number of replicas, and how many of them are not in sync. Nil if no broker answers.
  private static func replicaCounts(_ options: ClusterOptions) async -> (all: Int, behind: Int)? {
    guard let cluster = try? ClusterDirectory(options.dataDirectory).description(),
      let admin = try? await Admin.connect(to: cluster.bootstrapServers, timeout: .seconds(2)),
      let partitions = try? await admin.topics(timeout: .seconds(2)).flatMap(\.partitions)
    else { return nil }
    let all = partitions.reduce(0) { $0 + $1.replicas.count }
    return (all, all - partitions.reduce(0) { $0 + $1.inSync.count })
  }

  /// Prints all addresses. Returns how many replicas are not in sync yet.
  @discardableResult
  private static func announce(_ options: ClusterOptions, after time: Duration) async -> Int {
    let counts = await replicaCounts(options)
    let addresses = options.brokerIDs.map { "127.0.0.1:\(options.clientPort(of: $0))" }
    let cluster = try? ClusterDirectory(options.dataDirectory).description()
    var table = Table([">BROKER", "ADDRESS", "CONTROLLER", "METRICS", "LOG"])
    for (id, address) in zip(options.brokerIDs, addresses) {
      table.add([
        "\(id)", address, options.nodes.contains { $0.id == id && $0.roles.hasController } ? "127.0.0.1:\(options.controllerPort(of: id))" : "-",
        cluster?.metricsURL(of: id) ?? "-",
        "\(options.directory(of: id))/broker.log",
      ])
    }
    let seconds = Double(time.components.seconds) + Double(time.components.attoseconds) / 1e18
    if ClusterSecurity.isUsed(in: options.dataDirectory) {
      let file = ClusterSecurity.clientFile(in: options.dataDirectory)
      Terminal.print("\nClients must authenticate. The administrator's properties are in \(file)\n")
      do throws(BrokerError) { _ = try await Admin.connect(to: addresses.joined(separator: ",")) } catch {
        say("these properties do not work: \(error). See docs/guides/security.md#a-lost-password")
      }
    }
    // The suggested commands find the cluster by its directory.
    let place = ClusterPlace.directory(options.dataDirectory)
    let dashboard = ClusterDirectory(options.dataDirectory).dashboardURL
    let behind = counts?.behind ?? 0
    Terminal.print("\(table.rendered())\n\nDashboard: \(dashboard ?? "none")")
    if let dashboard, DashboardToken.isNeeded(beside: options) {
      Terminal.print(DashboardToken.advice(url: dashboard, directory: options.dataDirectory))
    }
    if let counts, behind > 0 {
      Terminal.print(
        "Replicas still catching up: \(behind) of \(counts.all). Clients can use the cluster, but do not stop a broker "
          + "before `\(place.command("status"))` says that all are in sync.")
    }
    Terminal.print(
      """
      Ready after \(Text.fixed(seconds, 2)) s. Next:
        \(place.command("status"))
        \(place.command("topics create posts --partitions 3"))
        echo hello | \(place.command("produce posts"))
        \(place.command("consume posts -e"))
        \(place.command("kill \(options.brokerIDs[0])"))
        \(place.command("down"))
      """)
    return behind
  }
}
