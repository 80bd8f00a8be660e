import ClusterConnection
import ClusterHost
import CommandLineTool
import Consumers
import JSON
import KafkaClient
import Monitor

/// `streamsocial status`: shows whether a cluster is healthy, once or every second. The monitor decides.
enum Status {
  static let watch = Option.flag(
    "watch",
    help: "Run until interrupted, and print a line whenever the verdict changes; with --output json a line each second")

  static let command: Command = Command(
    "status", summary: "Show a cluster's health: brokers, mirrors and under-replicated partitions",
    discussion: """
      The exit code is 10 unless the verdict is healthy. It also says whether users of the social platform can post and
      read, if the platform runs in --data-dir or --gateway names it. `status` writes no test events, so it does not know
      how long writes take; `top` and the dashboard measure it. Some alerts fire only after some time; only --watch
      shows them.
      """,
    options: Operate.location + [
      SharedOptions.bootstrapServers.spec, PlatformWatch.gateways.spec, SharedOptions.output.spec, watch.spec,
    ],
    examples: [
      Example("streamsocial status", "the cluster in ./.streamsocial"),
      Example("streamsocial status --output json", "one JSON object, with process ids"),
      Example("streamsocial status --bootstrap-servers kafka.example:9092", "any Kafka cluster"),
      Example("streamsocial status --watch", "prints each change of the verdict"),
    ]
  ) { arguments in
    let target = try await Target(arguments)
    let isJSON = arguments[SharedOptions.output] == "json"
    if arguments[watch] { try await follow(target, isJSON: isJSON) }
    let (status, look) = try await judged(target)
    let platform = await PlatformWatch.status(arguments)
    let seesAll = look.model.tolerance.failures == nil ? nil : await seesAllTopics(target)
    let hasEraser = platform?.processes.contains { $0.name == LocalPlatform.eraser } == true
    let eraserTrouble = hasEraser ? EraserErrorFile(inDataDirectory: arguments[SharedOptions.dataDirectory]).reason : nil
    Terminal.printStyled(
      isJSON
        ? json(status, target, look, platform, seesAll: seesAll, eraserTrouble: eraserTrouble).text()
        : text(status, look.alerts, platform, SharedOptions.place(arguments)))
    if !isJSON, seesAll == false {
      Terminal.print("\nThis principal may not see all topics. The verdict and the tolerated failures cover only those it sees.")
    }
    if !isJSON, let platform = look.model.platform {
      let isStandby = platform.gateways.contains { $0.isStandby == true }
      let line = platform.erasure?.text(at: look.model.at, isStandby: isStandby, command: eraseCommand(arguments))
      if let line { Terminal.print("\n\(line)\(look.model.bucket == .missing ? " This excludes the bucket." : "")") }
      if let webhook = platform.webhook { Terminal.print("\n\(webhook.text)") }
    }
    if !isJSON, let eraserTrouble { Terminal.print("\nThe eraser waits: \(eraserTrouble)") }
    if !isJSON, let directory = target.directory, let warning = ClusterCertificates(in: directory).warning {
      Terminal.print("\nWarning: \(warning)")
    }
    if !isJSON {
      for next in look.mirrorCommands + [look.model.tolerance.remedy].compactMap(\.self) {
        Terminal.print("\nThis \(next.reason):\n  \(next.command)")
      }
    }
    // Commands for another machine are only in the alerts, which say where to type them.
    let forPlatform = target.monitoring.gateways.isEmpty ? look.platformCommands : []
    if !isJSON, let next = target.directory.flatMap({ next(status, .directory($0)) }) ?? next(forPlatform) {
      Terminal.print("\n\(next.when):\n  \(next.command)")
    }
    return look.model.verdict.word == .healthy ? .success : .unhealthy
  }

  /// `erase` needs the platform's directory, and finds the brokers there.
  private static func eraseCommand(_ arguments: Arguments) -> String {
    let folder = SharedOptions.connectDirectory
    let place: ClusterPlace = arguments.has(folder) ? .directory(arguments[folder]) : SharedOptions.place(arguments)
    let note: FolderNote = .topicPrefix(in: arguments[SharedOptions.dataDirectory] + "/platform")
    let prefix: String = (try? note.lines())?.first ?? ""
    return place.command("erase --now") + (prefix.isEmpty ? "" : " --topic-prefix \(Shell.word(prefix))")
  }

