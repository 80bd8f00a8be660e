import BrokerMetrics
import Monitor

/// Metrics about what the platform's users find. Those that a gateway also has keep its names, so that the same rules
/// work for both. Unlike the gateway's page, this one needs no token of the platform.
extension MonitorMetrics {
  func writePlatform(_ page: inout PrometheusWriter) {
    guard let platform = report.model.platform else { return }
    let gateways = platform.gateways.filter { $0.state != .starting }.map {
      ($0, PrometheusLabels("gateway", $0.url ?? "local"))
    }
    page.metric("streamsocial_gateway_up", .gauge, "Whether the gateway answers.")
    for (gateway, labels) in gateways { page.sample(gateway.answers ? 1 : 0, labels) }
    page.metric("streamsocial_gateway_ready", .gauge, "Whether writes through a gateway that answers succeed.")
    for (gateway, labels) in gateways where gateway.answers { page.sample(gateway.state == .ready ? 1 : 0, labels) }
    page.metric("streamsocial_gateway_standby", .gauge, "1 while writes are refused because the topics are a mirror's.")
    for (gateway, labels) in gateways where gateway.answers {
      page.sample(gateway.isStandby == true ? 1 : 0, labels)
    }
    let consumers = (report.model.consumers ?? []).map { ($0, PrometheusLabels("group", $0.name)) }
    page.metric(
      "streamsocial_results_behind_seconds", .gauge,
      "Time since the oldest event that is missing in a consumer's results reached the log; 0 if none is missing.")
    for (consumer, labels) in consumers {
      if let behind = consumer.behindMilliseconds { page.sample(behind / 1000, labels) }
    }
    page.metric("streamsocial_results_stale", .gauge, "1 while a consumer's results are stale or cannot be read.")
    for (consumer, labels) in consumers {
      if let results = consumer.results { page.sample(results == .current ? 0 : 1, labels) }
    }
  }
}
