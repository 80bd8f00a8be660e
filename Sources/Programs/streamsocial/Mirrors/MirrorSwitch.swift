import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives
import Settings
import Wire

/// `streamsocial mirror switch`. Its whole state is in the two clusters, so it can be repeated after any step.
struct MirrorSwitch {
  static let reverseName = "successor"
  static let aborts = Option.flag("abort", help: "Take back a switch that is not complete")
  static let writersStopped = Option.flag(
    "writers-stopped", help: "For a source that cannot be made read-only: nobody writes to it")
  static let noReverse = Option.flag(
    "no-reverse", help: "Leave the source read-only, and do not let it follow this cluster")
  static let nameThere = Option.text(
    "reverse-name", "NAME", default: reverseName, help: "The name of the source's new mirror")
  static let serversThere = Option.text(
    "reverse-from", "HOST:PORT,…", help: "This cluster as the source reaches it (default: as you do)")
  static let configThere = Option.text(
    "reverse-config", "FILE", kind: .path,
    help: "The source's login to this cluster. Required if this cluster has logins or TLS")

  static let command: Command = Command(
    "switch", summary: "Take over from a running source without losing anything",
    discussion: """
      Makes the source read-only, waits for its last records, transactions and offsets, and takes writes here. A source of
      ours then follows this cluster. If the switch cannot be completed within --timeout, the source takes writes again.
      --source-config needs the right to alter the source's topics (Apache Kafka: its rights).
      """,
    positionals: [MirrorSession.mirror],
    options: [
      MirrorSession.sourceConfig.spec, aborts.spec, writersStopped.spec, noReverse.spec, nameThere.spec,
      serversThere.spec,
      configThere.spec,
    ] + MirrorSession.options,
    examples: [
      Example("streamsocial mirror switch east", "then restart your clients with this cluster's address"),
      Example("streamsocial mirror switch east --abort", "after a switch was interrupted"),
    ], run: run)

  let session: MirrorSession
  let definition: MirrorDefinition
  let source: MirrorAdmin
  let fence: SourceFence

  @Sendable private static func run(_ arguments: Arguments) async throws -> ExitCode {
    let session = try MirrorSession(arguments)
    let definition = try await session.definition()
    guard definition.state.isCopying || definition.state == .switched && !arguments[aborts] else {
      throw ClusterError(
        .refused,
        "this cluster takes writes already. To go back, let the source follow it with `mirror create --rejoin`, and switch there"
      )
    }
    if definition.state == .switched { try await checkTakesWrites(session, definition) }
    let (source, state) = try await session.source(at: definition.servers)
    guard definition.source.isEmpty || state.clusterID == definition.source else {
      throw ClusterError(.refused, "another cluster than the mirror's source answers at \(definition.servers)")
    }
    let fence = try await SourceFence.best(for: source, mirror: session.name)
    let move = MirrorSwitch(session: session, definition: definition, source: source, fence: fence)
    guard arguments[aborts] else { return try await move.carryOut() }
    try await move.abort()
    session.show(["aborted": true], or: ["Aborted. The source takes writes, and this cluster follows it."])
    return .success
  }

  /// The clients may have moved back since an earlier switch.
  private static func checkTakesWrites(_ session: MirrorSession, _ definition: MirrorDefinition) async throws {
    let topics = try await session.admin.state().topics.map(\.name).filter(definition.copies(topic:))
    guard let mark = try await session.admin.marks(ofTopics: topics).values.first(where: { $0.role != .promoted })
    else { return }
    let next = mark.role == .following ? "mirror switch \(mark.mirror)" : "mirror status"
    throw ClusterError(
      .refused,
      "the mirror \(session.name) has ended, and this cluster is read-only again. Next: \(session.place.command(next))")
  }

