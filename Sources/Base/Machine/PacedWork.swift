import Primitives

/// Work that a loop does in order, and only for some milliseconds in each turn. Everything else is served in between.
///
/// It belongs to its loop. Unlike `Loop.inTurns`, it does not wait for clients' long requests.
package final class PacedWork {
  private let loop: any Loop
  /// For warnings about long turns.
  private let name: StaticString
  /// After this time in a turn, the rest waits for the next one.
  private let longest: TimeSpan
  private var waiting: [() -> Void] = []
  /// Work is being done, or the next turn will do it. Unchecked, because it is used often, and only read or replaced.
  @exclusivity(unchecked) package private(set) var isBusy = false
  /// The last turn in which work was done, and when it began with that.
  private var last = (turn: Instant.zero, began: Instant.zero)

  package init(_ loop: any Loop, _ name: StaticString, longest: TimeSpan) {
    self.loop = loop
    self.name = name
    self.longest = longest
  }

  /// Does `work` now, unless earlier work is waiting or this turn has taken long enough.
  package func add(_ work: @escaping () -> Void) {
    waiting.append(work)
    if !isBusy { goOn() }
  }

  /// Does `work` for each of very many items, a hundred at a time.
  package func add<Item>(_ items: [Item], _ work: @escaping (Item) -> Void) {
    for start in stride(from: 0, to: items.count, by: 100) { add { items[start...].prefix(100).forEach(work) } }
  }

  /// Forgets the work that waits, because it may hold this object's owner.
  package func release() { waiting = [] }

  private func goOn() {
    isBusy = true
    if last.turn != loop.wokenAt { last = (loop.wokenAt, loop.now) }
    while !waiting.isEmpty {
      guard loop.now - last.began < longest else { return loop.nextTurn(name) { [weak self] in self?.goOn() } }
      waiting.removeFirst()()
    }
    isBusy = false
  }
}
