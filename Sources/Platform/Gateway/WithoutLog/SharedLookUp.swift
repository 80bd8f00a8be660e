import EventLoop
import Machine
import Primitives

/// Runs one look-up at a time, for all requests that have asked since the last one began. So a busy gateway makes few
/// large queries, and no request gets an answer that is older than its question. It runs on the loop's thread.
///
/// A locked table or a silent server can hold a query for many seconds. So when a query has outlasted the timeout,
/// every request gets nil at once, until that query has ended.
final class SharedLookUp<Key: Sendable, Found: Sendable>: @unchecked Sendable {
  /// Blocks. Nil if the results cannot be read.
  typealias Query = @Sendable () -> Found?

  private enum State {
    case idle
    case running(for: [(Found?) -> Void])
    case overdue
  }

  private let loop: EventLoop
  private let timeout: TimeSpan
  private let query: ([Key]) -> Query
  private var keys: [Key] = []
  private var waiting: [(Found?) -> Void] = []
  private var state = State.idle

  private lazy var deadline = loop.timer { [unowned self] in giveUp() }

  init(_ loop: EventLoop, timeout: TimeSpan, query: @escaping ([Key]) -> Query) {
    self.loop = loop
    self.timeout = timeout
    self.query = query
  }

  func close() { deadline.close() }

  func ask(_ keys: some Sequence<Key>, then done: @escaping (Found?) -> Void) {
    if case .overdue = state { return done(nil) }
    self.keys += keys
    waiting.append(done)
    runNext()
  }

  private func runNext() {
    guard case .idle = state, !waiting.isEmpty else { return }
    let query = query(keys)
    state = .running(for: waiting)
    keys = []
    waiting = []
    deadline.start(after: timeout)
    loop.offload(query) { [self] found in
      if case .running(let group) = state {
        for done in group { done(found) }
      }
      state = .idle
      runNext()
    }
  }

  private func giveUp() {
    guard case .running(let group) = state else { return }
    let all = group + waiting
    state = .overdue
    keys = []
    waiting = []
    for done in all { done(nil) }
  }
}