  private func carryOut() async throws -> ExitCode {
    let arguments = session.arguments
    guard fence != .none || arguments[Self.writersStopped] else {
      throw ClusterError(
        .refused,
        "the source has no authorizer, so it cannot be made read-only. Stop all its writers, and add --writers-stopped")
    }
    let reverse = try await reverseDefinition()
    var (pause, late): (Int64?, [TopicPartition]) = (nil, [])
    var localGroups: [String] = []
    if definition.state.isCopying {
      let (began, ends, status) = try await drainOrAbort()
      localGroups = status.localGroups
      _ = try await session.admin.promote(session.name, to: .switched)
      pause = WallClock.milliseconds - began
      // Our own brokers may still add a marker of an empty transaction, and let no client pass the fence.
      if fence != .mark(session.name) {
        let state = try await source.state()
        late =
          try await source.logEnds(of: topics(in: state), in: state)?.filter { $1 > ends[$0] ?? 0 }.keys.sorted() ?? []
      }
    }
    var lines = [
      late.isEmpty
        ? "Switched, nothing lost." + (pause.map { " Writes paused for \(Text.fixed(Double($0) / 1000, 1)) s." } ?? "")
        : "Switched, but somebody still writes to the source. Its last records are missing here: \(MirrorSession.list(late.map { "\($0)" }))."
    ]
    let running = await groupsWithMembers()
    if !running.isEmpty {
      lines.append(
        "These groups still have members at the source: \(MirrorSession.list(running)). Stop each, then start it here. "
          + "Their offsets follow for ten minutes.")
    }
    if !localGroups.isEmpty {
      lines.append(
        "These groups already run here, so they keep their own offsets: \(MirrorSession.list(localGroups)).")
    }
    var isReversed = false
    if let reverse {
      let (follows, said) = await self.reverse(reverse)
      (isReversed, lines) = (follows, lines + said)
    }
    session.show(
      [
        "switched": true, "pauseSeconds": pause.map { Double($0) / 1000 }.json, "groupsWithMembers": running.json,
        "localGroups": localGroups.json, "reversed": isReversed.json, "writtenAfterSwitch": late.map { "\($0)" }.json,
        "notes": Array(lines.dropFirst()).json,
      ], or: lines)
    return !late.isEmpty ? .invariantViolated : reverse != nil && !isReversed ? .unhealthy : .success
  }

  private func topics(in state: ClusterState, or copies: Set<String> = []) -> [TopicDescription] {
    state.topics.filter { !$0.isInternal && (definition.copies(topic: $0.name) || copies.contains($0.name)) }
  }

  // MARK: the pause

  /// When the source was fenced, where its logs end, and the mirror's last status.
  private typealias Drained = (began: Int64, ends: [TopicPartition: Int64], status: MirrorStatus)

  private func drainOrAbort() async throws -> Drained {
    do { return try await drain() } catch {
      let kind = (error as? ClusterError)?.kind ?? .environment
      guard (try? await abort()) != nil else {
        let words = session.place.command("mirror switch \(session.name) --abort")
        throw ClusterError(kind, "not switched: \(error). The source may still be read-only; to end that: \(words)")
      }
      throw ClusterError(kind, "not switched: \(error). The source takes writes, and this cluster follows it")
    }
  }

  private func drain() async throws -> Drained {
    try await session.admin.set(.switching, of: session.name)
    let asked = WallClock.milliseconds
    // Writers wait only for what they write from now on.
    let before = try await session.wait { status in
      // The source loses nothing with a topic that it has deleted.
      if let trouble = status.troubles.first(where: { !$0.contains(MirrorReport.Trouble.deleted.explanation) }) {
        throw ClusterError(.refused, trouble)
      }
      let isCurrent =
        status.state == MirrorState.switching.rawValue && status.topicsCopiedAt ?? -1 >= asked
        && status.lag ?? .max < 1000
      return isCurrent
        ? nil : "the mirror has not caught up; at least \(Text.grouped(Int(status.missingRecords))) records to go"
    }
    let (began, copies) = (WallClock.milliseconds, Set(before.partitions.map(\.topic)))
    var (fenced, ends): ([String], [TopicPartition: Int64]) = ([], [:])
    var (isFenceKnown, drainedAt): (Bool, Int64?) = (false, nil)
    let last = try await session.wait { status in
      let state = try await source.state()
      let topics = topics(in: state, or: copies)
      // A first entry for a topic ends `allow.everyone.if.no.acl.found` for it, also for reading.
      let expected = fenced + status.partitions.filter { $0.trouble != .deleted }.map(\.topic)
      if let hidden = Set(expected).subtracting(topics.map(\.name)).min() {
        throw ClusterError(
          .refused,
          "the topic \(hidden) has vanished at the source. If it was not deleted, it relies on "
            + "allow.everyone.if.no.acl.found: give its users their rights there explicitly, and repeat the command")
      }
      if topics.map(\.name) != fenced {
        (fenced, isFenceKnown, drainedAt) = (topics.map(\.name), false, nil)
        try await fence.put(on: fenced, source)
      }
      if !isFenceKnown { isFenceKnown = try await fence.isKnown(on: fenced, source, state) }
      guard isFenceKnown else { return "a broker of the source still takes writes" }
      guard let found = try await source.logEnds(of: topics, in: state) else {
        return "a partition of the source has no leader"
      }
      if found != ends { (ends, drainedAt) = (found, nil) }
      if let obstacle = status.obstacle(toSwitchAt: ends) { return obstacle }
      let moment = drainedAt ?? WallClock.milliseconds
      drainedAt = moment
      return status.groupsCopiedAt ?? -1 >= moment ? nil : "the groups' last offsets are not copied yet"
    }
    return (began, ends, last)
  }

