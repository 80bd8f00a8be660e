/// Something that the platform's users notice, and what helps. Verdict, alerts and next commands are all made from these.
struct PlatformProblem: Equatable {
  /// The codes of their reasons in the verdict.
  enum Kind: String {
    case gatewayDown = "gateway-down"
    case gatewayStarting = "gateway-starting"
    case writesFailing = "writes-failing"
    case resultsStale = "results-stale"
    case setAside = "events-set-aside"
    case archiveMissing = "archive-missing"
    case vacuumBlocked = "vacuum-blocked"
  }

  var kind: Kind
  /// "gateway", "consumer timeline". Nil if it is about the whole platform.
  var subject: String?
  var severity: Severity
  var word: Verdict.Word
  var text: String
  /// What it means for users, as a sentence.
  var headline: String
  var next: NextCommand?

  /// Whether users cannot write, at least through one gateway.
  var stopsWrites: Bool { ![.resultsStale, .setAside, .archiveMissing, .vacuumBlocked].contains(kind) }

  /// The next command as the action of an alert.
  var action: String { next.map { "this \($0.reason): `\($0.command)`" } ?? "" }

  /// The worst kinds first.
  static func all(in model: ClusterModel, _ commands: LocalCommands) -> [PlatformProblem] {
    guard let platform = model.platform else { return [] }
    let servers = model.servers
    // In a region that stands by, the brokers refuse the gateway's probe on purpose.
    let standsBy = model.mirrors?.contains(where: \.isCopying) == true
    // The first copy may bring the log before its archive.
    let awaitsCopy = model.mirrors?.contains { $0.isCopying && $0.completeUntil == nil } == true
    let gateways = platform.gateways.filter { !standsBy || $0.isStandby != true }
    let vacuum: [PlatformProblem] = platform.database?.vacuumBlockedBy.map { [blockedVacuum(by: $0)] } ?? []
    return gateways.compactMap { of($0, among: platform.gateways, commands, servers) }
      + (model.consumers ?? []).compactMap { of($0, commands) }
      + [platform.setAside].compactMap { $0.map { of($0, commands, servers) } }
      + (platform.erasure?.trouble == nil || awaitsCopy ? [] : [missingArchive(commands, servers)]) + vacuum
  }

  // MARK: - Gateways

  private static func of(
    _ gateway: PlatformView.Gateway, among all: [PlatformView.Gateway], _ commands: LocalCommands, _ servers: String
  ) -> PlatformProblem? {
    let subject = gateway.process == nil ? gateway.url.map { "gateway \($0)" } ?? "gateway" : "gateway"
    let name = subject == "gateway" ? "the gateway" : subject
    let anotherWrites = all.contains { $0.state == .ready }
    let users = anotherWrites ? "some users" : "users"
    let word: Verdict.Word = anotherWrites ? .degraded : .unavailable
    let reason = gateway.trouble ?? "no reason is known"
    switch gateway.state {
    case .ready: return nil
    case .starting:
      return PlatformProblem(
        kind: .gatewayStarting, subject: subject, severity: .warning, word: .degraded, text: "\(name) is starting",
        headline: "The gateway is starting.")
    case .failing:
      let partitions = NextCommand(
        command: commands.asking(servers, "topics describe user-actions"),
        reason: "shows whether the partitions of users' posts have leaders and enough replicas")
      let login = NextCommand(
        command: "streamsocial topics list -b \(Phrase.word(servers)) --command-config FILE_OF_THE_GATEWAY",
        reason: "tests the gateway's credentials; correct that file, and the gateway reads it again")
      return PlatformProblem(
        kind: .writesFailing, subject: subject, severity: .critical, word: word,
        text: "\(users) cannot post through \(name): \(reason)", headline: Judgement.sentence("\(users) cannot post"),
        next: reason.hasPrefix("cannot authenticate") ? login : partitions)
    case .down:
      return PlatformProblem(
        kind: .gatewayDown, subject: subject, severity: .critical, word: word,
        text: "\(users) cannot post or read: \(name) \(reason)",
        headline: Judgement.sentence("\(users) cannot post or read"), next: repair(gateway, commands, servers))
    }
  }

