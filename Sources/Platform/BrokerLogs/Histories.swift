import Erasure
import KafkaClient
import Sinks

/// `EventLog` for one task at a time.
package final class Histories: @unchecked Sendable {
  /// Where the records of a partition begin.
  package struct Beginning: Sendable {
    package var first: Int64
    package var isWhole: Bool
    package var awaitsHistory: Bool
    /// Nil unless erasure has cut the log.
    package var edition: Edition?
  }

  private let logs: BrokerLogs
  private var open: [PartitionName: EventLog] = [:]

  package init(servers: String, prefix: String = TopicPrefix.ofThisProcess) {
    logs = BrokerLogs(servers: servers, prefix: prefix)
  }

  package func beginning(of partition: PartitionName) async throws -> Beginning {
    try await WorkerThread.run { [self] in
      let log = try EventLog(partition, in: logs)
      open[partition] = log
      return Beginning(first: log.first, isWhole: log.isWhole, awaitsHistory: log.awaitsHistory, edition: log.edition)
    }
  }

  package func archiveState(of partition: PartitionName) async throws -> ArchiveState {
    try await WorkerThread.run { [self] in try logs.archiveState(of: partition) }
  }

  package func read(_ partition: PartitionName, from offset: Int64) async throws -> LogPiece {
    try await WorkerThread.run { [self] in
      var log = try open[partition] ?? EventLog(partition, in: logs)
      defer { open[partition] = log }
      return try log.read(from: offset)
    }
  }
}
