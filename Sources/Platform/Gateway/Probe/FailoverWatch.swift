import BrokerLogs
import KafkaClient
import PostgresResults
import Social

/// During a database failover, compares a lagging server with the log, so that it serves reads if that is safe.
struct FailoverWatch: Sendable {
  var store: PostgresStore
  var counts: PartitionCounts
  var bootstrapServers: String

  /// Runs until its task is cancelled.
  func run() async {
    while !Task.isCancelled {
      if store.isFailingOver { await followFailover() }
      try? await Task.sleep(for: .milliseconds(100))
    }
  }

  private func followFailover() async {
    // A broker may have failed together with the primary, so connections are new and timeouts are short.
    let logs = BrokerLogs(
      servers: bootstrapServers, clientID: "streamsocial-gateway",
      timeouts: .init(silence: .seconds(1), recovery: .seconds(5)))
    while store.isFailingOver, !Task.isCancelled {
      // After an error the floor stays, and with it the rejection of reads.
      try? await WorkerThread.run { try reviseFloor(from: logs) }
      try? await Task.sleep(for: .milliseconds(250))
    }
  }

  private func reviseFloor(from logs: BrokerLogs) throws {
    try store.reviseFailoverFloor { floor, cursors in
      try FloorSearch(logs, counts: counts).lower(floor, toward: cursors)
    }
  }
}
