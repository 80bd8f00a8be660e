import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives
import Settings
import Wire

/// `streamsocial mirror create`.
struct MirrorCreation {
  static let from = Option.text("from", "HOST:PORT,…", help: "Brokers of the source, as this cluster reaches them")
    .required()
  static let topics = Option.repeated("topic", "PATTERN", help: "Copy only these topics; * stands for any text")
  static let excluded = Option.repeated("exclude", "PATTERN", help: "Do not copy these topics")
  static let groups = Option.repeated("group", "PATTERN", help: "Copy only these groups' offsets")
  static let rejoins = Option.flag(
    "rejoin", help: "Make existing topics read-only, and save the records that only they have")
  static let discards = Option.flag("discard", help: "With --rejoin: give up those records after saving them")
  static let file = Option.text(
    "save-to", "FILE", default: "diverged.jsonl", kind: .path, help: "Where --rejoin saves records")

  static let command: Command = Command(
    "create", summary: "Copy another Kafka cluster with the same offsets, and keep following it",
    discussion: """
      The brokers copy records, topics, settings, rights and groups' offsets. Clients can read the copies, but not write
      to them. The login is stored on every node. Repeat the command to change the address, the login or the filters.
      Exit code 10: --rejoin has saved records, and waits for --discard.
      """,
    positionals: [MirrorSession.mirror],
    options: [
      from.spec, MirrorSession.sourceConfig.spec, topics.spec, excluded.spec, groups.spec, rejoins.spec, discards.spec,
      file.spec,
    ] + MirrorSession.options,
    examples: [
      Example("streamsocial mirror create east --from east-1:9092 --source-config east.properties", "with a login"),
      Example("streamsocial mirror create west --from west-1:9092 --rejoin -b east-1:9092", "after a promotion"),
    ], run: run)

  /// Topics of this cluster that do not become copies.
  struct Others {
    /// They share only their name with one of the source's, and are read-only now.
    var strangers: [String]
    /// The source has none of their name.
    var local: [String]
  }

  let session: MirrorSession
  let source: MirrorAdmin

  @Sendable private static func run(_ arguments: Arguments) async throws -> ExitCode {
    let session = try MirrorSession(arguments)
    guard let servers = ServerAddress.list(arguments[from]) else {
      throw UsageError(
        "--from must have the form HOST:PORT,HOST:PORT,…; got “\(arguments[from])”", path: arguments.path)
    }
    guard arguments[rejoins] || !arguments[discards] && !arguments.has(file) else {
      throw UsageError("--discard and --save-to need --rejoin", path: arguments.path)
    }
    _ = try await session.admin.statuses()
    let existing = try await session.admin.definitions().first { $0.name == session.name && $0.state.isCopying }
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
    let creation = MirrorCreation(session: session, source: try await session.source(at: definition.servers).admin)
    let others = try await creation.follow(definition, rejoins: arguments[rejoins])
    if arguments[rejoins] {
      let outcome = try await MirrorRejoin(session: session).run(
        others, file: arguments[file], discards: arguments[discards])
      session.show(outcome.json, or: outcome.lines)
      return outcome.isFollowing ? .success : .unhealthy
    }
    return try await creation.report()
  }

