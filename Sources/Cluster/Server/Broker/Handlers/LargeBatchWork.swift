import Machine

/// Work on batches that may decompress to many megabytes. Another thread handles one batch at a time. Otherwise the
/// memory needed would grow with the number of clients, and no thread might be free for syncs. Clients take turns, so that
/// one with thousands of such batches does not hold up the others.
final class LargeBatchWork {
  private let loop: any Loop
  /// The waiting work of each client, by the number of its session.
  private var waiting: [Int: [() -> Void]] = [:]
  private var turns: [Int] = []
  private(set) var isBusy = false

  init(_ loop: any Loop) { self.loop = loop }

  /// Runs `work` on another thread, then `done` with its result on the loop.
  func add<Outcome: Sendable>(
    for client: Int, _ work: @escaping @Sendable () -> Outcome, then done: @escaping (Outcome) -> Void
  ) {
    prepare(for: client, { work }, then: done)
  }

  /// Like `add`, but calls `preparation` for the work only when its turn comes. So waiting work needs no open files. If
  /// `preparation` returns nil, there is nothing to do, and `done` is not called.
  func prepare<Outcome: Sendable>(
    for client: Int, _ preparation: @escaping () -> (@Sendable () -> Outcome)?,
    then done: @escaping (Outcome) -> Void
  ) {
    if waiting[client] == nil { turns.append(client) }
    waiting[client, default: []].append { [weak self, loop] in
      guard let work = preparation() else {
        self?.isBusy = false
        return
      }
      loop.offload(work) { outcome in
        self?.isBusy = false
        done(outcome)
        self?.next()
      }
    }
    next()
  }

  /// Frees the client's waiting work. Its connection has ended, so nobody waits for the results.
  func forget(_ client: Int) { waiting[client] = nil }

  /// Forgets all waiting work, because it holds connections.
  func release() { waiting = [:] }

  private func next() {
    while !isBusy, !turns.isEmpty {
      let client = turns.removeFirst()
      guard let piece = waiting[client]?.removeFirst() else { continue }
      if waiting[client]?.isEmpty == true { waiting[client] = nil } else { turns.append(client) }
      isBusy = true
      piece()
    }
  }
}
