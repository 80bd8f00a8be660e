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
  private static let dismiss = Option.repeated(
    "dismiss", "COPY", help: "Only stop waiting for a copy that an erasure has named, and that you accept or deleted")

  /// For `up` and `platform`.
  static let continuously = Option.flag(
    "erase", help: "Erase deleted posts and accounts from the logs and results (the default)")
  static let never = Option.flag("no-erase", help: "Keep deleted posts and accounts in the logs and results")
  static let platformOptions = [continuously.spec, never.spec] + EraserOptions.specs

  /// The arguments of the platform's eraser. Nil if there is to be none.
  static func eraserWords(_ arguments: Arguments) throws -> [String]? {
    guard !arguments[continuously] || !arguments[never] else {
      throw UsageError("give either --erase or --no-erase", path: arguments.path)
    }
    let words = try EraserOptions.words(arguments)
    return arguments[never] ? nil : words
  }

  /// Whether the arguments ask for an eraser, instead of leaving it to the default.
  static func isRequested(_ arguments: Arguments) throws -> Bool {
    try eraserWords(arguments).map { arguments[continuously] || !$0.isEmpty } ?? false
  }

  /// The same options for a supervisor in the background.
  static func passedOn(_ arguments: Arguments) throws -> [String] { try eraserWords(arguments) ?? ["--no-erase"] }

  static let command: Command = Command(
    "erase", summary: "Erase deleted posts and accounts from logs, mirrors and materialized views (GDPR)",
    discussion: """
      Copies each partition without the deleted and replaced texts to the topic user-actions-history, and deletes the old
      records. This cannot be undone. The platform goes on meanwhile, and results can still be rebuilt. Other programs that
      read user-actions from its start must read that topic first. Nothing is deleted while a group or a mirror lacks
      records. You can interrupt the command, and run it again.

      Without --now it does only the steps that are due, as `up` and `platform` do continuously. The exit code is 10
      while a copy that it cannot reach, such as a former bucket, may have the text.
      """,
    options: [now.spec, timeout.spec] + EraserOptions.specs + [
      forget.spec, forgetBucket.spec, dismiss.spec, SharedOptions.bootstrapServers.spec, SharedOptions.output.spec,
    ] + SharedOptions.platform,
    examples: [
      Example("streamsocial erase --now", "everything that was deleted so far"),
      Example("streamsocial erase --now --ignore-group old-report", "although this group has not read everything"),
    ]
  ) { arguments in
    let results = try SharedOptions.results(arguments)
    let servers = try await PlatformWatch.servers(arguments)
    if [arguments.has(forget), arguments.has(forgetBucket), arguments.has(dismiss)].count(where: { $0 }) > 1 {
      throw UsageError("give only one of --forget-mirror, --forget-bucket and --dismiss", path: arguments.path)
    }
    if arguments.has(forget) {
      let mirror = arguments[forget]
      try await RemoteCluster(servers: servers, timeout: .seconds(30)).ask { try KnownMirrors.forget(mirror, at: $0) }
      return confirm(forgotten: mirror, "Erasure no longer waits for a mirror at \(mirror).", arguments)
    }
    var options = try EraserOptions(
      arguments, servers: servers, results: results, dataDirectory: arguments[SharedOptions.dataDirectory])
    let notes = Eraser(options) { false }
    if arguments.has(forgetBucket) {
      let url = arguments[forgetBucket]
      let cluster = RemoteCluster(servers: servers, timeout: .seconds(30))
      let recorded: String = try await cluster.ask { try FormerBuckets.forget(url, at: $0) }
      try await WorkerThread.run { try notes.dismiss(formerBucket: recorded) }
      return confirm(forgotten: url, "Erasure no longer reports the former bucket \(url)", arguments)
    }
    if arguments.has(dismiss) {
      let names: [String] = arguments[dismiss]
      try await WorkerThread.run { try notes.dismiss(names) }
      let list: String = names.joined(separator: ", ")
      return confirm(forgotten: list, "Erasure no longer waits for \(list).", arguments)
    }
    (options.isImmediate, options.periods.forDisks) = (arguments[now], Int64(arguments[timeout] * 1000))
    let report = try await run(options)
    Terminal.print(arguments[SharedOptions.output] == "json" ? json(report).text() : text(report))
    guard !report.remaining.isEmpty else { return .success }
    Terminal.printError(report.pendingAdvice)
    return .unhealthy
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

  private static func text(_ report: Eraser.Report) -> String {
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
      (report.remaining.isEmpty ? "" : "Earlier deletions are erased\(report.exception).\n")
        + "The next step is due at \(EraserOptions.text(time: until)). To skip the waiting periods, add --now."
    }
  }

  private static func json(_ report: Eraser.Report) -> JSON {
    var (erased, due) = (Int64?.none, Int64?.none)
    switch report.outcome {
    case .erased(let until): erased = until
    case .waiting(let until): due = report.isStandby ? nil : until
    }
    let known: KnownCopies = report.known
    return [
      "remaining_copies": report.remaining.json,
      "erased_until": erased.json, "next_step": due.json, "blanked_records": report.blankedRecords.json,
      "standby": report.isStandby.json, "buckets_with_old_versions": known.bucketsWithVersions.json,
      "reports_with_evidence": report.reportsWithEvidence.json,
      "clusters_with_detached_bucket": known.clustersWithDetachedBucket.json,
      "former_buckets": known.formerBuckets.json, "former_results": known.formerResults.json,
      "partitions_with_gaps": known.partitionsWithGaps.json,
      "partitions_with_misplaced_events": known.partitionsWithMisplacedEvents.json,
      "other_platform_groups": known.otherPlatforms.groups.json,
      "other_platform_topics": known.otherPlatforms.topics.json,
      "other_platform_schemas": known.otherPlatforms.schemas.json,
    ]
  }
}