  /// Stores the definition. With `rejoins`, topics with a common past become copies, and others of the same name become
  /// read-only.
  func follow(_ wanted: MirrorDefinition, rejoins: Bool) async throws -> Others {
    let (there, here) = (try await source.state(), try await session.admin.state())
    var definition = wanted
    definition.source = there.clusterID ?? ""
    guard there.clusterID != here.clusterID else {
      throw ClusterError(
        .refused, "\(wanted.servers) is this cluster itself, or has its id. Name the copy's cluster with -b")
    }
    guard wanted.source.isEmpty || wanted.source == definition.source else {
      throw ClusterError(
        .refused, "the mirror \(session.name) follows another cluster than \(wanted.servers). Use another name")
    }
    let originals = Dictionary(there.topics.map { ($0.name, $0) }) { $1 }
    let common = here.topics.filter { originals[$0.name] != nil && definition.copies(topic: $0.name) }
    let marks = try await session.admin.marks(ofTopics: common.map(\.name))
    if let (topic, mark) = marks.first(where: { $1.role == .following && $1.mirror != session.name }) {
      throw ClusterError(.refused, "the mirror \(mark.mirror) copies \(topic) already. Add --exclude \(topic)")
    }
    let own = common.filter { marks[$0.name]?.role != .following }
    guard own.isEmpty || rejoins else {
      throw ClusterError(
        .refused,
        "these topics exist in both clusters: \(MirrorSession.list(own.map(\.name))). Leave them out with --exclude, or add "
          + "--rejoin, which saves the records that exist only here")
    }
    let sourceMarks = try await source.marks(ofTopics: own.map(\.name))
    if let (topic, _) = sourceMarks.first(where: { name, mark in
      mark.role == .following && own.contains { $0.id == mark.source }
    }) {
      throw ClusterError(
        .refused, "the source still copies \(topic) from this cluster. Switch or promote its mirror first")
    }
    try await session.admin.nodes.alter(definition.settings)

    var (changes, strangers): ([(topic: String, mark: MirrorMark?)], [String]) = ([], [])
    for topic in own {
      guard let original = originals[topic.name] else { continue }
      let highest = (topic.partitions + original.partitions).map(\.leaderEpoch).max() ?? 0
      let mark = MirrorMark(
        .following, mirror: session.name, source: original.id, epoch: MirrorMark.epoch(above: highest))
      // Equal epochs prove nothing unless one topic began as a copy of the other.
      let isRelated =
        sourceMarks[topic.name]?.source == topic.id || marks[topic.name]?.source == original.id && !original.id.isZero
      let fits = isRelated && topic.partitions.count <= original.partitions.count
      if !fits { strangers.append(topic.name) }
      changes.append(
        (topic.name, fits ? mark : marks[topic.name]?.with(.fenced) ?? MirrorMark(.fenced, mirror: session.name)))
    }
    try await session.admin.set(changes)
    let local = here.topics.map(\.name).filter { originals[$0] == nil && definition.copies(topic: $0) }
    return Others(strangers: strangers, local: local.sorted())
  }

  /// Waits until the brokers have reached the source themselves.
  private func report() async throws -> ExitCode {
    let began = WallClock.milliseconds
    let status = try await session.wait { status in
      if status.word == .disconnected {
        return "the mirror is stored, but this cluster's brokers do not reach \(status.servers); their logs say why"
      }
      if status.topicsCopiedAt ?? -1 < began { return status.troubles.isEmpty ? "topics are being created" : nil }
      return status.groupsCopiedAt == nil && WallClock.milliseconds < began + 3000 ? "offsets are being copied" : nil
    }
    let users = Set(await users(of: source)).subtracting(await users(of: session.admin)).sorted()
    var lines = ["Mirroring \(status.contents)."] + status.troubles.map { "- \($0)" }
    if !users.isEmpty {
      lines.append("Passwords cannot be copied. Create these users here: \(MirrorSession.list(users)).")
    }
    if await rights(of: session.admin) == nil, await rights(of: source) ?? 0 > 0 {
      lines.append(
        "This cluster has no authorizer, so the source's rights are not copied: everybody may do everything.")
    }
    lines.append("Next: \(session.place.command("mirror status \(session.name) --wait"))")
    session.show(["mirror": status.json, "missingUsers": users.json], or: lines)
    return status.troubles.isEmpty ? .success : .unhealthy
  }

  /// Nil without an authorizer.
  private func rights(of cluster: MirrorAdmin) async -> Int? {
    try? await cluster.nodes.call { broker throws(BrokerError) in try await Admin(broker).acls().count }
  }

  private func users(of cluster: MirrorAdmin) async -> [String] {
    var request = DescribeUserScramCredentialsRequest()
    request.users = nil
    let response = try? await cluster.nodes.call { broker throws(BrokerError) in try await broker.send(request) }
    return response?.results.map(\.user) ?? []
  }
}
