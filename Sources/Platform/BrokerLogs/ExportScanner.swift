import KafkaClient
import Sinks
import Social
import Synchronization

/// Runs an `ExportScan` on a thread that exists only while there are exports.
package final class ExportScanner: Sendable {
  package struct Request: Sendable {
    let user: UserID
    let cancellation: Flag
    let done: @Sendable (Result<UserRecords, any Error>) -> Void

    /// `done` is called once, on the scanner's thread, also after a cancellation.
    package init(
      _ user: UserID, cancellation: Flag, done: @escaping @Sendable (Result<UserRecords, any Error>) -> Void
    ) {
      self.user = user
      self.cancellation = cancellation
      self.done = done
    }
  }

  private let servers: String
  private let counts: PartitionCounts
  private let maximumBytes: Int
  /// Nil while no thread runs.
  private let arrivals = Mutex<[Request]?>(nil)

  package init(servers: String, counts: PartitionCounts, maximumBytes: Int) {
    self.servers = servers
    self.counts = counts
    self.maximumBytes = maximumBytes
  }

  /// A user must not have two requests at a time.
  package func submit(_ request: Request) {
    let isRunning = arrivals.withLock { arrivals in
      defer { arrivals = (arrivals ?? []) + [request] }
      return arrivals != nil
    }
    if !isRunning { WorkerThread.start(givesWay: true) { [self] in run() } }
  }

  private func run() {
    let logs = BrokerLogs(servers: servers, clientID: "streamsocial-export")
    var scan = ExportScan(logs, counts: counts, maximumBytes: maximumBytes)
    var requests: [UserID: Request] = [:]
    while let new = takeArrivals(isIdle: scan.isIdle) {
      for request in new {
        requests[request.user] = request
        scan.add(request.user)
      }
      for request in requests.values where request.cancellation.isRaised { scan.cancel(request.user) }
      for (user, result) in scan.step() { requests.removeValue(forKey: user)?.done(result) }
    }
  }

  /// Nil if the thread must end.
  private func takeArrivals(isIdle: Bool) -> [Request]? {
    arrivals.withLock { arrivals -> [Request]? in
      let new = arrivals ?? []
      let isDone = isIdle && new.isEmpty
      arrivals = isDone ? nil : []
      return isDone ? nil : new
    }
  }
}
