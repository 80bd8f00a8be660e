import Primitives

/// A transactional id in a shard: its replicated record, the records that are on their way, and who waits for them.
struct TransactionalID: Sendable {
  struct Append: Sendable {
    let token: UInt64
    /// Nil for a tombstone.
    let record: TransactionRecord?
    /// Responses that depend on this record.
    var responses: [(token: UInt64, response: TransactionResponse, deadline: Instant)] = []
  }

  struct Waiting: Sendable {
    let token: UInt64
    let request: TransactionRequest
    let deadline: Instant
  }

  var stored: TransactionRecord?
  /// In the order of the log.
  var appends: [Append] = []
  /// Requests that are not decided yet, in the order of their arrival.
  var queue: ArraySlice<Waiting> = []
  /// When the last transaction began to end.
  var endingSince = Instant.zero

  /// Requests are decided by this, so that they need not wait for each other's replication.
  var latest: TransactionRecord? { appends.isEmpty ? stored : appends[appends.count - 1].record }
  var isForgotten: Bool { stored == nil && appends.isEmpty && queue.isEmpty }

  func heldBytes(named id: String) -> Int {
    isForgotten ? 0 : appends.reduce(id.utf8.count + (stored?.heldBytes ?? 0)) { $0 + ($1.record?.heldBytes ?? 100) }
  }

  /// When the first request has waited too long.
  var deadline: Instant {
    let held = appends.lazy.flatMap(\.responses).map(\.deadline).min() ?? .distantFuture
    return queue.reduce(held) { min($0, $1.deadline) }
  }

  /// Fails the requests that have waited until `now`: with `code` if they are not decided. A decided one may still take
  /// effect, so its client must ask the coordinator again.
  mutating func failRequests(dueAt now: Instant, _ code: ErrorCode, into effects: inout [TransactionEffect]) {
    let unknown = code == .notCoordinator ? code : .coordinatorNotAvailable
    for index in appends.indices {
      effects += appends[index].responses.filter { $0.deadline <= now }.map {
        .reply(token: $0.token, .failed(unknown))
      }
      appends[index].responses.removeAll { $0.deadline <= now }
    }
    effects += queue.filter { $0.deadline <= now }.map { .reply(token: $0.token, .failed(code)) }
    queue.removeAll { $0.deadline <= now }
  }
}
