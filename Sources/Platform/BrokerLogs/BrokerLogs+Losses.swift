import KafkaClient
import Redundancy
import Sinks
import Social
import Wire

extension BrokerLogs {
  /// The partitions of `user-actions` with an unacknowledged data loss. Their offsets need not show it, because new
  /// records reuse those of a lost tail. Empty on Apache Kafka, and without Describe on the cluster.
  package func partitionsWithReportedLoss(_ counts: PartitionCounts) throws -> [PartitionName] {
    // Every broker has the whole list.
    let response: DescribeLogDirsResponse = try WorkerThread.wait { [self] in
      try await nodes.call { broker throws(BrokerError) in
        try await broker.send(DescribeLogDirsRequest.forMirrors, timeout: .seconds(5))
      }
    }
    let losses: [DataLoss] = response.storage?.losses.lost.filter { $0.group == nil } ?? []
    return (0..<counts[.userActions]).map { PartitionName(.userActions, $0) }.filter { name in
      losses.contains { $0.topic.isEmpty || $0.topic == name.topic.nameInCluster && $0.partition == name.partition }
    }
  }
}
