import ClusterHost
import CommandLineTool
import Consumers
import JSON
import Lab
import Results
import Sinks
import Social
import Synchronization

/// `streamsocial verify`: checks the consumers' results against the log.
enum Verify {
  static let command: Command = Command(
    "verify", summary: "Verify the materialized views (results) against the log",
    discussion: """
      Reads the platform's topics from the beginning, recomputes each table with independent code, and compares. The
      platform can keep running, because each view is compared up to its own offset. It sorts in temporary files
      in $SQLITE_TMPDIR, $TMPDIR or /var/tmp, which need a few KB per event of the largest partition, and with
      PostgreSQL also room for all results. Exit code 11: there are differences.
      """,
    options: [SharedOptions.bootstrapServers.spec, SharedOptions.output.spec] + SharedOptions.platform,
    examples: [
      Example("streamsocial verify", "the platform of the cluster in ./.streamsocial"),
      Example("streamsocial verify -b kafka-1:9092 --data-dir /var/lib/streamsocial", "a platform on any Kafka cluster"),
    ]
  ) { arguments in
    let servers = try await PlatformWatch.servers(arguments)
    let place = try SharedOptions.results(arguments)
    let check = ResultsCheck(bootstrapServers: servers, results: place)
    let line = Mutex(ProgressLine())
    let counts = try await PlatformTopics.counts(on: servers, creating: false)
    guard try hasResults(place) else {
      throw ClusterError(.notPossible, "there are no results in \(place). Name the platform with --data-dir or --database")
    }
    let outcome: Result<[ResultsCheck.Finding], any Error>
    do {
      outcome = .success(
        try await check.run(counts) { done, all in line.withLock { $0.show("\(done) of \(all) partitions compared") } })
    } catch { outcome = .failure(error) }
    line.withLock { $0.clear() }
    var findings = try outcome.get()
    // A difference may be the log's fault. The results are then the better copy.
    let suspects = SocialTopic.allCases.filter { topic in
      findings.contains { $0.difference != nil && $0.sink.topics.contains(topic) }
    }
    let losses = try await LogLoss.all(in: suspects, on: servers)
    for index in findings.indices where losses.contains(.compacted(findings[index].partition)) {
      findings[index].logIsCompacted = true
    }
    let isRight = findings.allSatisfy { $0.difference == nil }
    let rebuild = ClusterPlace.directory(arguments[SharedOptions.dataDirectory]).command("rebuild CONSUMER")
      + ResultOptions.words(arguments)
    var advice = losses.first.map { "Keep them and back them up, because they may be the only copy of some events: \($0)." }
    for case .compacting(let topic) in losses {
      let alter = "topics alter \(topic.nameInCluster) -c cleanup.policy=delete"
      advice?.append("\nTo stop the compaction: \(SharedOptions.place(arguments).command(alter))")
    }
    let next = advice ?? "To rebuild them: \(rebuild)"
    Terminal.print(arguments[SharedOptions.output] == "json" ? json(findings).text() : text(findings, isRight, next))
    return isRight ? .success : .invariantViolated
  }

  /// Results that are still being built count, too.
  private static func hasResults(_ place: ResultPlace) throws -> Bool {
    switch place {
    case .database(let store): try !store.generations().isEmpty
    case .files(let directory):
      Sink.allCases.contains { LocalFiles.names(in: "\(directory)/\($0.rawValue)")?.contains { $0.hasSuffix(".db") } == true }
    }
  }

  private static func text(_ findings: [ResultsCheck.Finding], _ isRight: Bool, _ advice: String) -> String {
    var table = Table(["CONSUMER", "PARTITION", ">OFFSET", ">BEHIND", "RESULTS"])
    for finding in findings {
      table.add([
        finding.sink.rawValue, "\(finding.partition)", Text.grouped(Int(finding.next)),
        Text.grouped(Int(finding.missing)), words(finding),
      ])
    }
    let unchecked = findings.count { !$0.isChecked }
    let agreement =
      unchecked == 0
      ? "No result differs from the log." : "\(unchecked) of \(findings.count) results could not be compared. No other differs from the log."
    return "\(table.rendered())\n\n" + (isRight ? agreement : "Results differ from the log. \(advice)")
  }

  private static func words(_ finding: ResultsCheck.Finding) -> String {
    if finding.logIsCompacted { return "unknown: corruption or compaction has removed records from the log" }
    if let difference = finding.difference { return "differ: \(difference)" }
    if finding.logStartIsGone { return "unknown: the log no longer has its first records" }
    if finding.isOutdated { return "unknown: from an older version, until they are rebuilt" }
    return finding.next == 0 && finding.missing > 0 ? "none yet" : "equal the log"
  }

  private static func json(_ findings: [ResultsCheck.Finding]) -> JSON {
    .array(
      findings.map { finding in
        [
          "consumer": .string(finding.sink.rawValue), "partition": .string("\(finding.partition)"),
          "offset": .integer(Int(finding.next)), "behind": .integer(Int(finding.missing)),
          "equals_log": finding.isChecked ? .bool(finding.difference == nil) : .null,
          "difference": finding.difference.json,
        ]
      })
  }
}
