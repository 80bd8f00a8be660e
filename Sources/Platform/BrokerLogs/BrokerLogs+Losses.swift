import KafkaClient
import Redundancy
import Sinks
import Social
import Wire

extension BrokerLogs {
  /// The partitions of `user-actions` with an unacknowledged data loss. Their offsets need not show it, because new
  /// records reuse those of a lost tail. Empty on Apache Kafka, which records no losses.
  package func partitionsWithReportedLoss(among count: Int32) throws -> [PartitionName] {
    let request = DescribeLogDirsRequest(lossesOf: SocialTopic.userActions.nameInCluster)
    // Every broker has the whole list.
    let response: DescribeLogDirsResponse = try WorkerThread.wait { [self] in
      try await nodes.call { broker throws(BrokerError) in
        try await broker.send(request, timeout: .seconds(5))
      }
    }
    // Only brokers that do not know this query ask for a right on the cluster.
    let code: ErrorCode = ErrorCode(rawValue: response.errorCode) ?? .unknownServerError
    guard response.errorCode == 0 || code == .clusterAuthorizationFailed else {
      throw BrokerError.refused(code: code, message: "the data loss of user-actions cannot be listed")
    }
    let losses: [DataLoss] = response.storage?.losses.lost ?? []
    return (0..<count).map { PartitionName(.userActions, $0) }.filter { name in
      losses.contains { $0.topic.isEmpty || $0.partition == name.partition }
    }
  }
}
