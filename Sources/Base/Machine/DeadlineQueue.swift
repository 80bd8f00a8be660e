import Primitives

/// Work to be done at a given time, with one timer for all of it. Work that is no longer wanted does nothing when its
/// time comes. If there is very much of it, it is removed earlier.
package final class DeadlineQueue {
  private struct Entry: Comparable {
    var due: Instant
    var isWanted: (() -> Bool)?
    var work: () -> Void

    static func < (a: Entry, b: Entry) -> Bool { a.due < b.due }
    static func == (a: Entry, b: Entry) -> Bool { a.due == b.due }
  }

  private let loop: any Loop
  private var timer: (any Timer)?
  private var armedFor = Instant.distantFuture
  /// With this many entries, those that are no longer wanted are removed.
  private var lookAt = 4096
  // Every turn and many requests use these two. Accesses never overlap, so they need no exclusivity checks.
  @exclusivity(unchecked) private var entries = Heap<Entry>()
  /// When the earliest work is due. Stored, because each turn of the loop asks for it.
  @exclusivity(unchecked) private var next = Instant.distantFuture

  package init(_ loop: any Loop) { self.loop = loop }

  /// Calls `fired` whenever something is due.
  package func start(_ fired: @escaping () -> Void) {
    timer = loop.timer { [weak self] in
      self?.armedFor = .distantFuture
      fired()
    }
  }

  /// Starts the timer for the earliest work. Must be called at the end of each turn. `other` is when work outside this
  /// queue is due.
  package func arm(_ other: Instant) {
    let earliest = min(next, other)
    guard earliest < armedFor else { return }
    armedFor = earliest
    timer?.start(after: earliest - loop.now)
  }

  package func add(_ due: Instant, isWanted: (() -> Bool)? = nil, _ work: @escaping () -> Void) {
    if entries.count >= lookAt {
      entries.removeAll { $0.isWanted?() == false }
      lookAt = max(4096, 2 * entries.count)
    }
    entries.insert(Entry(due: due, isWanted: isWanted, work: work))
    noteNext()
  }

  /// Does the work that is due at `moment`. What is not done at `end` waits for the next call.
  package func perform(dueAt moment: Instant, until end: Instant) {
    while loop.now < end, let work = takeDue(at: moment) { work() }
  }

  /// Takes the earliest work that is due.
  private func takeDue(at moment: Instant) -> (() -> Void)? {
    guard next <= moment, let first = entries.popFirst() else { return nil }
    noteNext()
    return first.work
  }

  package func close() { timer?.close() }

  /// Forgets all work, because it may hold the owner of this object.
  package func release() {
    close()
    entries = Heap()
    noteNext()
  }

  private func noteNext() { next = entries.first?.due ?? .distantFuture }
}
