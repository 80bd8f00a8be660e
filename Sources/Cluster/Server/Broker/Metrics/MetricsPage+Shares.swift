import BrokerMetrics
import Primitives
import Redundancy
import Sharing

extension MetricsPage {
  mutating func writeShareGroups(_ data: DataSnapshot) {
    let kafkas = "kafka_server_group_coordinator_metrics_"
    let (empty, stable) = (data.groups.emptyShareGroups, data.groups.stableShareGroups)
    gauge(kafkas + "protocol_share_group_count", empty + stable, "Share groups that this broker coordinates.")
    gauge(kafkas + "state_empty_share_group_count", empty, "Share groups without members.")
    gauge(kafkas + "state_stable_share_group_count", stable, "Share groups with members.")
    gauge("streamsocial_share_sessions", data.shareSessions, "Members of share groups that fetch from this broker.")
    let figures: [(name: String, isCounter: Bool, help: String, value: (ShareFigures) -> Int64)] = [
      ("accepted_total", true, "Records that a share group has accepted.", { $0.counts.accepted }),
      ("rejected_total", true, "Records that it has rejected.", { $0.counts.rejected }),
      ("given_up_total", true, "Records that have reached its limit of deliveries.", { $0.counts.givenUp }),
      ("lost_total", true, "Offsets that were deleted before it had finished them.", { $0.counts.lost }),
      ("redeliveries_total", true, "Its deliveries that were not their record's first.", { $0.counts.redeliveries }),
      ("expired_locks_total", true, "Its records whose lock has expired.", { $0.counts.expiredLocks }),
      ("dead_letters_total", true, "Dead letters that were written for it.", { $0.counts.deadLetters }),
      ("waiting_dead_letters", false, "Its records that wait for their dead letters.", { $0.waitingLetters }),
      ("full_windows", false, "Partitions in which unfinished records hold it back.", { Int64($0.fullWindows.count) }),
    ]
    for figure in figures {
      page.metric("streamsocial_share_" + figure.name, figure.isCounter ? .counter : .gauge, figure.help)
      for group in data.shares { page.sample(figure.value(group), PrometheusLabels("group", group.group)) }
    }
    page.metric("streamsocial_share_dead_letters_failing", .gauge, "1 while its dead letters cannot be written.")
    for group in data.shares {
      guard let reason = group.deadLetterError else { continue }
      page.sample(1, PrometheusLabels("group", group.group).adding("reason", reason))
    }
    writeShareLosses(data.shareLosses)
  }

  private mutating func writeShareLosses(_ losses: [DataLoss]) {
    page.metric("streamsocial_share_loss_records", .gauge, "Records that it has lost, until the loss is acknowledged.")
    for cause in [DataLoss.Cause.dropped, .expired] {
      var counts: [String: Int64] = [:]
      for loss in losses where loss.cause == cause {
        guard let group = loss.group else { continue }
        counts[group] = counts[group, default: 0].adding(clamping: loss.count)
      }
      for (group, count) in counts.sorted(by: { $0.key < $1.key }) {
        page.sample(count, PrometheusLabels("group", group).adding("cause", cause.rawValue))
      }
    }
  }
}
