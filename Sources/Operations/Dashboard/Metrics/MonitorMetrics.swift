import BrokerMetrics
import Monitor

/// The monitor's latest report as a page for Prometheus.
///
/// Topics, partitions and consumer groups have the names and labels of `kafka_exporter`, so boards and alert rules for
/// it also work here. Metrics that only this monitor has begin with `streamsocial_`. Unknown values have no sample and
/// are never zero. So a partition without a committed offset has no lag (`kafka_exporter` reports −1).
struct MonitorMetrics {
  /// Beyond this, whole topics are left out, and `streamsocial_metrics_left_out` counts their partitions.
  static let topicPartitionsMax = 5_000

  var report: MonitorReport
  /// All groups with their partitions, by name.
  var groups: [GroupView]
  var version: String

  func page() -> [UInt8] {
    var page = PrometheusWriter()
    writeCluster(&page)
    writeBrokers(&page)
    writeCanary(&page)
    writeAlerts(&page)
    let leftOut = writeTopics(&page)
    writeGroups(&page)
    writeShareGroups(&page)
    writeTransactions(&page)
    writeConsumers(&page)
    writePlatform(&page)
    page.metric("streamsocial_metrics_left_out", .gauge, "Number of items that were left out because the page would be too long, by kind.")
    page.sample(leftOut, PrometheusLabels("of", "topic_partitions"))
    return page.bytes
  }

  // MARK: - The cluster

  private func writeCluster(_ page: inout PrometheusWriter) {
    let model = report.model
    page.metric("streamsocial_build_info", .gauge, "Always 1; the version is a label.")
    page.sample(1, PrometheusLabels("version", version))
    page.metric(
      "streamsocial_monitor_last_round_timestamp_seconds", .gauge, "When the cluster was last checked.")
    page.sample(Double(model.at) / 1_000)
    page.metric("streamsocial_verdict", .gauge, "1 for the present verdict, 0 for the others.")
    for word in Verdict.Word.allCases {
      page.sample(word == model.verdict.word ? 1 : 0, PrometheusLabels("verdict", word.rawValue))
    }
    page.metric(
      "streamsocial_failures_tolerated", .gauge,
      "How many more brokers can fail before acks=all writes are refused; -1 if some are already refused.")
    if model.tolerance.writesBlocked == true {
      page.sample(-1)
    } else if let failures = model.tolerance.failures {
      page.sample(failures)
    }
    page.metric("streamsocial_rack_failures_tolerated", .gauge, "How many racks can fail before acks=all writes are refused.")
    if let racks = model.tolerance.racks { page.sample(racks) }
    page.metric("streamsocial_moves_left", .gauge, "Moves of replicas that are under way or planned.")
    if let moves = model.moves { page.sample(moves.left) }
    page.metric("streamsocial_controller_id", .gauge, "The broker that is the active controller.")
    if let id = model.controller.id { page.sample(Int64(id)) }
    page.metric("streamsocial_partitions", .gauge, "Number of partitions, including internal topics.")
    if let total = model.partitions.total { page.sample(total) }
    page.metric("streamsocial_partitions_troubled", .gauge, "Number of partitions with problems, by kind of problem.")
    for (name, count) in [
      ("offline", model.partitions.offline), ("under_min_isr", model.partitions.underMinISR),
      ("at_min_isr", model.partitions.atMinISR), ("under_replicated", model.partitions.underReplicated),
    ] {
      if let count { page.sample(count, PrometheusLabels("trouble", name)) }
    }
    page.metric("streamsocial_events_per_second", .gauge, "Events written and consumed, without internal topics.")
    if let rate = model.traffic.eventsInPerSecond { page.sample(rate, PrometheusLabels("direction", "in")) }
    if let rate = model.traffic.eventsOutPerSecond { page.sample(rate, PrometheusLabels("direction", "out")) }
  }

  private func writeBrokers(_ page: inout PrometheusWriter) {
    let brokers = report.model.brokers
    page.metric("kafka_brokers", .gauge, "Number of brokers that are part of the cluster and answer.")
    page.sample(brokers.count(where: \.serves))
    page.metric("streamsocial_brokers_expected", .gauge, "Number of brokers that should answer.")
    page.sample(brokers.count)
    page.metric("streamsocial_broker_state", .gauge, "1 for the state that a broker is in, 0 for the others.")
    for broker in brokers {
      let labels = PrometheusLabels("broker", "\(broker.id)")
      for state in BrokerView.State.allCases {
        page.sample(state == broker.state ? 1 : 0, labels.adding("state", state.rawValue))
      }
    }
  }

  private func writeCanary(_ page: inout PrometheusWriter) {
    let canary = report.model.canary
    page.metric(
      "streamsocial_canary_produce_seconds", .summary,
      "Time from sending a test event until all in-sync replicas have acknowledged it, over the last ten seconds.")
    for (quantile, value) in [
      ("0.5", canary.producePercentile50), ("0.99", canary.producePercentile99), ("1", canary.produceMax),
    ] {
      if let value { page.sample(value / 1_000, PrometheusLabels("quantile", quantile)) }
    }
    page.metric(
      "streamsocial_canary_end_to_end_seconds", .summary,
      "Time from sending a test event until it was read back, over the last ten seconds.")
    if let value = canary.endToEndPercentile99 { page.sample(value / 1_000, PrometheusLabels("quantile", "0.99")) }
    page.metric("streamsocial_canary_ok", .gauge, "Whether a broker's latest test event succeeded in time.")
    for broker in canary.brokers {
      if let isOK = broker.ok { page.sample(isOK ? 1 : 0, PrometheusLabels("broker", "\(broker.id)")) }
    }
  }

  private func writeAlerts(_ page: inout PrometheusWriter) {
    page.metric("streamsocial_alerts_firing", .gauge, "Number of firing alerts of the monitor, by name. No sample if none fires.")
    var counts: [(name: String, severity: Severity, count: Int)] = []
    for alert in report.alerts.firing {
      if let index = counts.firstIndex(where: { $0.name == alert.name && $0.severity == alert.severity }) {
        counts[index].count += 1
      } else {
        counts.append((alert.name, alert.severity, 1))
      }
    }
    for (name, severity, count) in counts {
      page.sample(count, PrometheusLabels("name", name).adding("severity", severity.rawValue))
    }
  }
}
