import BrokerMetrics

extension MetricsPage {
  mutating func writeTransactions(_ data: DataSnapshot) {
    let (prefix, counts) = ("streamsocial_transactions_", data.transactions)
    gauge(prefix + "ids", counts.ids, "Transactional ids that this broker coordinates.")
    gauge(prefix + "open", counts.open, "Their transactions that are ongoing, or whose markers are being written.")
    gauge(
      prefix + "unwritten_markers", counts.unwrittenMarkers, "Markers of this coordinator that are not replicated yet.")
    page.metric(prefix + "ended_total", .counter, "Transactions whose markers this coordinator began to write.")
    page.sample(counts.committed, PrometheusLabels("result", "commit"))
    page.sample(counts.aborted, PrometheusLabels("result", "abort"))
    gauge(
      "kafka_server_replicamanager_partitionswithlatetransactionscount",
      data.partitions.count { $0.hasLateTransaction },
      "Partitions led by this broker with a transaction that is open for longer than any may be.")
  }
}