  /// The controller refuses the first step after a promotion, so the two clusters never both take writes.
  private func abort() async throws {
    try await session.admin.set(.following, of: session.name)
    let copies = try await session.admin.statuses().first { $0.name == session.name }?.partitions.map(\.topic) ?? []
    try await fence.lift(where: { definition.copies(topic: $0) || copies.contains($0) }, source)
  }

  // MARK: afterwards

  private func groupsWithMembers() async -> [String] {
    let groups = try? await source.nodes.call { broker throws(BrokerError) in
      try await Admin(broker).groups(timeout: .seconds(5))
    }
    return (groups ?? []).filter { definition.copies(group: $0.id) && !["Empty", "Dead", ""].contains($0.state) }.map(
      \.id)
  }

  /// Nil if the source shall not, or cannot, follow this cluster.
  private func reverseDefinition() async throws -> MirrorDefinition? {
    let arguments = session.arguments
    guard fence == .mark(session.name), !arguments[Self.noReverse] else { return nil }
    let name = try MirrorSession(arguments, name: arguments[Self.nameThere], source, session.place).name
    var reverse =
      try await source.definitions().first { $0.name == name && $0.state.isCopying } ?? MirrorDefinition(name: name)
    (reverse.topics, reverse.excluded, reverse.groups) = (definition.topics, definition.excluded, definition.groups)
    reverse.servers =
      arguments.has(Self.serversThere)
      ? arguments[Self.serversThere] : try await session.admin.state(ofTopics: []).servers
    guard ServerAddress.list(reverse.servers) != nil else {
      throw UsageError("--reverse-from must have the form HOST:PORT,HOST:PORT,…", path: arguments.path)
    }
    let own = ClientSecurity.ofThisProcess
    if arguments.has(Self.configThere) {
      reverse.login = try ClientSecurity.portable(file: arguments[Self.configThere])
    } else if own.isEncrypted || own.credentials != nil {
      throw UsageError(
        "the source needs a login to follow this cluster: add --reverse-config FILE, or --no-reverse",
        path: arguments.path)
    }
    return reverse
  }

  private func reverse(_ reverse: MirrorDefinition) async -> (follows: Bool, lines: [String]) {
    do {
      let there = try MirrorSession(session.arguments, name: reverse.name, source, .servers(definition.servers))
      let others = try await MirrorCreation(session: there, source: session.admin).follow(reverse, rejoins: true)
      let outcome = try await MirrorRejoin(session: there).run(others, file: "diverged.jsonl", discards: false)
      guard !outcome.isFollowing else {
        return (true, ["The source now follows this cluster, as the mirror \(reverse.name)."])
      }
      let words = there.place.command("mirror create \(reverse.name) --from \(reverse.servers) --rejoin --discard")
      return (false, ["The source does not follow yet. There, \(outcome.lines[0]) Next: \(words)"])
    } catch {
      return (false, ["The source is read-only, but does not follow this cluster yet: \(error). Repeat the command."])
    }
  }
}
