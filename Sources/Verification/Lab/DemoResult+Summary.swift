import CommandLineTool

extension DemoResult {
  /// Text for people: the verdict, then the measurements.
  public func summary(coloured: Bool) -> String {
    let word = Terminal.styled(passes ? "PASS" : "FAIL", passes ? .green : .red, when: coloured)
    let reasons = brokenInvariants + missedObjectives
    let headline =
      reasons.isEmpty
      ? "\(word): \(Text.grouped(findings.acknowledged)) events acknowledged, all there, once and in order"
        + (sinks.isEmpty ? "; consumers not checked" : "; the results of \(sinks.count) consumers equal the log")
      : "\(word): \(reasons.joined(separator: "; "))"
    let beside = notes.isEmpty ? [] : [""] + notes.map { "note: \($0)" }
    return ([headline] + beside + ["", counts.rendered(), "", times.rendered(), "", latencies.rendered(), "", chart])
      .joined(
        separator: "\n")
  }

  static func milliseconds(_ value: Double?) -> String {
    guard let value else { return "-" }
    return value >= 10_000 ? "\(Text.fixed(value / 1000, 1)) s" : "\(Text.fixed(value, value < 100 ? 1 : 0)) ms"
  }

  var counts: Table {
    var table = Table([
      ">SENT", ">ACKNOWLEDGED", ">UNKNOWN", ">LOST", ">DUPLICATED", ">REORDERED", ">CONFLICTING", ">CORRUPTED",
    ])
    table.add(
      [
        findings.sent, findings.acknowledged, findings.unknown, findings.lost, findings.duplicated,
        findings.reordered, findings.conflicting, findings.corrupted,
      ].map { Text.grouped($0) })
    return table
  }

  /// The duration of each transition.
  var times: Table {
    var table = Table(["TRANSITION", ">TIME"])
    func add(_ name: String, _ time: Double?) { table.add([name, Self.milliseconds(time)]) }
    add("starting to running, topics ready", readyMilliseconds)
    if let victim {
      let fault = options.fault
      add("broker \(victim) \(fault.began) to its failure detected", detectMilliseconds)
      add("detected to new leaders", electMilliseconds.flatMap { elect in detectMilliseconds.map { elect - $0 } })
      add("\(fault.began) to all partitions acknowledging", measurements.restoreMilliseconds)
      if fault == .kill { add("restarted to accepting connections", startMilliseconds) }
      add("\(fault.ended) to all replicas in sync", inSyncMilliseconds)
    }
    if let growth {
      let shares = growth.replicas.map { "\($0)" }.joined(separator: ", ")
      add("three brokers joined to balanced (replicas: \(shares))", growth.spreadMilliseconds)
      add("told to leave to removed", growth.removalMilliseconds)
    }
    if let shutdownMilliseconds { add("graceful shutdown of all", shutdownMilliseconds) }
    add("longest gap without an acknowledgement", measurements.longestGapMilliseconds)
    add("slowest write", slowestWriteMilliseconds)
    if let consumerStandstillMilliseconds { add("longest standstill of a consumer", consumerStandstillMilliseconds) }
    return table
  }

  var latencies: Table {
    var table = Table(["LATENCY", ">P50", ">P99", ">P99.9", ">MAX"])
    for (name, summary) in [
      ("before the \(options.fault)", measurements.before),
      (options.fault == .kill ? "until the restart" : "during the pause", measurements.during),
      ("after it", measurements.after),
    ] {
      guard let summary else { continue }
      table.add(
        [victim == nil ? "whole run" : name]
          + [summary.p50, summary.p99, summary.p999, summary.max].map { Self.milliseconds($0) })
    }
    return table
  }

  /// A chart of acknowledged events in each second, and the brokers' memory and processor time.
  var chart: String {
    var lines = ["acknowledged each second  \(Sparkline.text(measurements.perSecond))"]
    if let share = worstSecondShare {
      lines.append("worst second              \(Text.fixed(share * 100, 1)) % of the rate")
    }
    if let residentBytesMax {
      lines.append("brokers' memory           \(Text.fixed(Double(residentBytesMax) / 1_048_576, 1)) MB at most")
    }
    if let brokerCPUSeconds { lines.append("brokers' CPU time         \(Text.fixed(brokerCPUSeconds, 1)) s") }
    if let consumerCPUSeconds { lines.append("consumers' CPU time       \(Text.fixed(consumerCPUSeconds, 1)) s") }
    for sink in sinks { lines.append(Text.padded(sink.rawValue, to: 26) + (problem(of: sink) ?? "equals the log")) }
    return lines.joined(separator: "\n")
  }

  /// The same as a Markdown document, with a heading that describes the run.
  public var markdown: String {
    let broker =
      victim.map {
        "broker \($0) (\(options.kill.text)) \(options.fault.began) at \(Text.fixed(killAtSeconds ?? 0, 1)) s"
      } ?? "no broker killed"
    return """
      # Demo: \(passes ? "pass" : "fail")

      Engine `\(options.cluster.engine.rawValue)`, \(Text.grouped(options.rate)) events/s \
      for \(options.durationSeconds) s, seed \(options.seed), \(broker).

      ```
      \(summary(coloured: false))
      ```

      """
  }
}

/// Draws numbers as a line of bars.
public enum Sparkline {
  private static let bars: [Character] = ["▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"]

  /// The bars are relative to the largest value. A space means zero.
  public static func text(_ values: [Int]) -> String {
    guard let top = values.max(), top > 0 else { return String(repeating: " ", count: values.count) }
    return String(values.map { $0 <= 0 ? " " : bars[min(bars.count - 1, $0 * bars.count / (top + 1))] })
  }
}
