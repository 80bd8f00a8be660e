import EventLoop

/// Runs one look-up at a time, for all requests that have asked since the last one began. So a busy gateway makes few
/// large queries, and no request gets an answer that is older than its question. It runs on the loop's thread.
final class SharedLookUp<Key: Sendable, Found: Sendable>: @unchecked Sendable {
  /// Blocks. Nil if the results cannot be read.
  typealias Query = @Sendable () -> Found?

  private let loop: EventLoop
  private let query: ([Key]) -> Query
  private var keys: [Key] = []
  private var waiting: [(Found?) -> Void] = []
  private var isRunning = false

  init(_ loop: EventLoop, query: @escaping ([Key]) -> Query) { (self.loop, self.query) = (loop, query) }

  func ask(_ keys: some Sequence<Key>, then done: @escaping (Found?) -> Void) {
    self.keys += keys
    waiting.append(done)
    runNext()
  }

  private func runNext() {
    guard !isRunning, !waiting.isEmpty else { return }
    let (query, group) = (query(keys), waiting)
    (keys, waiting, isRunning) = ([], [], true)
    loop.offload(query) { [self] found in
      for done in group { done(found) }
      isRunning = false
      runNext()
    }
  }
}
