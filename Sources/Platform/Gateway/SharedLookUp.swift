import EventLoop
import Machine
import Primitives

/// Runs one look-up at a time, for all requests that have asked since the last one began. So a busy gateway makes few
/// large queries, and no request gets an answer that is older than its question. It runs on the loop's thread.
final class SharedLookUp<Key: Sendable, Found: Sendable>: @unchecked Sendable {
  /// Blocks. Nil if the results cannot be read.
  typealias Query = @Sendable () -> Found?

  /// What happens when a query outlasts the timeout. A locked table or a silent server can hold one for many seconds.
  enum TimeoutPolicy {
    /// Every request gets nil at once, until that query has ended.
    case fail
    /// Its own requests go on waiting, and the next query starts beside it.
    case overtake
  }

  private enum State {
    case idle
    case running(for: [(Found?) -> Void])
    case overdue
  }

  private let loop: EventLoop
  private let timeout: TimeSpan
  private let policy: TimeoutPolicy
  private let query: ([Key]) -> Query
  private var keys: [Key] = []
  private var waiting: [(Found?) -> Void] = []
  private var state = State.idle
  private var queryCount = 0

  private lazy var deadline = loop.timer { [unowned self] in timeOut() }

  init(_ loop: EventLoop, timeout: TimeSpan, policy: TimeoutPolicy = .fail, query: @escaping ([Key]) -> Query) {
    self.loop = loop
    self.timeout = timeout
    self.policy = policy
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
    let group = waiting
    state = .running(for: group)
    queryCount += 1
    keys = []
    waiting = []
    deadline.start(after: timeout)
    loop.offload(query) { [self, number = queryCount] found in
      switch state {
      case .idle, .running: for done in group { done(found) }
      case .overdue: break
      }
      guard number == queryCount else { return }
      state = .idle
      runNext()
    }
  }

  private func timeOut() {
    guard case .running(let group) = state else { return }
    guard policy == .fail else {
      state = .idle
      return runNext()
    }
    let all = group + waiting
    state = .overdue
    keys = []
    waiting = []
    for done in all { done(nil) }
  }
}
