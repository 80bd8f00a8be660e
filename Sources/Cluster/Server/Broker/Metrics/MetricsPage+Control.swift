import BrokerMetrics
import Primitives

/// The quorum, the controller and the metadata.
extension MetricsPage {
  mutating func write(_ control: ControlSnapshot) {
    writeQuorum(control)
    writeController(control)
    writeMetadata(control)
  }

  private mutating func writeQuorum(_ control: ControlSnapshot) {
    let commit = control.counts.commitLatency.merged(at: control.at)
    let election = control.counts.electionLatency.merged(at: control.at)
    // The exporter's example rules use raft_metrics, and Strimzi's rules raftmetrics. Dashboards use both.
    for prefix in ["kafka_server_raft_metrics_", "kafka_server_raftmetrics_"] {
      gauge(prefix + "current_leader", Int(control.leader.rawValue), "The quorum's leader, or -1 if unknown.")
      gauge(prefix + "current_epoch", Int(control.epoch.rawValue), "The quorum's epoch.")
      gauge(
        prefix + "current_vote", Int(control.votedFor.rawValue),
        "The node that got this node's vote in this epoch, or -1.")
      page.metric(prefix + "current_state", .gauge, "The node's role in the quorum.")
      page.sample(1, PrometheusLabels("state", control.isObserver ? "observer" : control.role.rawValue.lowercased()))
      gauge(
        prefix + "high_watermark", control.highWatermark, "Records of the metadata below this offset are committed.")
      gauge(prefix + "log_end_offset", control.logEnd, "The end of this node's metadata log.")
      gauge(prefix + "log_end_epoch", Int(control.logEndEpoch.rawValue), "The epoch of the metadata log's last record.")
      gauge(prefix + "number_of_voters", control.voters, "Voters of the quorum.")
      gauge(
        prefix + "number_of_observers", control.observers,
        "Nodes that follow the quorum without a vote. Only on the leader.")
      gauge(
        prefix + "commit_latency_avg", mean(commit),
        "Mean time from appending a record until it is committed, in milliseconds. Last minute, NaN without records.")
      gauge(
        prefix + "commit_latency_max", most(commit),
        "Longest time from appending a record until it is committed, in milliseconds. NaN without records.")
      gauge(
        prefix + "election_latency_avg", mean(election),
        "Mean time without a quorum leader, in milliseconds. Last minute, NaN without elections.")
      gauge(
        prefix + "election_latency_max", most(election),
        "Longest time without a quorum leader, in milliseconds. Last minute, NaN without elections.")
      gauge(
        prefix + "poll_idle_ratio_avg", control.idle,
        "The share of the last minute in which the control loop was idle.")
    }
  }

  private func mean(_ times: Histogram) -> Double {
    times.count == 0 ? .nan : Double(times.sum) / Double(times.count) / 1000
  }

  private func most(_ times: Histogram) -> Double { times.count == 0 ? .nan : Double(times.max) / 1000 }

  private mutating func writeController(_ control: ControlSnapshot) {
    let controller = "kafka_controller_kafkacontroller_"
    let image = control.image
    gauge(controller + "activecontrollercount", control.isActiveController ? 1 : 0, "1 on the active controller.")
    let brokers = image.sortedBrokers
    gauge(
      controller + "activebrokercount", brokers.count { $0.isActive },
      "Brokers that are neither fenced nor shutting down.")
    gauge(controller + "fencedbrokercount", brokers.count { $0.fenced }, "Registered brokers that are fenced.")
    gauge(
      controller + "controlledshutdownbrokercount", brokers.count { !$0.fenced && $0.inControlledShutdown },
      "Brokers in a controlled shutdown.")
    page.metric(controller + "brokerregistrationstate", .gauge, "10: fenced, 20: in a controlled shutdown, 30: active.")
    for broker in brokers {
      page.sample(broker.fenced ? 10 : broker.isActive ? 30 : 20, PrometheusLabels("broker", "\(broker.id)"))
    }
    page.metric("streamsocial_node_removed", .gauge, "1 for each node that was removed from the cluster.")
    for id in image.standings.filter({ $0.value == .removed }).keys.sorted() {
      page.sample(1, PrometheusLabels("id", "\(id)"))
    }
    var (partitions, offline, imbalanced) = (0, 0, 0)
    for topic in image.topics.values {
      partitions += topic.partitions.count
      for partition in topic.partitions {
        if !partition.hasLeader { offline += 1 }
        if partition.leader != partition.preferredLeader { imbalanced += 1 }
      }
    }
    gauge(controller + "globaltopiccount", image.topics.count, "Number of topics in the cluster.")
    gauge(controller + "globalpartitioncount", partitions, "Number of partitions in the cluster.")
    gauge(controller + "offlinepartitionscount", offline, "Partitions without a leader.")
    gauge(
      controller + "preferredreplicaimbalancecount", imbalanced,
      "Partitions whose leader is not the preferred replica.")
    gauge(controller + "lastappliedrecordoffset", control.appliedOffset, "Offset of the last applied metadata record.")
    gauge(
      controller + "lastcommittedrecordoffset", control.highWatermark - 1,
      "Offset of the last committed metadata record.")
    gauge(
      controller + "newactivecontrollerscount", control.counts.newActiveControllers,
      "How often this node noticed a new active controller.")
    let elections = "kafka_controller_controllerstats_"
    counter(
      elections + "uncleanleaderelections_total", control.counts.uncleanElections,
      "Elections of leaders that were neither in the ISR nor in the ELR: acknowledged records may be lost.")
    counter(
      elections + "electionfromeligibleleaderreplicas_total", control.counts.eligibleElections,
      "Elections of leaders from the ELR (KIP-966). No records are lost.")
  }

  private mutating func writeMetadata(_ control: ControlSnapshot) {
    let loader = "kafka_server_metadataloader_"
    gauge(
      loader + "currentcontrollerid", Int(control.leader.rawValue), "The active controller, or -1 if unknown.")
    gauge(
      loader + "currentmetadataversion", control.image.features["metadata.version"].map { Int($0) },
      "The finalized level of metadata.version.")
    gauge(
      loader + "handleloadsnapshotcount", control.counts.snapshotsLoaded, "Number of loaded metadata snapshots.")
    if let data = facts.data {
      gauge(
        "kafka_server_broker_metadata_metrics_last_applied_record_offset", data.appliedOffset.rawValue,
        "Offset of the last metadata record that the data loop has applied.")
    }
    gauge(
      "streamsocial_broker_epoch", control.brokerEpoch.rawValue,
      "The epoch of the broker's registration, or -1 before it.")
    counter(
      "streamsocial_controller_records_appended_total", control.counts.recordsAppended,
      "Metadata records that this node has written as the active controller.")
  }
}
