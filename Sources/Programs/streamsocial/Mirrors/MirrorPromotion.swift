import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Mirroring
import Primitives
import Settings
import Takeover
import Wire

/// `streamsocial mirror promote`.
enum MirrorPromotion {
  static let command: Command = Command(
    "promote", summary: "Fail over to this cluster after the source is lost",
    discussion: """
      Records that were not copied yet stay at the source, and open transactions are aborted. If the source still runs,
      use `mirror switch`, which loses nothing.
      """,
    positionals: [MirrorSession.mirror], options: [OpenAccess.option.spec] + MirrorSession.options,
    examples: [Example("streamsocial mirror promote east", "says up to which moment all records are here")], run: run)

  @Sendable private static func run(_ arguments: Arguments) async throws -> ExitCode {
    let session = try MirrorSession(arguments)
    let definition = try await session.definition()
    if !definition.state.isCopying { try await refuseIfReplaced(session) }
    try await OpenAccess(session).admitPromotion()
    let pair = try await session.pair(with: nil)
    guard let outcome = try pair.run(Promotion(definition)).outcome else { throw session.unknown }
    var lines = claim(outcome) + limits(outcome, definition)
    if outcome.silentPartitions > 0 {
      lines.append(
        "No leader answers for \(MirrorSession.count(outcome.silentPartitions, "partition")), so transactions there "
          + "are not named. Repeat the command when this shows all leaders: \(session.place.command("status"))")
    }
    let servers = try await session.cluster.addresses().joined(separator: ",")
    let ours = MirrorSession.isSecure ? " --source-config FILE_FOR_THIS_CLUSTER" : ""
    let theirs = await session.mirrorsWithLogin().contains(session.name) ? " --command-config FILE_FOR_THE_SOURCE" : ""
    let rejoin =
      "mirror create \(MirrorSwitch.reverseName) --from \(servers) --rejoin\(definition.filterOptions)\(ours) "
      + "-b \(Shell.word(definition.servers))\(theirs)"
    lines.append("Keep writers away from the source. When it is back: \(Shell.command(rejoin))")
    session.show(outcome.status.json(problems: outcome.problems, absentTopics: outcome.absentTopics), or: lines)
    return .success
  }

  /// After a failback, the name of an old mirror must not seem to make this cluster take writes.
  private static func refuseIfReplaced(_ session: MirrorSession) async throws {
    let all = try await session.cluster.mirrorStatuses()
    guard all.contains(where: { $0.name == session.name && $0.word == .promoted && !$0.takesWrites }),
      let other = all.first(where: { $0.word != .promoted })
    else { return }
    throw ClusterError(
      .refused,
      "the mirror \(session.name) has ended, and this cluster follows \(other.servers) as the mirror \(other.name). "
        + "To take writes: \(session.place.command("mirror promote \(other.name)"))")
  }

  private static func claim(_ outcome: Promotion.Outcome) -> [String] {
    let status = outcome.status
    let missing = Int(status.missingRecords)
    let later =
      missing > 0
      ? "At least \(MirrorSession.count(missing, "later record")) missing." : "Later records may be missing."
    let times = [status.groupsCopiedAt, status.rightsCopiedAt].map { $0.map(MirrorSession.time) ?? "an unknown time" }
    return ["Promoted. \(status.completeness(despite: outcome.problems)) \(later)"] + outcome.problems.map { "- \($0)" }
      + [
        "That covers the records of \(MirrorSession.count(status.topicCount, "topic")) that the mirror's principal could see. "
          + "Groups' offsets were last copied at \(times[0]), and ACLs at \(times[1])."
      ]
  }

  private static func limits(_ outcome: Promotion.Outcome, _ definition: MirrorDefinition) -> [String] {
    var lines = definition.filterOptions.isEmpty ? [] : ["The mirror had these filters:\(definition.filterOptions)"]
    lines += MirrorSession.naming("ACLs name these topics, but they are not here", outcome.absentTopics)
    lines += MirrorSession.naming(
      "These groups have read here, so their offsets are not the source's", outcome.status.localGroups)
    if outcome.status.knownGroupCount != 0 {
      lines.append(
        "A group's offsets may be newer than the records, so what it wrote for its last inputs may be missing.")
      lines.append("In a share group, that includes dead letters. \(Coverage.whatRepeats)")
    }
    let partial = outcome.partialTransactions
    if !partial.isEmpty { lines.append("Readers may see only a part of these producers' last transactions:") }
    let producers: [String] = partial.map { transaction in
      let parts = [(transaction.abortedIn, "aborted now"), (transaction.endedIn, "ended at the source")]
        .filter { !$0.0.isEmpty }.map { "in \($0.0.listed) (\($0.1))" }
      return "producer \(transaction.producer) \(parts.joined(separator: ", and "))"
    }
    return lines + MirrorSession.bullets(producers) + MirrorSession.notes(outcome.status.notes)
  }
}

extension MirrorDefinition {
  /// The options of `mirror create` that give these filters, each after a space.
  var filterOptions: String {
    [("topic", topics), ("exclude", excluded), ("group", groups)].flatMap { option, patterns in
      patterns.map { " --\(option) \(Shell.word($0))" }
    }.joined()
  }
}
