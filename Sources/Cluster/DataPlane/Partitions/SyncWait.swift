import Primitives

/// What a partition waits for until its newest records are as durable as `flush.messages` requires; see `LogFlusher`.
struct SyncWait {
  /// Whether any of its records wait.
  var isAwaited = false
  /// Whether it is listed for the next round of the journal.
  var needsRound = false
  /// Whether a sync of its own log is due or running.
  var needsOwnFlush = false
  /// Work that waits until everything below `end` is durable.
  var waiters: [(end: Offset, run: () -> Void)] = []

  /// Removes and returns the work whose records are durable.
  ///
  /// - Parameter end: the end of the durable records. Nil if no record waits any more.
  mutating func takeWaiters(upTo end: Offset?) -> [() -> Void] {
    isAwaited = end != nil
    guard !waiters.isEmpty else { return [] }
    let limit = end ?? Offset(.max)
    defer { waiters.removeAll { $0.end <= limit } }
    return waiters.filter { $0.end <= limit }.map(\.run)
  }
}
