import ClusterConnection
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Mirroring
import Monitor
import Primitives
import Settings
import Takeover
import Wire

/// `streamsocial mirror switch`: a `Switchover`, and then a `Rejoin` of the source.
enum MirrorSwitch {
  static let reverseName = "successor"
  static let aborts = Option.flag("abort", help: "Roll back an incomplete switchover")
  static let writersStopped = Option.flag(
    "writers-stopped", help: "For a source that cannot be made read-only: nobody writes to it")
  static let keepsDeleted = Option.flag("keep-deleted", help: "Keep mirror topics that the source has deleted")
  static let quick = Option.flag("quick", help: "Compare only the newest records of each partition")
  static let noReverse = Option.flag(
    "no-reverse", help: "Leave the source read-only, and do not let it follow this cluster")
  static let nameThere = Option.text(
    "reverse-name", "NAME", default: reverseName, help: "The name of the source's new mirror")
  static let serversThere = Option.text(
    "reverse-from", "HOST:PORT,…", help: "This cluster as the source reaches it (default: as you do)")
  static let configThere = Option.text(
    "reverse-config", "FILE", kind: .path,
    help: "The source's client properties for this cluster. Required if this cluster uses TLS or SASL")

  static let command: Command = Command(
    "switch", summary: "Switch over from a running source without data loss",
    discussion: """
      Compares all records while producers keep writing. It then makes the source read-only, waits for its last
      records, transactions and offsets, and accepts writes here. A StreamSocial source then mirrors this cluster. If
      a wait exceeds --timeout, the source accepts writes again. --source-config needs permission to read and alter
      the source's topics (Apache Kafka: to alter its ACLs). Exit code 11: the source has accepted records since the
      switchover. 10: it does not mirror this cluster yet.
      """,
    positionals: [MirrorSession.mirror],
    options: [
      MirrorSession.sourceConfig.spec, aborts.spec, writersStopped.spec, noReverse.spec, nameThere.spec,
      serversThere.spec, configThere.spec, keepsDeleted.spec, quick.spec, OpenAccess.option.spec,
    ] + MirrorSession.options,
    examples: [
      Example("streamsocial mirror switch east", "then restart your clients with this cluster's address"),
      Example("streamsocial mirror switch east --abort", "after a switch was interrupted"),
    ], run: run)

  @Sendable private static func run(_ arguments: Arguments) async throws -> ExitCode {
    let session = try MirrorSession(arguments)
    let definition = try await session.definition()
    guard definition.state.isCopying || definition.state == .switched && !arguments[aborts] else {
      throw ClusterError(
        .refused,
        "this cluster takes writes already. To go back, let the source follow it with `mirror create --rejoin`, and switch there"
      )
    }
    let source = try await session.source(at: definition.addresses)
    let pair = try await session.pair(with: source)
    var options = Switchover.Options()
    options.aborts = arguments[aborts]
    options.writersAreStopped = arguments[writersStopped]
    options.keepsDeleted = arguments[keepsDeleted]
    options.depth = arguments[quick] ? .newest : .everything
    let reverse = options.aborts ? nil : try await reverseDefinition(of: definition, session, source.cluster)
    if definition.state.isCopying, !options.aborts {
      _ = try await OpenAccess(session).admit(definition, from: source.cluster)
    }
    let clusters: [RemoteCluster] = options.aborts ? [] : [source.cluster, session.cluster]
    let (losses, areLossesKnown) = await lostRanges(of: definition, in: clusters)
    let outcome = try pair.run(Switchover(definition, options, timeoutMilliseconds: pair.timeoutMilliseconds)).outcome
    guard !options.aborts else {
      session.show(["aborted": true], or: ["Aborted. The source takes writes, and this cluster follows it."])
      return .success
    }
    let late = outcome.writtenAfterSwitch
    let reversal = late.isEmpty ? reverse.map { follow($0, pair.reversed, session) } : nil
    if reversal?.follows == true {
      await MirrorCreation.leaveNote(of: source.cluster, at: session.cluster, called: "The new source")
    }
    var lossNotes = MirrorSession.naming("Unacknowledged data loss from before the switch", losses).map {
      "\($0) To review it: \(session.place.command("losses"))"
    }
    if !areLossesKnown {
      lossNotes.append("Earlier data loss is unknown: run `losses` on both clusters, which needs Describe on each.")
    }
    let isNothingLost = outcome.isNothingLost && losses.isEmpty && areLossesKnown
    let verdict = headline(outcome, hasLosses: !losses.isEmpty, areLossesKnown: areLossesKnown)
    let notes = lossNotes + details(outcome) + (reversal?.lines ?? [])
    let pause: Double? = outcome.pauseMilliseconds.map { Double($0) / 1000 }
    session.show(
      [
        "switched": true, "nothingLost": isNothingLost.json, "pauseSeconds": pause.json,
        "groupsWithMembers": outcome.groupsWithMembers.json, "localGroups": outcome.localGroups.json,
        "reversed": .bool(reversal?.follows == true), "writtenAfterSwitch": late.map(\.description).json,
        "coverage": outcome.coverage.json, "localTopics": outcome.localTopics.json,
        "localRights": outcome.localRights.map(\.summary).json, "notes": notes.json,
        "comparedOffsets": outcome.comparedOffsets.json,
      ], or: [verdict + (pause.map { " Writes paused for \(Text.fixed($0, 1)) s." } ?? "")] + notes)
    return !late.isEmpty ? .invariantViolated : reversal?.follows == false ? .unhealthy : .success
  }

