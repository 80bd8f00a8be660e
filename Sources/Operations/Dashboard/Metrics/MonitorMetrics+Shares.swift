import BrokerMetrics
import Monitor

/// What no single broker knows of share groups. Their members and lags are among those of all groups.
extension MonitorMetrics {
  func writeShareGroups(_ page: inout PrometheusWriter) {
    page.metric(
      "streamsocial_share_overtaken_records", .gauge,
      "Offsets that were deleted ahead of a share group without members.")
    for group in report.model.groups.prefix(limits.groups) {
      guard let members = group.members, let overtaken = group.overtaken else { continue }
      page.sample(members == 0 ? overtaken : 0, PrometheusLabels("group", group.name))
    }
  }
}
