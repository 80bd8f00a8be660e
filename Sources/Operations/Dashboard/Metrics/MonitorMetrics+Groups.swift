import BrokerMetrics
import Monitor
import Primitives

/// The metrics `kafka_consumergroup_…` with the names of `kafka_exporter`, and this monitor's verdict on each group's
/// progress.
extension MonitorMetrics {
  private struct Row {
    var labels: PrometheusLabels
    var committed: Int64?
    var lag: Int64?
  }

  func writeGroups(_ page: inout PrometheusWriter) {
    var partitions: [Row] = []
    var topics: [Row] = []
    for group in groups {
      let labels = PrometheusLabels("consumergroup", group.name)
      let all = group.partitions ?? []
      topics += Self.topics(of: all, labels)
      for one in all {
        let place = labels.adding("topic", one.topic).adding("partition", "\(one.partition)")
        partitions.append(Row(labels: place, committed: one.committed, lag: one.lag))
      }
    }
    let prefix = "kafka_consumergroup_"
    write(
      partitions, &page, prefix + "current_offset", "Offset that a group has committed in a partition.", \.committed)
    write(topics, &page, prefix + "current_offset_sum", "Committed offsets, over a topic's partitions.", \.committed)
    write(partitions, &page, prefix + "lag", "Events of a partition that a group has not committed.", \.lag)
    write(topics, &page, prefix + "lag_sum", "Events that a group has not committed, over a topic's partitions.", \.lag)

    page.metric(prefix + "members", .gauge, "Members of a group.")
    for group in groups {
      if let members = group.members { page.sample(members, PrometheusLabels("consumergroup", group.name)) }
    }
    page.metric(
      "streamsocial_consumergroup_lag_seconds", .gauge, "Age of the oldest event that a group has not committed.")
    for group in groups {
      if let lag = group.lagMilliseconds { page.sample(lag / 1_000, PrometheusLabels("consumergroup", group.name)) }
    }
    page.metric(
      "streamsocial_consumergroup_missed_records", .gauge, "Offsets that were deleted before a group read them.")
    for group in groups {
      if let missed = group.missed { page.sample(missed, PrometheusLabels("consumergroup", group.name)) }
    }
    page.metric(
      "streamsocial_consumergroup_stuck_offset", .gauge,
      "Offset at which a STALLED or STOPPED group is stuck, in the partition that has waited longest.")
    for group in groups {
      guard let stuck = group.stuck, let offset = stuck.unreadOffset else { continue }
      let labels = PrometheusLabels("consumergroup", group.name).adding("topic", stuck.topic)
      page.sample(offset, labels.adding("partition", "\(stuck.partition)"))
    }
    page.metric(
      "streamsocial_consumergroup_progress", .gauge,
      "1 for the present verdict on a group, 0 for the others. It depends on the trend of commits and lag, not on a limit.")
    for group in groups {
      let labels = PrometheusLabels("consumergroup", group.name)
      for progress in GroupView.Progress.allCases {
        page.sample(progress == group.progress ? 1 : 0, labels.adding("progress", progress.rawValue))
      }
    }
  }

  /// Sums over the partitions of each topic. A sum is missing if one of its parts is unknown. Partitions without a
  /// committed offset add only their lag.
  private static func topics(of partitions: [GroupView.Partition], _ labels: PrometheusLabels) -> [Row] {
    var rows: [Row] = []
    var current: String?
    for one in partitions where one.committed != nil || one.lag != nil {
      if current != one.topic {
        current = one.topic
        rows.append(Row(labels: labels.adding("topic", one.topic), committed: nil, lag: 0))
      }
      if let committed = one.committed {
        rows[rows.count - 1].committed = (rows[rows.count - 1].committed ?? 0).adding(clamping: committed)
      }
      rows[rows.count - 1].lag = sum(rows[rows.count - 1].lag, one.lag)
    }
    return rows
  }

  private static func sum(_ a: Int64?, _ b: Int64?) -> Int64? {
    guard let a, let b else { return nil }
    let (sum, overflow) = a.addingReportingOverflow(b)
    return overflow ? nil : sum
  }

  private func write(
    _ rows: [Row], _ page: inout PrometheusWriter, _ name: String, _ help: String, _ value: (Row) -> Int64?
  ) {
    page.metric(name, .gauge, help)
    for row in rows {
      if let value = value(row) { page.sample(value, row.labels) }
    }
  }
}
