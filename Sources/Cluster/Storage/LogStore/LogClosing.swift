import CommitLog
import Machine
import Primitives

/// Syncs and closes logs when the broker shuts down.
///
/// Most of the time goes into syncs, which the file system can combine. So several threads close the logs.
struct LogClosing: @unchecked Sendable {
  typealias Failure = (name: TopicPartition, error: LogError)

  /// The logs that one thread closes. Unchecked: the loop does not use them any more.
  private let logs: [(name: TopicPartition, log: PartitionLog)]
  private static let threads = 4

  /// Closes all logs. Then calls `done` on the loop with those that could not be closed cleanly.
  static func close(
    _ open: [TopicPartition: PartitionLog], on loop: any Loop, then done: @escaping ([Failure]) -> Void
  ) {
    let logs = open.sorted { $0.key < $1.key }.map { (name: $0.key, log: $0.value) }
    // A log whose sync is still running belongs to the loop, so it is closed here.
    var failures = LogClosing(logs: logs.filter(\.log.isFlushing)).perform()
    let others = logs.filter { !$0.log.isFlushing }
    // Threads cannot share `OpenFiles`.
    for (_, log) in others { log.openFiles = OpenFiles(limit: 1) }
    var left = threads
    for thread in 0..<threads {
      let share = stride(from: thread, to: others.count, by: threads).map { others[$0] }
      let closing = LogClosing(logs: share)
      loop.offload {
        closing.perform()
      } then: { failed in
        failures += failed
        left -= 1
        if left == 0 { done(failures) }
      }
    }
  }

  private func perform() -> [Failure] {
    logs.compactMap { name, log in
      do throws(LogError) {
        // A clean close would move the recovery point past records that may be missing.
        try log.close(clean: log.doubtfulFrom == nil)
        return nil
      } catch {
        return (name, error)
      }
    }
  }
}