  /// The cluster to look at.
  private struct Target {
    /// Nil if the cluster runs elsewhere.
    var directory: String?
    var monitoring: MonitorOptions

    init(_ arguments: Arguments) async throws {
      if case .directory = SharedOptions.place(arguments), try await PlatformWatch.serversOfLonePlatform(arguments) == nil {
        let path = try Operate.directory(arguments).path
        // If there is no cluster, this error says what to do.
        _ = try await LocalBroker.all(in: path)
        directory = path
      }
      monitoring = try await Watching.monitoring(arguments)
      monitoring.canary = nil
    }
  }

  private static func judged(_ target: Target) async throws -> (StatusReport, ClusterCheck.Look) {
    var options = target.monitoring
    options.patience = 2_000
    options.commands.isStatus = true
    guard let look = await ClusterCheck.look(options) else { throw wrongServers }
    let local = (await options.processes?() ?? []).filter { !look.outsiders.contains($0.broker) }
    return (StatusReport(look.model, metadata: look.metadata, local: local, added: look.added), look)
  }

  /// A list of all topics silently lacks the hidden ones, but a question about one name is refused. Nil if nobody tells.
  private static func seesAllTopics(_ target: Target) async -> Bool? {
    let admin = NodeAdmin(servers: target.monitoring.bootstrapServers, timeout: .milliseconds(500))
    let state = try? await admin.call { broker throws(BrokerError) in
      try await broker.clusterState(ofTopics: ["0-any-topic"], timeout: .milliseconds(500))
    }
    return state.map { $0.topics.first?.error != .topicAuthorizationFailed }
  }

  private static let wrongServers = ClusterError(.notPossible, "--bootstrap-servers must have the form host:port,host:port,…")

  private static func json(
    _ status: StatusReport, _ target: Target, _ look: ClusterCheck.Look, _ platform: PlatformStatus?, seesAll: Bool?,
    eraserTrouble: String?
  ) -> JSON {
    let running = status.brokers.contains { $0.processID != nil } ? target.directory : nil
    return .object(
      status.members(dashboardURL: running.flatMap { ClusterDirectory($0).dashboardURL }) + [
        ("platform", platform?.json ?? .null), ("produce_p99_ms", .null), ("sees_all_topics", seesAll.json),
        ("gateways", .array((look.model.platform?.gateways ?? []).map(json))),
        ("erasure", look.model.platform?.erasure.map(json) ?? .null),
        ("eraser_trouble", eraserTrouble.json),
        ("webhook", json(webhook: look.model.platform?.webhook)),
        ("alerts", .array(look.alerts.firing.map(json))),
      ])
  }

  private static func json(_ gateway: PlatformView.Gateway) -> JSON {
    [
      "url": gateway.url.json, "state": .string(gateway.state.rawValue),
      "trouble": gateway.trouble.json,
    ]
  }

  private static func json(_ erasure: PlatformView.Erasure) -> JSON {
    var members: [(String, JSON)] = [("oldest_deletion", erasure.oldestDeletion.json), ("in_use", erasure.isInUse.json)]
    if let trouble = erasure.trouble { members.append(("trouble", trouble.json)) }
    if erasure.hasMisplacedEvents == true { members.append(("has_misplaced_events", true)) }
    if let copies = erasure.copies { members.append(("copies", copies.json)) }
    return .object(members)
  }

  private static func json(webhook: PlatformView.Webhook?) -> JSON {
    guard let webhook else { return .null }
    return ["state": webhook.state.json, "behind_ms": webhook.behindMilliseconds.json, "trouble": webhook.trouble.json]
  }

  private static func json(_ alert: Alert) -> JSON {
    [
      "name": .string(alert.name), "severity": .string(alert.severity.rawValue),
      "subject": alert.subject.json, "summary": .string(alert.summary),
      "action": .string(alert.action), "fired_at": .integer(Int(alert.firedAt)),
    ]
  }

