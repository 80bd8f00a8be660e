import BrokerMetrics
import Partitions
import Primitives

/// Topics, replicas and groups.
extension MetricsPage {
  mutating func write(_ data: DataSnapshot) {
    writeTopics(data)
    writeReplicas(data)
    writeWaiting(data)
    writeGroups(data)
    writeShareGroups(data)
    writeTransactions(data)
    writeMirrors(data.mirrors)
    writeBucket(data.bucket)
    page.metric("streamsocial_data_loss_ranges", .gauge, "Lost offset ranges that no operator has acknowledged.")
    page.sample(Double(data.lostRanges))
  }

  private mutating func writeTopics(_ data: DataSnapshot) {
    let prefix = "kafka_server_brokertopicmetrics_"
    let topics = data.topics.sorted { $0.name < $1.name }.map { (PrometheusLabels("topic", $0.name), $0.counters) }
    let metrics: [(String, KeyPath<TopicCounters, Int> & Sendable, String)] = [
      ("messagesin", \.messagesIn, "Records written to partitions that this broker leads"),
      ("bytesin", \.bytesIn, "Bytes of batches written to partitions that this broker leads"),
      ("bytesout", \.bytesOut, "Bytes sent to consumers"),
      ("bytesrejected", \.bytesRejected, "Bytes of batches that were rejected because they were too large"),
      ("totalproducerequests", \.produceRequests, "Partitions in Produce requests"),
      ("failedproducerequests", \.failedProduceRequests, "Failed partitions in Produce requests (no client errors)"),
      ("totalfetchrequests", \.fetchRequests, "Partitions in Fetch requests"),
      ("failedfetchrequests", \.failedFetchRequests, "Failed partitions in Fetch requests (no client errors)"),
    ]
    for (name, counter, help) in metrics {
      page.metric("\(prefix)\(name)_total", .counter, "\(help). Without a label: all topics together.")
      page.sample(data.counts.all[keyPath: counter])
      // As in Kafka, a topic's failures are listed only after the first one.
      let isRare = name.hasPrefix("failed") || name == "bytesrejected"
      for (labels, counters) in topics where !isRare || counters[keyPath: counter] > 0 {
        page.sample(counters[keyPath: counter], labels)
      }
    }
    let counts = data.counts
    counter(
      prefix + "replicationbytesin_total", counts.replicationBytesIn,
      "Bytes written to partitions that this broker follows.")
    counter(prefix + "replicationbytesout_total", counts.replicationBytesOut, "Bytes sent to followers.")
    counter(
      prefix + "invalidmagicnumberrecords_total", counts.invalidMagicRecords, "Batches with an unsupported format.")
    counter(prefix + "invalidmessagecrcrecords_total", counts.invalidChecksumRecords, "Batches with a wrong checksum.")
    counter(
      prefix + "invalidoffsetorsequencerecords_total", counts.invalidOffsetOrSequenceRecords,
      "Records with a wrong producer sequence number.")
    counter(
      prefix + "nokeycompactedtopicrecords_total", counts.recordsWithoutKey,
      "Records without a key that compacted topics rejected.")
  }

