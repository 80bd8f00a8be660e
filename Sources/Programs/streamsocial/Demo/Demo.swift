import ClusterHost
import CommandLineTool
import Consumers
import JSON
import KafkaClient
import Lab
import Sinks
import Social
import Synchronization

/// `streamsocial demo`: sends events, kills a broker, and checks that nothing was lost.
enum Demo {
  static let rate = Option.integer("rate", in: 1...1_000_000, default: 10_000, help: "Events per second")
  static let duration = Option.integer("duration", in: 1...86_400, default: 60, help: "Seconds of traffic")
  static let seed = Option.integer("seed", default: 1, help: "The same seed gives the same events")
  static let userIDs = Option.choice(
    "user-ids", SimulatedUsers.allCases.map(\.rawValue), default: SimulatedUsers.reserved.rawValue,
    help: "Ids of the simulated users. reserved: from 9000000000000001; low: from 1, so that they count as real users")
  static let force = Option.flag("force", help: "Also run on a platform with real users, who then see the simulated posts")
  private static let directory = Option.text(
    "data-dir", "DIR", default: ClusterPlace.demoDirectory, kind: .directory, help: "The directory of the demo's cluster")
  static let kill = Option.text(
    "kill", KillTarget.words.joined(separator: "|"), default: "leader",
    help: "Which broker to kill after a third of the run; it restarts after two thirds")
  static let fault = Option.choice(
    "fault", DemoFault.allCases.map(\.rawValue), default: "kill",
    help: "pause freezes that broker instead, like a machine that dies without a word")
  /// The consumers that `--groups` chooses from.
  private static let sinks: [Sink] = [.analytics, .notifications, .searchIndex, .timeline, .recommendations]
  static let groups = Option.integer(
    "groups", in: 0...sinks.count, default: sinks.count,
    help: "Run the first N of these consumers: \(sinks.map(\.rawValue).joined(separator: ", "))")
  static let hotBroker = Option.integer(
    "hot-broker", "ID", in: 0...LocalNode.most, default: 1,
    help: "Preferred leader of all partitions of content-interactions; 0: none")
  static let consumers = Option.flag("no-consumers", help: "Run only the brokers, without the platform's consumers")
  static let keep = Option.flag("keep", help: "Leave the cluster, the consumers and the dashboard running until Ctrl-C")
  static let transactions = Option.flag(
    "transactions",
    help: "Move amounts between accounts in transactions instead, at most --rate a second, and kill their coordinator")
  static let grow = Option.flag("grow", help: "Let three more brokers join under load, get their share, and leave again")
  static let partitions = Option.integer(
    "partitions", in: 1...1000, default: Int(SocialTopic.userActions.partitionCount),
    help: "Number of partitions of the topic user-actions")

  private static let clusterSpecs: [OptionSpec] = SharedOptions.cluster.map {
    $0.name == directory.spec.name ? directory.spec : $0
  }

  static let command: Command = Command(
    "demo", summary: "Send events, kill a broker, and prove that nothing was lost",
    discussion: """
      Starts a cluster, sends events, kills a broker after a third of the time and restarts it after two thirds. Then it
      reads everything back with new clients, and compares it with the acknowledged events and with the results of the
      platform's consumers. Exit codes: 0: all events are there, and recovery was quick enough; 3: the machine is too busy
      to finish; 11: an invariant is broken; 12: all events are there, but the cluster or a consumer was too slow. The
      report is demo-report.md in the data directory.
      While the demo runs, `kill`, `pause`, `resume`, `start` and `status` work with its --data-dir. Processes that are
      down at the end are started again before the check.
      """,
    options: clusterSpecs + [
      SharedOptions.noSync.spec, SharedOptions.sync.spec,
      SharedOptions.bootstrapServers.spec, rate.spec, duration.spec, seed.spec, userIDs.spec, force.spec, kill.spec,
      fault.spec, hotBroker.spec, partitions.spec, groups.spec, consumers.spec, keep.spec, transactions.spec, grow.spec,
      RegionsDemo.regions.spec, BucketDemo.bucket.spec, BucketDemo.keys.spec, SharedOptions.output.spec,
    ] + DashboardHost.local,
    examples: [
      Example("streamsocial demo", "10,000 events a second for a minute; the leader dies at 20 s"),
      Example(
        "streamsocial demo --engine kafka --data-dir kafka --duration 15 --kill controller",
        "the same on Apache Kafka from KAFKA_HOME, shorter"),
      Example("streamsocial demo --fault pause --kill controller", "the controller goes silent instead of dying"),
      Example("streamsocial demo --transactions", "checks that every transfer between accounts is whole or absent"),
      Example("streamsocial demo --grow", "from three brokers to six and back, with a kill on the way"),
      Example("streamsocial demo --regions 2", "loses a whole region, and checks what its mirror says was lost"),
      Example("streamsocial demo --keep", "leaves the dashboard open after the run"),
      Example("streamsocial demo --output json", "one JSON object with all results"),
    ]
  ) { arguments in
    // The demo has a platform of its own.
    ResultOptions.ignoreVariables()
    let options = try options(arguments)
    if arguments.has(BucketDemo.bucket) || arguments.has(BucketDemo.keys) {
      return try await BucketDemo.run(options, arguments)
    }
    if arguments[RegionsDemo.regions] == 2 { return try await RegionsDemo.run(options, arguments) }
    if arguments[transactions] { return try await TransferDemo.run(options, arguments) }
    do { return try await run(options, arguments) } catch {
      if arguments[SharedOptions.output] == "json" {
        Terminal.print(DemoResult.json(options, failedWith: error).text())
      }
      throw error
    }
  }