  private static func repair(_ gateway: PlatformView.Gateway, _ commands: LocalCommands, _ servers: String)
    -> NextCommand
  {
    guard let url = gateway.url else {
      return NextCommand(
        command: commands.asking(servers, "platform --detach") + commands.platformLocation,
        reason: "starts the platform again; add the other options that it had")
    }
    guard let process = gateway.process else { return elsewhere("the machine of \(url)") }
    return repair("gateway", process, commands)
      ?? NextCommand(
        command: commands.onPlatform("kill gateway"), reason: "ends the gateway, so that it can start again")
  }

  // MARK: - Consumers

  private static func of(_ consumer: ConsumerView, _ commands: LocalCommands) -> PlatformProblem? {
    let name = consumer.name
    let process = repair(name, consumer.state, commands)
    guard process != nil || consumer.results == .stale || consumer.results == .unreadable else { return nil }
    let look =
      consumer.state == ConsumerView.elsewhere
      ? elsewhere("the gateway's machine")
      : NextCommand(command: commands.platformLog(of: name), reason: "shows what holds up \(name)")
    if consumer.results == .unreadable {
      return PlatformProblem(
        kind: .resultsStale, subject: "consumer \(name)", severity: .critical, word: .unavailable,
        text: "users cannot read the results of \(name)", headline: "Users cannot read some results.",
        next: process ?? look)
    }
    let age = consumer.behindMilliseconds.map { ": they are \(Phrase.time($0)) behind" } ?? ""
    return PlatformProblem(
      kind: .resultsStale, subject: "consumer \(name)", severity: .warning, word: .degraded,
      text: "users get stale results from \(name)" + (process == nil ? age : ": its consumer is \(consumer.state)"),
      headline: "Users get stale results.", next: process ?? look)
  }

  private static func of(_ aside: PlatformView.SetAside, _ commands: LocalCommands, _ servers: String)
    -> PlatformProblem
  {
    let words = "consume \(Phrase.word(aside.topic)) -p \(aside.partition) -o \(aside.offset):\(aside.offset + 1) -e"
    return PlatformProblem(
      kind: .setAside, severity: .warning, word: .degraded,
      text: "consumers have quarantined \(Phrase.count(aside.count, "event")), which users will not see "
        + "(\(aside.topic)-\(aside.partition)@\(aside.offset): \(aside.reason))",
      headline: "Events were quarantined.",
      next: NextCommand(
        command: commands.asking(servers, words),
        reason: "shows the last one; correct its producer, or send such events through the gateway"))
  }

  private static func missingArchive(_ commands: LocalCommands, _ servers: String) -> PlatformProblem {
    PlatformProblem(
      kind: .archiveMissing, severity: .warning, word: .degraded,
      text: "erasure and exports fail, because the archive of old events is missing",
      headline: "The archive of old events is missing.",
      next: NextCommand(
        command: commands.asking(servers, "topics list"),
        reason: "shows whether the archive topic exists; see docs/guides/refusals.md#the-platform"))
  }

  private static func blockedVacuum(by holder: String) -> PlatformProblem {
    PlatformProblem(
      kind: .vacuumBlocked, severity: .warning, word: .degraded,
      text: "reads get slower and erasure waits, because \(holder) keeps old rows in PostgreSQL",
      headline: "PostgreSQL cannot remove old rows.",
      next: NextCommand(
        command: "streamsocial results",
        reason: "shows which standby is away; start it, or see docs/guides/refusals.md#the-platform"))
  }

  // MARK: - Commands

  /// Nil unless the process is paused or stopped.
  private static func repair(_ name: String, _ state: String, _ commands: LocalCommands) -> NextCommand? {
    switch state {
    case "paused": NextCommand(command: commands.onPlatform("resume \(name)"), reason: "lets \(name) continue")
    case "stopped": NextCommand(command: commands.onPlatform("start \(name)"), reason: "starts \(name) again")
    default: nil
    }
  }

  private static func elsewhere(_ machine: String) -> NextCommand {
    NextCommand(
      command: "streamsocial status", reason: "shows the platform's processes and the next command, on \(machine)")
  }
}

extension Judgement.Finding {
  init(_ problem: PlatformProblem) {
    self.init(
      code: problem.kind.rawValue, subject: problem.subject ?? "", severity: problem.severity, text: problem.text,
      word: problem.word)
  }
}