  private static func text(
    _ status: StatusReport, _ alerts: AlertList, _ platform: PlatformStatus?, _ place: ClusterPlace
  ) -> String {
    var lines = [status.text(coloured: Terminal.outputHasColour, listing: place.command("topics list")), ""]
    if let platform { lines += [platform.text, ""] }
    // If the whole cluster on this machine is stopped, only the command that starts it helps.
    if !status.brokers.isEmpty, status.brokers.allSatisfy({ $0.state == "stopped" }) {
      return lines.dropLast().joined(separator: "\n")
    }
    if let at = alerts.firing.map(\.firedAt).max() {
      let screen = TopScreen(
        width: Terminal.outputIsTerminal ? Terminal.width : 120, height: 1_000, coloured: Terminal.outputHasColour)
      lines += screen.lines(alerts, at: at) + [""]
    }
    lines.append("Produce latency: unknown. This measures it with test events:\n  \(place.command("top"))")
    return lines.joined(separator: "\n")
  }

  /// The commands that bring back missing brokers. Nil if none is missing.
  private static func next(_ status: StatusReport, _ place: ClusterPlace) -> (when: String, command: String)? {
    if status.brokers.allSatisfy({ $0.processID == nil }) {
      guard case .directory(let path) = place, SupervisorDirectory(path).isInUse else {
        return ("Next", place.command("up"))
      }
      guard status.brokers.allSatisfy({ $0.state == "stopped" }) else { return nil }
      let starts = status.brokers.map { place.command("start \($0.broker)") }
      return ("Next, unless `up` restarts them", starts.joined(separator: "\n  "))
    }
    let paused = status.brokers.filter { $0.state == "paused" }
    if !paused.isEmpty { return ("Next", paused.map { place.command("resume \($0.broker)") }.joined(separator: "\n  ")) }
    guard let stopped = status.brokers.first(where: { $0.processID == nil && $0.state == "stopped" }) else { return nil }
    return ("Next, unless `up` restarts it", place.command("start \(stopped.broker)"))
  }

  private static func next(_ commands: [NextCommand]) -> (when: String, command: String)? {
    guard !commands.isEmpty else { return nil }
    return ("Next", commands.map(\.command).joined(separator: "\n  "))
  }

  private static func follow(_ target: Target, isJSON: Bool) async throws -> Never {
    guard let monitor = MonitorService(target.monitoring) else {
      throw wrongServers
    }
    let (reports, next) = AsyncStream.makeStream(of: MonitorReport.self, bufferingPolicy: .bufferingNewest(10))
    let subscription = monitor.subscribe { next.yield($0) }
    monitor.start()
    var last: [String] = []
    for await report in reports {
      let model = report.model
      if isJSON {
        Terminal.print(line(model, report.alerts).text())
        continue
      }
      let now = [model.verdict.word.rawValue] + model.verdict.reasons.filter { $0.severity > .info }.map(\.code)
      if now != last { Terminal.print(model.verdict.sentence) }
      last = now
    }
    subscription.cancel()
    throw CancellationError()
  }

  /// The most important facts of one second, on one line.
  private static func line(_ model: ClusterModel, _ alerts: AlertList) -> JSON {
    return [
      "at": .integer(Int(model.at)), "verdict": .string(model.verdict.word.rawValue),
      "sentence": .string(model.verdict.sentence),
      "reasons": .array(model.verdict.reasons.map { .string($0.code) }),
      "failures_tolerated": model.tolerance.failures.json, "controller": model.controller.id.json,
      "partitions": model.partitions.total.json, "offline": model.partitions.offline.json,
      "under_min_isr": model.partitions.underMinISR.json,
      "under_replicated": model.partitions.underReplicated.json, "produce_p99_ms": .null,
      "rack_failures_tolerated": model.tolerance.racks.json, "moves_left": (model.moves?.left).json,
      "alerts": .array(alerts.firing.map(json)),
      "brokers": .array(
        model.brokers.map { ["id": .integer(Int($0.id)), "state": .string($0.state.rawValue)] }),
    ]
  }
}
