import BrokerMetrics
import Monitor

/// What no single broker knows of share groups. Their members and lags are among those of all groups.
extension MonitorMetrics {
  func writeShareGroups(_ page: inout PrometheusWriter) {
    page.metric(
      "streamsocial_share_overtaken_records", .gauge,
      "Offsets that were deleted ahead of a share group, in topics without a worker.")
    for group in report.model.groups {
      guard let overtaken = group.overtaken else { continue }
      page.sample(overtaken, PrometheusLabels("group", group.name))
    }
  }
}
