import ClusterConnection
import ClusterHost
import CommandLineTool
import Eraser
import Erasure
import JSON
import KafkaClient

/// `streamsocial erase`: removes what users have deleted from the logs and the results.
enum EraseCommand {
  private static let now = Option.flag("now", help: "Skip the waiting periods, and end when the bytes are gone")
  private static let timeout = Option.seconds(
    "timeout", default: 900, help: "How long to wait for the brokers to remove old segments, or for another erasure")
  private static let forget = Option.text(
    "forget-mirror", "HOST:PORT,…", help: "Only remove the note of a mirror that is gone")
  private static let forgetBucket = Option.text(
    "forget-bucket", "URL", help: "Only stop reporting a former bucket, after you have deleted its backup")

  /// For `up` and `platform`.
  static let continuously = Option.flag(
    "erase", help: "Erase deleted posts and accounts from the logs and results; this moves the logs' start")
  static let platformOptions = [continuously.spec] + EraserOptions.specs

  /// The arguments of the platform's eraser. Nil if there is to be none.
  static func eraserWords(_ arguments: Arguments) throws -> [String]? {
    let words = try EraserOptions.words(arguments)
    guard arguments[continuously] || words.isEmpty else {
      throw UsageError("\(words[0]) needs --erase", path: arguments.path)
    }
    return arguments[continuously] ? words : nil
  }

  /// The same options for a supervisor in the background.
  static func passedOn(_ arguments: Arguments) throws -> [String] {
    try eraserWords(arguments).map { ["--erase"] + $0 } ?? []
  }

  static let command: Command = Command(
    "erase", summary: "Erase deleted posts and accounts from logs, mirrors and materialized views (GDPR)",
    discussion: """
      Copies each partition without the deleted and replaced texts to the topic user-actions-history, and deletes the old
      records. This cannot be undone. The platform goes on meanwhile, and results can still be rebuilt. Other programs that
      read user-actions from its start must read that topic first. Nothing is deleted while a group or a mirror lacks
      records. You can interrupt the command, and run it again.

      Without --now it does only the steps that are due, so run it every day. `platform --erase` does that for you.
      """,
    options: [now.spec, timeout.spec] + EraserOptions.specs + [
      forget.spec, forgetBucket.spec, SharedOptions.bootstrapServers.spec, SharedOptions.output.spec,
    ] + SharedOptions.platform,
    examples: [
      Example("streamsocial erase --now", "everything that was deleted so far"),
      Example("streamsocial erase --now --ignore-group old-report", "although this group has not read everything"),
    ]
  ) { arguments in
    let results = try SharedOptions.results(arguments)
    let servers = try await PlatformWatch.servers(arguments)
    if arguments.has(forget), arguments.has(forgetBucket) {
      throw UsageError("give either --forget-mirror or --forget-bucket", path: arguments.path)
    }
    if arguments.has(forget) {
      let mirror = arguments[forget]
      try await RemoteCluster(servers: servers, timeout: .seconds(30)).ask { try KnownMirrors.forget(mirror, at: $0) }
      return confirm(forgotten: mirror, "Erasure no longer waits for a mirror at \(mirror).", arguments)
    }
    if arguments.has(forgetBucket) {
      let url = arguments[forgetBucket]
      try await RemoteCluster(servers: servers, timeout: .seconds(30)).ask { try FormerBuckets.forget(url, at: $0) }
      return confirm(forgotten: url, "Erasure no longer reports the former bucket \(url)", arguments)
    }
    var options = try EraserOptions(
      arguments, servers: servers, results: results, dataDirectory: arguments[SharedOptions.dataDirectory])
    (options.isImmediate, options.periods.forDisks) = (arguments[now], Int64(arguments[timeout] * 1000))
    let report = try await run(options)
    if let warning = report.backupWarning { Terminal.printError("warning: \(warning)") }
    Terminal.print(arguments[SharedOptions.output] == "json" ? json(report).text() : text(report, arguments))
    return .success
  }

  private static func confirm(forgotten: String, _ text: String, _ arguments: Arguments) -> ExitCode {
    let json: JSON = ["forgotten": forgotten.json]
    Terminal.print(arguments[SharedOptions.output] == "json" ? json.text() : text)
    return .success
  }

  private static func run(_ options: EraserOptions) async throws -> Eraser.Report {
    let stop = Signals.terminationFlag()
    do {
      return try await WorkerThread.run {
        var (line, printed) = (ProgressLine(), (text: "", at: ContinuousClock.now))
        defer { line.clear() }
        let eraser = Eraser(options) { stop.isRaised }
        return try eraser.run { text in
          line.show(text)
          guard !Terminal.errorIsTerminal, text != printed.text, .now - printed.at >= .seconds(5) else { return }
          printed = (text, .now)
          Terminal.printError(text)
        }
      }
    } catch is CancellationError {
      throw ClusterError(
        .notPossible, "the erasure was interrupted. No living post is lost. To complete it, run the command again")
    } catch let error
      where error is ErasureError || error is KnownMirrors.Unreachable || error is ErasureRefusal
      || error is CopiesSetAside
    {
      let isLate = if case ErasureError.stillOnDisk = error { true } else { false }
      throw ClusterError(isLate ? .timeout : .notPossible, "not erased: \(error)\(options.advice(for: error))")
    }
  }

  private static func text(_ report: Eraser.Report, _ arguments: Arguments) -> String {
    switch (report.outcome, report.isStandby) {
    case (.erased(let until), false):
      "Records blanked: \(Text.grouped(report.blankedRecords))\n\(report.scope)\n" + report.evidenceLine
        + "Everything that was deleted before \(EraserOptions.text(time: until)) is erased\(report.exception)."
    case (.erased(let until), true):
      "\(report.scope)\n"
        + "This region stands by. What was deleted before \(EraserOptions.text(time: until)) is erased from its results"
        + "\(report.exception).\nTo erase newer deletions, run this command at the source, and then here."
    case (.waiting, true):
      "This region stands by, and nothing is erased yet. Run this command at the source, and then here."
    case (.waiting(let until), false):
      "The next step is due at \(EraserOptions.text(time: until)). To skip the waiting periods, add --now."
    }
  }

  private static func json(_ report: Eraser.Report) -> JSON {
    var (erased, due) = (Int64?.none, Int64?.none)
    switch report.outcome {
    case .erased(let until): erased = until
    case .waiting(let until): due = report.isStandby ? nil : until
    }
    return [
      "erased_until": erased.json, "next_step": due.json, "blanked_records": report.blankedRecords.json,
      "standby": report.isStandby.json, "buckets_with_old_versions": report.bucketsWithVersions.json,
      "reports_with_evidence": report.reportsWithEvidence.json,
      "clusters_with_detached_bucket": report.clustersWithDetachedBucket.json,
      "former_buckets": report.formerBuckets.json, "former_results": report.formerResults.json,
      "partitions_with_gaps": report.partitionsWithGaps.json,
      "partitions_with_misplaced_events": report.partitionsWithMisplacedEvents.json,
      "other_platform_groups": report.otherPlatforms.groups.json,
      "other_platform_topics": report.otherPlatforms.topics.json,
      "other_platform_schemas": report.otherPlatforms.schemas.json,
    ]
  }
}
