import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Mirroring
import Primitives
import Settings
import Takeover
import Wire

/// `streamsocial mirror …`: copies of another cluster with the same offsets.
enum MirrorCommand {
  static let command: Command = Command(
    "mirror", summary: "Replicate another cluster with the same offsets, for disaster recovery or migration",
    discussion: "Run these commands against the target cluster, which has the mirror topics.",
    examples: [
      Example("streamsocial mirror create east --from east-1:9092", "replicates east continuously"),
      Example("streamsocial mirror switch east", "a planned switchover, without data loss"),
      Example("streamsocial mirror promote east", "a failover after east is lost"),
    ],
    subcommands: [
      MirrorCreation.command, status, MirrorVerification.command, MirrorSwitch.command, MirrorPromotion.command, delete,
    ])

  static let waits = Option.flag("wait", help: "Wait until the mirror has caught up, for at most --timeout")

  static let status: Command = Command(
    "status", aliases: ["list"], summary: "Show the state and lag of mirrors",
    discussion: "Exit code 10: a mirror is stopped or disconnected.",
    positionals: [Positional("NAME", help: "Only this mirror", optional: true)],
    options: [waits.spec] + MirrorSession.options,
    examples: [Example("streamsocial mirror status east", "its replication lag and errors")]
  ) { arguments in
    let session = try MirrorSession(arguments)
    let isOne = !session.name.isEmpty
    guard isOne || !arguments[waits] else { throw UsageError("--wait needs a mirror's name", path: arguments.path) }
    var all = try await session.cluster.mirrorStatuses().filter { !isOne || $0.name == session.name }
    if isOne, all.isEmpty { throw session.unknown }
    if arguments[waits] {
      let began = WallClock.milliseconds
      all = [try await session.wait { $0.word == .promoted || $0.hasAll(from: began) ? nil : obstacle($0) }]
    }
    let secure = await session.mirrorsWithLogin()
    let lines = all.flatMap {
      [(isOne ? "" : "\($0.name): ") + headline($0)] + details($0, session.place, hasLogin: secure.contains($0.name))
    }
    let none = "There is no mirror. To create one: \(session.place.command("mirror create NAME --from HOST:PORT"))"
    session.show(isOne ? all[0].json : .array(all.map(\.json)), or: all.isEmpty ? [none] : lines)
    return all.contains { $0.word == .stopped || $0.word == .disconnected } ? .unhealthy : .success
  }

  private static func obstacle(_ status: MirrorStatus) -> String {
    headline(status) + ((status.problems + status.waits).first.map { " Reason: \($0)" } ?? "")
  }

  private static func headline(_ status: MirrorStatus) -> String {
    let word = status.word.rawValue.uppercased()
    if status.word == .promoted {
      return "\(word): \(status.takesWrites ? "this cluster takes writes" : "the mirror has ended")."
    }
    guard let lag = status.lag else {
      return "\(word): at least \(MirrorSession.count(Int(status.missingRecords), "record")) to go."
    }
    return "\(word): \(Text.fixed(Double(lag) / 1000, 1)) s behind."
  }

  private static func details(_ status: MirrorStatus, _ place: ClusterPlace, hasLogin: Bool) -> [String] {
    if status.word == .promoted, status.topicCount == 0 {
      return [
        "It has followed \(status.servers). Its topics, if it had any, were deleted or belong to a later mirror.",
        "To forget it: \(place.command("mirror delete \(status.name)"))",
      ]
    }
    let login = hasLogin ? " --source-config FILE_FOR_THE_SOURCE" : ""
    let problems = status.problems + status.problemsAtPromotion
    var lines = ["\(status.contents) of \(status.servers). \(status.completeness(despite: problems))"]
    lines += problems.map { status.word == .promoted ? "- at the takeover: \($0)" : "- \($0)" }
    lines += status.waits.map { "Waiting: \($0)." } + MirrorSession.notes(status.notes)
    guard status.word != .promoted else { return lines }
    if status.partitions.contains(where: \.needsRejoin)
      || status.problems.contains(where: { $0.contains("exists here, and is") })
    {
      let words = "mirror create \(status.name) --from \(Shell.word(status.servers)) --rejoin\(login)"
      lines.append("To save what exists only here, and follow again: \(place.command(words))")
    }
    if status.needsLogin {
      let words =
        "mirror create \(status.name) --from \(Shell.word(status.servers)) --source-config FILE_FOR_THE_SOURCE"
      lines.append("To give it credentials: \(place.command(words))")
    }
    if status.dropsAccessControl {
      let words = "mirror create \(status.name) --from \(Shell.word(status.servers))\(login) --\(AccessControl.waiver)"
      lines.append("Secure this cluster (docs/guides/security.md). To accept open access: \(place.command(words))")
    }
    if let row = status.partitions.first(where: { $0.problem == .deleted }) {
      lines.append("To delete the mirror topic, too: \(place.command("topics delete \(row.topic)"))")
    }
    if status.word == .disconnected {
      lines.append(
        "The brokers' logs say why. If the source is gone: \(place.command("mirror promote \(status.name)"))")
    }
    if status.state == MirrorState.switching.rawValue {
      lines.append("If no switch runs, repeat it, or: \(place.command("mirror switch \(status.name) --abort\(login)"))")
    }
    return lines
  }

  static let delete: Command = Command(
    "delete", summary: "Delete a promoted mirror and its credentials, keeping its topics",
    positionals: [MirrorSession.mirror],
    options: MirrorSession.options,
    examples: [Example("streamsocial mirror delete east", "after `switch` or `promote`")]
  ) { arguments in
    let session = try MirrorSession(arguments)
    let definition = try await session.definition()
    guard !definition.state.isCopying else {
      throw ClusterError(
        .refused,
        "the mirror is still replicating. To end that first: \(session.place.command("mirror promote \(session.name)"))"
      )
    }
    try await session.cluster.ask { try $0.orders.alter(.cluster, definition.deletion) }
    session.show(["deleted": session.name.json], or: ["Deleted the mirror \(session.name). Its topics stay."])
    return .success
  }
}

extension MirrorStatus {
  var needsLogin: Bool { problems.contains { $0.hasSuffix("--source-config") } }

  /// Whether the source's topics, records, offsets and ACLs of this moment are here.
  func hasAll(from moment: Int64) -> Bool {
    min(completeUntil ?? -1, groupsCopiedAt ?? -1, rightsCopiedAt ?? -1) >= moment && problems.isEmpty
  }
}
