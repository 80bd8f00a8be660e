import BrokerMetrics
import Groups

extension MetricsPage {
  mutating func writeConsumerGroups(_ groups: GroupCounts) {
    let prefix = "kafka_server_group_coordinator_metrics_"
    page.metric(prefix + "group_count", .gauge, "Groups that this broker coordinates, by their protocol.")
    page.sample(groups.groups, PrometheusLabels("protocol", "classic"))
    page.sample(groups.consumerGroups.values.reduce(0, +), PrometheusLabels("protocol", "consumer"))
    page.metric(prefix + "consumer_group_count", .gauge, "Groups of the consumer protocol, by their state.")
    for state in GroupCounts.consumerStates {
      page.sample(groups.consumerGroups[state] ?? 0, PrometheusLabels("state", state))
    }
    page.metric(
      prefix + "consumer_group_rebalance_total", .counter,
      "Epochs that the consumer groups of this broker's partitions began.")
    page.sample(groups.rebalances)
  }
}
