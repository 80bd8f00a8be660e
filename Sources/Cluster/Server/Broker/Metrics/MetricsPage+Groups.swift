import BrokerMetrics
import Groups

extension MetricsPage {
  mutating func writeConsumerGroups(_ groups: GroupCounts) {
    let prefix = "kafka_server_group_coordinator_metrics_"
    gauge(prefix + "protocol_classic_group_count", groups.groups, "Groups with the classic protocol.")
    gauge(
      prefix + "protocol_consumer_group_count", groups.consumerGroups.values.reduce(0, +),
      "Groups with the consumer protocol.")
    for state in GroupCounts.consumerStates {
      gauge(
        prefix + "state_\(state.lowercased())_consumer_group_count", groups.consumerGroups[state] ?? 0,
        "Groups with the consumer protocol in the state \(state).")
    }
    gauge(prefix + "consumer_group_rebalance_count", groups.rebalances, "Epochs that these groups have begun here.")
  }
}
