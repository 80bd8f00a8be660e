import CommandLineTool
import Primitives

extension TopScreen {
  /// The same facts on one line for logs and pipes, as `name=value` with `?` for unknown.
  public static func line(_ report: MonitorReport) -> String {
    let model = report.model
    let serving = model.brokers.count(where: \.serves)
    var words = [
      Timestamp.wholeSeconds(milliseconds: model.at), model.verdict.word.rawValue.uppercased(),
      "brokers=\(serving)/\(model.brokers.count)",
      "controller=\(model.controller.id.map { "\($0)" } ?? "?")", "tolerates=\(number(model.tolerance.failures))",
      "offline=\(number(model.partitions.offline))", "under_min_isr=\(number(model.partitions.underMinISR))",
      "under_replicated=\(number(model.partitions.underReplicated))",
      "events_in=\(number(model.traffic.eventsInPerSecond))", "events_out=\(number(model.traffic.eventsOutPerSecond))",
      "produce_p50_ms=\(number(model.canary.producePercentile50))",
      "produce_max_ms=\(number(model.canary.produceMax))",
      "lag=\(model.totalLag.map { "\($0)" } ?? "?")",
    ]
    if model.racks != nil { words.append("tolerates_racks=\(number(model.tolerance.racks))") }
    if let moves = model.moves, moves.isUnderWay { words.append("moves_left=\(moves.left)") }
    let alerts = report.alerts.firing.map { alert in
      alert.subject.map { "\(alert.name)(\(Phrase.clean($0).split(separator: " ").joined(separator: "_")))" }
        ?? alert.name
    }
    if !alerts.isEmpty { words.append("alerts=\(alerts.joined(separator: ","))") }
    return words.joined(separator: " ")
  }

  private static func number(_ value: Int?) -> String { value.map { "\($0)" } ?? "?" }
  private static func number(_ value: Double?) -> String { value.map { Text.number($0, digits: 1) } ?? "?" }
}