  private mutating func writeReplicas(_ data: DataSnapshot) {
    let prefix = "kafka_server_replicamanager_"
    let leading = data.partitions.filter(\.isLeader)
    gauge(prefix + "partitioncount", data.partitions.count, "Partitions with a replica on this broker.")
    gauge(prefix + "leadercount", leading.count, "Partitions that this broker leads.")
    gauge(
      prefix + "underreplicatedpartitions", leading.count { $0.inSync < $0.replicas },
      "Partitions led by this broker with a replica that is not in sync.")
    gauge(
      prefix + "underminisrpartitioncount", leading.count { $0.inSync < $0.minInSync },
      "Partitions led by this broker with fewer in-sync replicas than min.insync.replicas. They reject acks=all.")
    gauge(
      prefix + "atminisrpartitioncount", leading.count { $0.inSync == $0.minInSync },
      "Partitions led by this broker that stop writes if they lose one more in-sync replica.")
    // As in Kafka, partitions without a leader do not count here. This is always 0, because a broker stops when its
    // only log directory fails.
    gauge(
      prefix + "offlinereplicacount", 0, "Replicas in failed log directories. A broker with a failed directory stops.")
    gauge(
      prefix + "reassigningpartitions", leading.count { $0.isReassigning },
      "Partitions led by this broker that are being reassigned.")
    gauge(
      prefix + "produceridcount", data.partitions.reduce(0) { $0 + $1.producers },
      "Idempotent producers that the partitions remember."
    )
    counter(
      prefix + "isrshrinks_total", data.counts.isrShrinks, "How often this broker removed a slow follower from an ISR.")
    counter(
      prefix + "isrexpands_total", data.counts.isrExpands, "How often this broker added a follower to an ISR.")
    counter(
      prefix + "failedisrupdates_total", data.counts.failedISRUpdates, "ISR changes that the controller rejected.")
    let following = data.partitions.filter { $0.follows.rawValue >= 0 }
    page.metric(
      "kafka_server_replicafetchermanager_maxlag", .gauge,
      "Number of committed records that the slowest replica on this broker lacks.")
    page.sample(following.map(\.lag).max() ?? 0, PrometheusLabels("clientId", "Replica"))
    page.metric(
      "kafka_server_fetcherlagmetrics_consumerlag", .gauge,
      "Number of committed records that a replica on this broker lacks.")
    for partition in following.sorted(by: { $0.name < $1.name }) {
      page.sample(
        partition.lag,
        PrometheusLabels("clientId", "ReplicaFetcherThread-0-\(partition.follows)")
          .adding("partition", "\(partition.name.partition)").adding("topic", partition.name.topic))
    }
    let sync = "kafka_log_logflushstats_logflushrateandtimems"
    page.metric(sync, .gauge, "Duration of partition log fsyncs in the last minute, in milliseconds.")
    let syncs = data.counts.syncs.merged(at: data.at)
    for (quantile, text) in Self.quantiles {
      page.sample(syncs.quantile(quantile).map { Double($0) / 1000 } ?? .nan, PrometheusLabels("quantile", text))
    }
    counter(sync + "_count_total", Int(clamping: data.counts.syncs.total), "Number of fsyncs since the start.")
    page.metric(
      "streamsocial_awaited_sync_seconds", .gauge,
      "Duration of the fsyncs that acknowledgements have waited for in the last minute.")
    let awaited = data.counts.awaitedSyncs.merged(at: data.at)
    for (quantile, text) in Self.quantiles {
      page.sample(awaited.quantile(quantile).map { Double($0) / 1e6 } ?? .nan, PrometheusLabels("quantile", text))
    }
    // Always 0, for the same reason as the offline replicas.
    gauge(
      "kafka_log_logmanager_offlinelogdirectorycount", 0,
      "Failed log directories. A broker with a failed directory stops.")
    page.metric("kafka_log_logmanager_logdirectoryoffline", .gauge, "Whether a log directory has failed.")
    page.sample(0, PrometheusLabels("logDirectory", "\"\(facts.logDirectory)\""))
  }

  private mutating func writeWaiting(_ data: DataSnapshot) {
    page.metric(
      "kafka_server_delayedoperationpurgatory_purgatorysize", .gauge,
      "Waiting operations: batches that wait for their replicas (Produce), long polls that wait for data (Fetch).")
    page.sample(data.counts.waitingFetches, PrometheusLabels("delayedOperation", "Fetch"))
    page.sample(data.counts.waitingProduces, PrometheusLabels("delayedOperation", "Produce"))
    let sessions = "kafka_server_fetchsessioncache_"
    gauge(sessions + "numincrementalfetchsessions", data.fetchSessions, "Fetch sessions that this broker keeps.")
    gauge(
      sessions + "numincrementalfetchpartitionscached", data.fetchSessionPartitions,
      "Partitions of all kept fetch sessions.")
    counter(
      sessions + "incrementalfetchsessionevictions_total", data.fetchSessionEvictions,
      "Fetch sessions that were removed to make room for others.")
    page.metric(
      "kafka_server_delayedfetchmetrics_expires_total", .counter, "Long polls that ended with a timeout.")
    page.sample(data.counts.expiredConsumerFetches, PrometheusLabels("fetcherType", "consumer"))
    page.sample(data.counts.expiredFollowerFetches, PrometheusLabels("fetcherType", "follower"))
    counter(
      "kafka_server_delayedproducemetrics_expires_total", data.counts.expiredProduces,
      "Batches that had too few replicas at their timeout.")
  }

  private mutating func writeGroups(_ data: DataSnapshot) {
    let prefix = "kafka_coordinator_group_groupmetadatamanager_"
    let groups = data.groups
    gauge(prefix + "numgroups", groups.groups, "Classic groups that this broker coordinates.")
    gauge(prefix + "numgroupsempty", groups.empty, "Groups without members.")
    gauge(prefix + "numgroupspreparingrebalance", groups.preparingRebalance, "Groups that wait for members to join.")
    gauge(
      prefix + "numgroupscompletingrebalance", groups.completingRebalance, "Groups that wait for their assignment.")
    gauge(prefix + "numgroupsstable", groups.stable, "Groups in the state Stable.")
    gauge(prefix + "numoffsets", groups.offsets, "Committed offsets that this broker keeps.")
    writeConsumerGroups(groups)
  }
}
