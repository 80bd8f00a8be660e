import Checker
import CommandLineTool
import JSON

/// The result of the demo of transactions.
public struct TransferResult: Sendable {
  let options: DemoOptions
  var findings = Ledger.Findings()
  var victim: Int32?
  /// From the fault until every teller had committed a transfer that began after it. Nil if one never did.
  var restoreMilliseconds: Double?
  var medianMilliseconds: Double?
  var slowestMilliseconds: Double?
  var notes: [String] = []
  /// Why the demo could not be completed or checked.
  private let failure: String?

  public init(_ options: DemoOptions, failedWith error: (any Error)? = nil) {
    self.options = options
    failure = error.map { "\($0)" }
  }

  /// `attempts`: those of each teller, in order.
  mutating func measure(_ attempts: [[Teller.Attempt]], fault: Moment?) {
    let commits = attempts.map { $0.filter { $0.outcome == .committed } }
    let times = commits.joined().map { $0.ended.milliseconds(since: $0.began) }.sorted()
    (medianMilliseconds, slowestMilliseconds) = (times.dropFirst(times.count / 2).first, times.last)
    guard let fault else { return }
    let firsts = commits.compactMap { $0.first { $0.began >= fault }?.ended }
    if firsts.count == commits.count { restoreMilliseconds = firsts.max()?.milliseconds(since: fault) }
  }

  private var brokenInvariants: [String] {
    let counts = [
      (findings.lost, "committed transfers are lost"), (findings.partial, "transfers have only one entry"),
      (findings.duplicated, "transfers have an entry twice"), (findings.abortedButRead, "aborted transfers were read"),
      (findings.corrupted, "entries are corrupted"), (findings.wrongBalances, "accounts have a wrong sum"),
    ]
    return counts.filter { $0.0 > 0 }.map { "\(Text.grouped($0)) \($1)" }
  }

  private var missedObjectives: [String] {
    if let failure { return [failure] }
    if findings.committed == 0 { return ["nothing was committed"] }
    return victim != nil && restoreMilliseconds == nil ? ["not all tellers committed again before the end"] : []
  }

  public var exitCode: ExitCode {
    !findings.isRight ? .invariantViolated : missedObjectives.isEmpty ? .success : .objectiveMissed
  }

  /// Text for people: the verdict, then the measurements.
  public func summary(coloured: Bool) -> String {
    let passes = exitCode == .success
    let word = Terminal.styled(passes ? "PASS" : "FAIL", passes ? .green : .red, when: coloured)
    let verdict =
      passes
      ? "\(Text.grouped(findings.committed)) transfers committed, each whole and once; the sums of all "
        + "\(findings.accounts) accounts are right"
      : (brokenInvariants + missedObjectives).joined(separator: "; ")
    var counts = Table(Self.counts.map { ">\($0.name.uppercased().replacing("_", with: " "))" })
    counts.add(Self.counts.map { Text.grouped(findings[keyPath: $0.value]) })
    var times = Table(["MEASURE", ">TIME"])
    if let victim {
      times.add([
        "broker \(victim) \(options.fault.began) to all tellers committing",
        DemoResult.milliseconds(restoreMilliseconds),
      ])
    }
    times.add(["median transfer", DemoResult.milliseconds(medianMilliseconds)])
    times.add(["slowest transfer", DemoResult.milliseconds(slowestMilliseconds)])
    let beside = notes.isEmpty ? [] : [notes.map { "note: \($0)" }.joined(separator: "\n")]
    return (["\(word): \(verdict)"] + beside + [counts.rendered(), times.rendered()]).joined(separator: "\n\n")
  }

  public var markdown: String { "# Transfers between accounts\n\n```\n\(summary(coloured: false))\n```\n" }

  /// Times are in milliseconds, and missing values are null.
  public var json: JSON {
    let head: [(String, JSON)] = [
      ("engine", options.cluster.engine.rawValue.json), ("verdict", .string(exitCode == .success ? "pass" : "fail")),
      ("reasons", (brokenInvariants + missedObjectives).json), ("complete", .bool(failure == nil)),
      ("notes", notes.json),
      ("seed", .string("\(options.seed)")), ("duration_seconds", options.durationSeconds.json),
      ("kill", options.kill.text.json), ("fault", options.fault.rawValue.json), ("victim", victim.json),
      ("accounts", findings.accounts.json), ("restore_ms", restoreMilliseconds.json),
      ("median_transfer_ms", medianMilliseconds.json), ("slowest_transfer_ms", slowestMilliseconds.json),
    ]
    return .object(head + Self.counts.map { ($0.name, findings[keyPath: $0.value].json) })
  }

  private static var counts: [(name: String, value: KeyPath<Ledger.Findings, Int>)] {
    [
      ("committed", \.committed), ("aborted", \.aborted), ("unknown", \.unknown), ("lost", \.lost),
      ("partial", \.partial),
      ("duplicated", \.duplicated), ("aborted_but_read", \.abortedButRead), ("corrupted", \.corrupted),
      ("wrong_balances", \.wrongBalances), ("total", \.total),
    ]
  }
}
