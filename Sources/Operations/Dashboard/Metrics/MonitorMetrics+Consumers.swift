import BrokerMetrics
import Monitor

/// Metrics of the social platform's consumers. For their lag and its age, see the groups with the same names.
extension MonitorMetrics {
  func writeConsumers(_ page: inout PrometheusWriter) {
    guard let consumers = report.model.consumers else { return }
    let all = consumers.map { ($0, PrometheusLabels("consumergroup", $0.name)) }
    page.metric("streamsocial_consumer_running", .gauge, "1 while the process of a consumer of the platform runs.")
    for (consumer, labels) in all where consumer.state != ConsumerView.elsewhere {
      page.sample(consumer.state == "running" ? 1 : 0, labels)
    }
    page.metric("streamsocial_consumer_set_aside_total", .counter, "Records that a consumer quarantined, because they are not valid events.")
    for (consumer, labels) in all {
      if let count = consumer.setAside { page.sample(count, labels) }
    }
    page.metric(
      "streamsocial_consumer_errors_total", .counter,
      "Errors that a consumer reported, and crashes of its process.")
    for (consumer, labels) in all { page.sample(consumer.errors, labels) }
  }
}