  /// The unacknowledged losses in the mirror's topics. A comparison cannot find a hole that both clusters have.
  private static func lostRanges(of definition: MirrorDefinition, in clusters: [RemoteCluster]) async
    -> (ranges: [String], areKnown: Bool)
  {
    var reports: [[DataLossView]?] = []
    for cluster in clusters { reports.append(await Losses.reported(by: cluster)) }
    let losses: [DataLossView] = reports.flatMap { $0 ?? [] }
    let mirrored = losses.filter { $0.group == nil && ($0.topic.isEmpty || definition.copies(topic: $0.topic)) }
    return (Set(mirrored.map(\.place)).sorted(), reports.allSatisfy { $0 != nil })
  }

  private static func headline(_ outcome: Switchover.Outcome, hasLosses: Bool, areLossesKnown: Bool) -> String {
    if outcome.isNothingLost, hasLosses { return "Switched, but data loss was reported before." }
    if outcome.isNothingLost, areLossesKnown { return "Switched, nothing lost." }
    if outcome.writtenAfterSwitch.isEmpty { return "Switched, but not everything could be checked." }
    return "Switched, but somebody still writes to the source. Its last records are missing here: "
      + "\(outcome.writtenAfterSwitch.listed)."
  }

  private static func details(_ outcome: Switchover.Outcome) -> [String] {
    let naming = MirrorSession.naming
    var lines = ["The switch covers \(outcome.coverage.contents). Passwords and quotas are not copied."]
    let moment = outcome.pauseMilliseconds == nil ? "" : " before the pause"
    lines.append(
      outcome.comparedOffsets.map {
        "Compared the records at \(MirrorSession.count(Int($0), "offset"))\(moment), and then the logs' ends."
      } ?? "This run has compared only the logs' ends. `mirror verify` compares the records.")
    lines += outcome.coverage.lines
    lines += naming("These groups still have members at the source", outcome.groupsWithMembers).map {
      $0 + " Stop each, then start it here. Their offsets follow for ten minutes."
    }
    lines += naming("These groups already run here, so they keep their own offsets", outcome.localGroups)
    lines += naming("The source did not have these topics", outcome.localTopics)
    lines += naming("The source did not have these ACLs", outcome.localRights.map(\.summary))
    return lines + MirrorSession.notes(outcome.notes)
  }

  // MARK: the other direction

  /// Nil if the source shall not, or cannot, follow this cluster.
  private static func reverseDefinition(
    of definition: MirrorDefinition, _ session: MirrorSession, _ source: RemoteCluster
  )
    async throws -> MirrorDefinition?
  {
    let arguments = session.arguments
    guard !arguments[noReverse] else { return nil }
    do { _ = try await source.mirrorStatuses() } catch BrokerError.unsupported { return nil }
    let name = arguments[nameThere]
    try session.check(name: name)
    var reverse =
      try await source.mirrorDefinitions().first { $0.name == name && $0.state.isCopying }
      ?? MirrorDefinition(name: name)
    reverse.topics = definition.topics
    reverse.excluded = definition.excluded
    reverse.groups = definition.groups
    reverse.servers =
      arguments.has(Self.serversThere)
      ? arguments[Self.serversThere] : try await session.cluster.addresses().joined(separator: ",")
    guard ServerAddress.list(reverse.servers) != nil else {
      throw UsageError("--reverse-from must have the form HOST:PORT,HOST:PORT,…", path: arguments.path)
    }
    if arguments.has(Self.configThere) {
      reverse.login = try ClientSecurity.portable(file: arguments[Self.configThere])
    } else if MirrorSession.isSecure {
      throw UsageError(
        "the source needs credentials to follow this cluster: add --reverse-config FILE, or --no-reverse",
        path: arguments.path)
    }
    return try await OpenAccess(session).admit(reverse: reverse, at: source)
  }

  private static func follow(_ reverse: MirrorDefinition, _ pair: ClusterPair, _ session: MirrorSession)
    -> (follows: Bool, lines: [String])
  {
    do {
      let rejoin = try MirrorRejoin(
        reverse, pair, discards: false, keepsDeleted: session.arguments[keepsDeleted], depth: .newest)
      let lines = rejoin.changes.map { "The old cluster reports: \($0)" }
      if rejoin.isFollowing {
        return (true, lines + ["The source now follows this cluster, as the mirror \(reverse.name)."])
      }
      let words =
        "mirror create \(reverse.name) --from \(reverse.servers) --rejoin --discard"
        + session.typed(configThere, as: "source-config")
      return (false, lines + ["The source does not follow yet. Next: \(pair.here.command(words))"])
    } catch {
      return (
        false, ["The source is read-only, but does not follow this cluster yet. Repeat the switch. Reason: \(error)"]
      )
    }
  }
}