  private static func run(_ options: DemoOptions, _ arguments: Arguments) async throws -> ExitCode {
    try DashboardHost.check(arguments)
    let line = Mutex(ProgressLine())
    let lookout = DemoLookout(arguments, fault: options.fault) { words in
      line.withLock { $0.clear() }
      Terminal.printError(words)
    }
    let control = DemoControl()
    let run = try DemoRun(
      options,
      observer: {
        control.observe($0)
        lookout.observe($0)
      },
      beforeEnd: { result in
        guard arguments[keep] else { return }
        // Whoever sees the result may press Ctrl-C at once.
        let ends = Signals.terminations()
        line.withLock { $0.clear() }
        show(result, options, arguments)
        await keepRunning(options, until: ends)
      }
    ) { progress in
      line.withLock { $0.show(text(progress, options)) }
    }
    if options.cluster.engine == .external {
      Terminal.printError(
        "this run shows no failover: it does not kill external brokers, and starts no consumers. "
          + "`\(Shell.command("verify"))` checks the consumers of a running platform")
    }
    let outcome: Result<DemoResult, any Error>
    do { outcome = .success(try await run.run()) } catch let error as ClientError
      where ClientError.isTimeout(error.code)
    {
      outcome = .failure(ClusterError(.timeout, "the demo has no result: \(error)"))
    } catch {
      outcome = .failure(error)
    }
    line.withLock { $0.clear() }
    let result = try outcome.get()
    if !arguments[keep] { show(result, options, arguments) }
    return result.exitCode
  }

  private static func show(_ result: DemoResult, _ options: DemoOptions, _ arguments: Arguments) {
    show(
      json: result.json, summary: result.summary(coloured: Terminal.outputHasColour), markdown: result.markdown, options,
      arguments)
  }

  static func keepRunning(_ options: DemoOptions, until ends: AsyncStream<Void>) async {
    let cluster = options.cluster
    let place: ClusterPlace = cluster.engine == .external ? .servers(cluster.servers) : .directory(cluster.dataDirectory)
    Terminal.printError("\nEverything keeps running. Ctrl-C ends it. To look at it: \(place.command("status"))")
    for await _ in ends { break }
  }

  static func show(json: JSON, summary: String, markdown: String, _ options: DemoOptions, _ arguments: Arguments) {
    Terminal.printStyled(arguments[SharedOptions.output] == "json" ? json.text() : summary)
    if options.cluster.engine != .external {
      let path = "\(options.cluster.dataDirectory)/demo-report.md"
      do { try LocalFiles.write(markdown, to: path) } catch { return Terminal.printError("no report: \(error)") }
      if arguments[SharedOptions.output] != "json" { Terminal.print("\nReport: \(path)") }
    }
  }

  private static func options(_ arguments: Arguments) throws -> DemoOptions {
    var options = DemoOptions()
    options.cluster = try SharedOptions.clusterOptions(arguments, directory: directory)
    if options.cluster.engine == .external {
      guard arguments.has(SharedOptions.bootstrapServers) else {
        throw UsageError("--engine external needs --bootstrap-servers HOST:PORT,…", path: arguments.path)
      }
      guard !arguments.has(Alerting.webhook) else {
        throw UsageError(
          "a demo on external brokers does not watch them; use \(Shell.command("dashboard --webhook"))",
          path: arguments.path)
      }
      options.cluster.bootstrapServers = arguments[SharedOptions.bootstrapServers]
    } else if arguments.has(SharedOptions.bootstrapServers) {
      throw UsageError("the demo starts its own brokers. To use yours, add --engine external", path: arguments.path)
    }
    options.rate = arguments[rate]
    options.durationSeconds = arguments[duration]
    options.seed = UInt64(arguments[seed])
    options.userIDs = SimulatedUsers(rawValue: arguments[userIDs]) ?? .reserved
    options.isForced = arguments[force]
    guard let kill = KillTarget(arguments[kill]) else {
      throw UsageError("--kill must be one of \(KillTarget.words.joined(separator: ", "))", path: arguments.path)
    }
    options.kill = kill
    options.grows = arguments[grow]
    if options.grows, options.cluster.engine != .embedded || arguments[transactions] || arguments.has(hotBroker) {
      throw UsageError("--grow needs our own brokers, and works without --transactions and --hot-broker", path: arguments.path)
    }
    options.hotBroker = options.grows ? 0 : Int32(arguments[hotBroker])
    options.userPartitions = Int32(arguments[partitions])
    options.fault = DemoFault(rawValue: arguments[fault]) ?? .kill
    let chosen = sinks.prefix(arguments[consumers] ? 0 : arguments[groups])
    options.sinks = Sink.allCases.filter(chosen.contains)
    let (count, overflow) = options.rate.multipliedReportingOverflow(by: options.durationSeconds)
    guard !overflow, count <= 200_000_000 else {
      throw UsageError("--rate times --duration is at most 200,000,000 events", path: arguments.path)
    }
    return options
  }

  private static func text(_ progress: DemoRun.Progress, _ options: DemoOptions) -> String {
    guard progress.sent > 0 else { return progress.phase }
    var line = "\(Text.fixed(progress.seconds, 1)) s  \(progress.phase)  sent \(Text.grouped(progress.sent))"
    line += "  acknowledged \(Text.grouped(progress.acknowledged))"
    return line
  }
}
