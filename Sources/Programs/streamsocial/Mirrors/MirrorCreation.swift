import ClusterConnection
import ClusterHost
import CommandLineTool
import Erasure
import JSON
import KafkaClient
import Mirroring
import Primitives
import Settings
import Takeover
import Wire

/// `streamsocial mirror create`.
enum MirrorCreation {
  static let from = Option.text("from", "HOST:PORT,…", help: "Brokers of the source, as this cluster reaches them")
    .required()
  static let topics = Option.repeated("topic", "PATTERN", help: "Mirror only these topics; * stands for any text")
  static let excluded = Option.repeated("exclude", "PATTERN", help: "Do not mirror these topics")
  static let groups = Option.repeated("group", "PATTERN", help: "Mirror only these groups' offsets")
  static let rejoins = Option.flag(
    "rejoin", help: "Make existing topics read-only, and save the records that only they have")
  static let discards = Option.flag("discard", help: "With --rejoin: delete those records after saving them")
  static let quick = Option.flag("quick", help: "With --rejoin: compare only the newest records of each partition")
  static let keepsDeleted = Option.flag("keep-deleted", help: "With --rejoin: copy back topics that were deleted here")
  static let file = Option.text(
    "save-to", "FILE", default: "diverged.jsonl", kind: .path, help: "Where --rejoin saves records")

  static let command: Command = Command(
    "create", summary: "Start replicating another Kafka cluster, preserving offsets",
    discussion: """
      The brokers replicate records, topics, settings, ACLs and consumer group offsets. Mirror topics are read-only.
      The credentials are stored on every node. Repeat the command to change the address, the credentials or the
      filters. Exit code 10: --rejoin has saved diverged records, and waits for --discard.
      """,
    positionals: [MirrorSession.mirror],
    options: [
      from.spec, MirrorSession.sourceConfig.spec, topics.spec, excluded.spec, groups.spec, rejoins.spec, discards.spec,
      file.spec, quick.spec, keepsDeleted.spec, OpenAccess.option.spec,
    ] + MirrorSession.options,
    examples: [
      Example(
        "streamsocial mirror create east --from east-1:9092 --source-config east.properties", "with authentication"),
      Example(
        "streamsocial mirror create west --from west-1:9092 --rejoin -b east-1:9092", "a failback after a promotion"),
    ], run: run)

  @Sendable private static func run(_ arguments: Arguments) async throws -> ExitCode {
    let session = try MirrorSession(arguments)
    guard let servers = ServerAddress.list(arguments[from]) else {
      throw UsageError(
        "--from must have the form HOST:PORT,HOST:PORT,…; got “\(arguments[from])”", path: arguments.path)
    }
    guard
      arguments[rejoins]
        || !arguments[discards] && !arguments.has(file) && !arguments[quick] && !arguments[keepsDeleted]
    else {
      throw UsageError("--quick, --keep-deleted, --discard and --save-to need --rejoin", path: arguments.path)
    }
    _ = try await session.cluster.mirrorStatuses()
    let existing = try await session.cluster.mirrorDefinitions().first { $0.name == session.name && $0.state.isCopying }
    var definition = existing ?? MirrorDefinition(name: session.name)
    definition.servers = servers.map { "\($0)" }.joined(separator: ",")
    for (option, field) in [(topics, \MirrorDefinition.topics), (excluded, \.excluded), (groups, \.groups)]
    where arguments.has(option) {
      definition[keyPath: field] = arguments[option].flatMap { SettingValue.items($0) }
    }
    if (definition.topics, definition.excluded) != (existing?.topics ?? [], existing?.excluded ?? []) {
      definition.completeUntil = nil
    }
    if arguments.has(MirrorSession.sourceConfig) {
      definition.login = try ClientSecurity.portable(file: arguments[MirrorSession.sourceConfig])
    }
    let source = try await session.source(at: definition.servers)
    definition = try await OpenAccess(session).admit(definition, from: source.cluster)
    var pair = try await session.pair(with: source)
    guard arguments[rejoins] else {
      let enrolment = try pair.run(Enrolment(definition))
      await leaveNote(of: session.cluster, at: source.cluster)
      return try await report(enrolment, session)
    }
    pair.workstation = LocalWorkstation(file: arguments[file])
    let rejoin = try MirrorRejoin(
      definition, pair, discards: arguments[discards], keepsDeleted: arguments[keepsDeleted],
      depth: arguments[quick] ? .newest : .everything)
    if rejoin.isFollowing { await leaveNote(of: session.cluster, at: source.cluster) }
    session.show(rejoin.json, or: rejoin.lines)
    return rejoin.isFollowing ? .success : .unhealthy
  }

  /// Tells the source of the mirror, so that an erasure there waits for it.
  static func leaveNote(of mirror: RemoteCluster, at source: RemoteCluster, called name: String = "The source") async {
    guard let servers = try? await mirror.addresses().prefix(3).joined(separator: ",") else { return }
    do {
      try await source.ask { try KnownMirrors.note(servers, at: $0) }
    } catch {
      Terminal.printError(
        "\(name) has no note of this mirror (\(error)). If you erase there, add: --mirror \(servers)")
    }
  }

  /// Waits until the brokers have reached the source themselves.
  private static func report(_ enrolment: Enrolment, _ session: MirrorSession) async throws -> ExitCode {
    let began = WallClock.milliseconds
    let status = try await session.wait { status in
      if status.word == .disconnected {
        return "the mirror is stored, but this cluster's brokers do not reach \(status.servers); their logs say why"
      }
      if status.needsLogin, WallClock.milliseconds < began + 5000 { return "the brokers are trying the credentials" }
      if status.topicsCopiedAt ?? -1 < began { return status.problems.isEmpty ? "topics are being created" : nil }
      let isCopied = status.groupsCopiedAt != nil && status.rightsCopiedAt != nil
      return isCopied || WallClock.milliseconds >= began + 3000 ? nil : "offsets and ACLs are being copied"
    }
    let users = enrolment.missingUsers
    let coverage = enrolment.coverage
    var lines = ["Mirroring \(status.contents)."] + status.problems.map { "- \($0)" }
    lines += enrolment.lines + coverage.lines
    lines += MirrorSession.naming("Passwords cannot be copied. Create these users here", users)
    lines += status.waits.map { "Waiting: \($0)." }
    // The brokers name the same users.
    lines += MirrorSession.notes(status.notes.filter { users.isEmpty || !$0.hasSuffix(users.listed) })
    lines.append("Next: \(session.place.command("mirror status \(session.name) --wait"))")
    session.show(
      [
        "mirror": status.json, "missingUsers": users.json, "topicsLeftOut": coverage.topicsLeftOut.json,
        "unseen": coverage.unseen.json,
      ], or: lines)
    return status.problems.isEmpty ? .success : .unhealthy
  }
}
