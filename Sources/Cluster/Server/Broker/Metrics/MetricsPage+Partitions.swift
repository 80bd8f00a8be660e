import BrokerMetrics
import Partitions
import Primitives
import Quorum
import Wire

/// Every partition's own figures.
extension MetricsPage {
  mutating func writePartitions() {
    let partitions = (facts.data?.partitions ?? []).sorted { $0.name < $1.name }
    let labels = partitions.map { Self.labels($0.name.topic, $0.name.partition) }
    writeLogs(partitions, labels)
    let metrics: [(String, (PartitionFigures) -> Int64, String)] = [
      (
        "atminisr", { $0.isLeader && $0.inSync == $0.minInSync ? 1 : 0 },
        "1 if the loss of one more replica stops writes; 0 on followers"
      ),
      ("insyncreplicascount", { $0.isLeader ? Int64($0.inSync) : 0 }, "Number of in-sync replicas; 0 on followers"),
      ("laststableoffsetlag", { $0.stableLag }, "Records between the last stable offset and the high watermark"),
      ("replicascount", { $0.isLeader ? Int64($0.replicas) : 0 }, "Number of replicas; 0 on followers"),
      (
        "underminisr", { $0.isLeader && $0.inSync < $0.minInSync ? 1 : 0 },
        "1 if acks=all writes are rejected; 0 on followers"
      ),
      (
        "underreplicated", { $0.isLeader && $0.inSync < $0.replicas ? 1 : 0 },
        "1 if a replica is not in sync; 0 on followers"
      ),
    ]
    for (name, value, help) in metrics {
      page.metric("kafka_cluster_partition_\(name)", .gauge, "\(help).")
      guard page.isWanted else { continue }
      for (partition, labels) in zip(partitions, labels) { page.sample(value(partition), labels) }
    }
  }

  private mutating func writeLogs(_ partitions: [PartitionFigures], _ labels: [PrometheusLabels]) {
    let metadata = Self.labels(QuorumWire.topic, PartitionID(0))
    let metrics: [(String, (PartitionFigures) -> Int64, (ControlSnapshot) -> Int64, String)] = [
      ("logendoffset", { $0.logEnd }, { $0.logEnd }, "The offset of the log's next record."),
      ("logstartoffset", { $0.logStart }, { $0.logStart }, "The offset of the log's first record."),
      ("numlogsegments", { Int64($0.segments) }, { Int64($0.logSegments) }, "Number of segments."),
      ("size", { Int64($0.bytes) }, { Int64($0.logBytes) }, "Size of the log in bytes, without its indexes."),
    ]
    for (name, value, metadataValue, help) in metrics {
      page.metric("kafka_log_log_\(name)", .gauge, help)
      guard page.isWanted else { continue }
      if let control = facts.control { page.sample(metadataValue(control), metadata) }
      for (partition, labels) in zip(partitions, labels) { page.sample(value(partition), labels) }
    }
  }

  private static func labels(_ topic: String, _ partition: PartitionID) -> PrometheusLabels {
    PrometheusLabels("partition", "\(partition)").adding("topic", topic)
  }
}
