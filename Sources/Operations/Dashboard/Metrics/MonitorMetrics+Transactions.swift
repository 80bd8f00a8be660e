import BrokerMetrics
import Monitor

extension MonitorMetrics {
  func writeTransactions(_ page: inout PrometheusWriter) {
    page.metric(
      "streamsocial_transaction_open_seconds", .gauge,
      "The age of each transaction that has held readers back for some seconds, with one of its partitions.")
    for transaction in report.model.transactions ?? [] {
      let labels = PrometheusLabels("transactional_id", transaction.id ?? "").adding("topic", transaction.topic)
        .adding("partition", "\(transaction.partition)").adding("producer_id", "\(transaction.producerID)")
        .adding("command", "streamsocial \(transaction.command)")
      page.sample(max(0, Double(report.model.at) - Double(transaction.since)) / 1_000, labels)
    }
  }
}
