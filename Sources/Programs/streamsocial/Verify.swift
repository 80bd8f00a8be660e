import ClusterHost
import CommandLineTool
import Consumers
import JSON
import Lab
import Sinks
import Synchronization

/// `streamsocial verify`: checks the consumers' results against the log.
enum Verify {
  static let command: Command = Command(
    "verify", summary: "Compare the consumers' results with the log",
    discussion: """
      Reads the platform's topics from their start, computes with separate code what each table should contain, and
      compares. Consumers and users can continue, because each result is compared with the log up to its own offset.
      Needs memory for the largest partition, about 1 KB an event, and with a database for all counts. Exit code 11: there are differences.
      """,
    options: [SharedOptions.bootstrapServers.spec, SharedOptions.output.spec] + SharedOptions.platform,
    examples: [
      Example("streamsocial verify", "the platform of the cluster in ./.streamsocial"),
      Example("streamsocial verify -b kafka-1:9092 --data-dir /var/lib/streamsocial", "a platform on any Kafka cluster"),
    ]
  ) { arguments in
    let servers = try SharedOptions.servers(arguments)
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
    let findings = try outcome.get()
    let isRight = findings.allSatisfy { $0.difference == nil }
    let rebuild = ClusterPlace.directory(arguments[SharedOptions.dataDirectory]).command("rebuild CONSUMER")
      + ResultOptions.words(arguments)
    Terminal.print(arguments[SharedOptions.output] == "json" ? json(findings).text() : text(findings, isRight, rebuild))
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

  private static func text(_ findings: [ResultsCheck.Finding], _ isRight: Bool, _ rebuild: String) -> String {
    var table = Table(["CONSUMER", "PARTITION", ">OFFSET", ">BEHIND", "RESULTS"])
    for finding in findings {
      table.add([
        finding.sink.rawValue, "\(finding.partition)", Text.grouped(Int(finding.next)),
        Text.grouped(Int(finding.missing)), words(finding),
      ])
    }
    return "\(table.rendered())\n\n\(isRight ? "No result differs from the log." : "Results differ from the log.")"
      + (isRight ? "" : " To rebuild them: \(rebuild)")
  }

  private static func words(_ finding: ResultsCheck.Finding) -> String {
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
