import Checker
import CommandLineTool
import Sinks

/// The results of a demo.
public struct DemoResult: Sendable, Equatable {
  public var options: DemoOptions
  public var findings = Findings()
  public var measurements = Measurements()
  /// The broker that was killed. Nil if none was.
  public var victim: Int32?
  /// From the start of the cluster until all topics had their leaders.
  public var readyMilliseconds: Double = 0
  public var killAtSeconds: Double?
  public var restartAtSeconds: Double?
  public var detectMilliseconds: Double?
  public var electMilliseconds: Double?
  /// From the restart until the broker accepted connections.
  public var startMilliseconds: Double?
  /// From the restart until all replicas were in sync.
  public var inSyncMilliseconds: Double?
  /// The longest time in which a consumer's results did not advance, in the ten seconds after the fault.
  public var consumerStandstillMilliseconds: Double?
  public var shutdownMilliseconds: Double?
  public var residentBytesMax: Int64?
  public var brokerCPUSeconds: Double?
  public var consumerCPUSeconds: Double?
  /// The comparison of the consumers' results with the log, by sink and partition.
  public var results: [ResultsCheck.Finding] = []
  /// Nil unless the cluster was to grow.
  public var growth: GrowthResult?
  /// The largest delay of the load generator itself.
  public var generatorLateMilliseconds: Double = 0
  /// Other errors: a client that gave up, a log that could not be read to its end.
  public var troubles: [String] = []

  /// Why the demo could not be completed or checked. Then nothing was measured.
  var failure: String?

  /// Unplanned events: brokers that ended, were found dead, or were started again.
  public var notes: [String] = []

  package init(_ options: DemoOptions) { self.options = options }

  /// The lowest number of events in a second, as a share of the rate.
  public var worstSecondShare: Double? { measurements.worstShare(rate: options.rate) }

  /// Promises that must hold under any fault, but were broken.
  public var brokenInvariants: [String] {
    func fault(_ count: Int, _ what: String) -> String? { count > 0 ? "\(Text.grouped(count)) \(what)" : nil }
    let faults = [
      fault(findings.lost, "acknowledged events are lost"), fault(findings.duplicated, "events are duplicated"),
      fault(findings.reordered, "events are out of their key's order"),
      fault(findings.conflicting, "offsets contradict each other"),
      fault(findings.corrupted, "records differ from what was sent"),
    ]
    return faults.compactMap { $0 }
      + sinks.compactMap { sink in difference(of: sink).map { "\(sink.rawValue): \($0)" } }
  }

  /// The sinks whose results were compared.
  var sinks: [Sink] { Sink.allCases.filter { sink in results.contains { $0.sink == sink } } }

  /// How a consumer's results differ from the log. Nil if they are equal.
  func problem(of sink: Sink) -> String? { difference(of: sink) ?? delay(of: sink) }

  private func difference(of sink: Sink) -> String? {
    guard let wrong = results.first(where: { $0.sink == sink && $0.difference != nil }) else { return nil }
    return "\(wrong.partition) differs from the log, \(wrong.difference ?? "")"
  }

  /// The number of records that are not in a consumer's results.
  func missing(from sink: Sink) -> Int64 { results.reduce(0) { $1.sink == sink ? $0 + $1.missing : $0 } }

  /// The longest time from when an event was due until it was acknowledged.
  var slowestWriteMilliseconds: Double? {
    [measurements.before, measurements.during, measurements.after].compactMap { $0?.max }.max()
  }

  private func delay(of sink: Sink) -> String? {
    let missing = missing(from: sink)
    return missing > 0 ? "\(Text.grouped(Int(missing))) records are not in the results yet" : nil
  }

  /// Speed goals that were not reached.
  public var missedObjectives: [String] {
    if let failure { return [failure] }
    var missed = troubles + sinks.compactMap { sink in delay(of: sink).map { "\(sink.rawValue): \($0)" } }
    if findings.acknowledged == 0 { missed.append("nothing was acknowledged") }
    guard victim != nil else { return missed }
    guard let restore = measurements.restoreMilliseconds else { return missed + ["not all partitions recovered"] }
    if restore >= 30_000 { missed.append("recovery took \(Text.fixed(restore / 1000, 1)) s; the limit is 30 s") }
    if let killAtSeconds {
      // Only seconds that began after the recovery.
      let first = Int((killAtSeconds + restore / 1000).rounded(.up))
      if let share = measurements.worstShare(rate: options.rate, from: first), share < 0.5 {
        missed.append("a second after recovery had only \(Text.fixed(share * 100, 0)) % of the rate; the limit is 50 %")
      }
    }
    return missed
  }

  public var passes: Bool { findings.holds && brokenInvariants.isEmpty && missedObjectives.isEmpty }

  public var exitCode: ExitCode {
    if !brokenInvariants.isEmpty { return .invariantViolated }
    return missedObjectives.isEmpty ? .success : .objectiveMissed
  }
}
