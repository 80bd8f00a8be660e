import CommandLineTool
import JSON
import Primitives
import Security
import Settings
import Takeover

/// `streamsocial mirror verify`.
enum MirrorVerification {
  static let quick = Option.flag("quick", help: "Compare only the newest records of each partition")

  static let command: Command = Command(
    "verify", summary: "Compare a mirror's records, offsets and ACLs with the source",
    discussion: """
      Reads every record in both clusters, and changes nothing. Writers may go on. After a switch or a promotion, it also
      finds records that only the source has. --timeout limits each wait, not the whole comparison.
      Exit code 11: something differs. 10: nothing differs, but something could not be seen.
      """,
    positionals: [MirrorSession.mirror],
    options: [MirrorSession.sourceConfig.spec, quick.spec] + MirrorSession.options,
    examples: [Example("streamsocial mirror verify east", "before you rely on the mirror, or delete its source")],
    run: run)

  @Sendable private static func run(_ arguments: Arguments) async throws -> ExitCode {
    let session = try MirrorSession(arguments)
    let definition = try await session.definition()
    let pair = try await session.pair(with: session.source(at: definition.addresses))
    let depth: ComparisonDepth = arguments[quick] ? .newest : .everything
    let outcome = try pair.run(Verification(definition, depth: depth, timeoutMilliseconds: pair.timeoutMilliseconds))
      .outcome
    let coverage = outcome.coverage
    let differences = outcome.differences

    let verdict = !differences.isEmpty ? "Different." : coverage.unseen.isEmpty ? "Equal." : "Equal where visible."
    let offsets = (arguments[quick] ? "the newest " : "") + MirrorSession.count(Int(outcome.comparedOffsets), "offset")
    let contents = definition.state.isCopying ? coverage.contents : MirrorSession.count(coverage.topics, "topic")
    var lines = ["\(verdict) Compared the records at \(offsets) of \(contents)."]
    lines += MirrorSession.bullets(differences)
    lines += coverage.lines
    let shorter = outcome.shorterPartitions.map(\.description)
    lines += MirrorSession.naming("The source still has old records that were deleted here in", shorter)
    lines += MirrorSession.naming("These groups run, so their offsets were not compared", outcome.runningGroups)
    lines += MirrorSession.naming("Only this cluster has these ACLs", outcome.localRights.map(\.summary))
    if !definition.state.isCopying {
      lines.append("The mirror has ended, so groups' offsets and ACLs were not compared.")
    } else if !differences.isEmpty {
      let words = "mirror create \(session.name) --from \(Shell.word(definition.servers)) --rejoin"
      lines.append("If records differ, this saves them and copies the source's: \(pair.here.command(words))")
    }
    session.show(
      [
        "equal": differences.isEmpty.json, "comparedOffsets": outcome.comparedOffsets.json,
        "differences": differences.json, "coverage": coverage.json, "runningGroups": outcome.runningGroups.json,
        "shorterPartitions": shorter.json, "localRights": outcome.localRights.map(\.summary).json,
      ], or: lines)
    return !differences.isEmpty ? .invariantViolated : coverage.unseen.isEmpty ? .success : .unhealthy
  }
}
