import Libc
import Machine
import Primitives

/// Measures a loop's turns by the processor time of its thread. Waiting needs none, so one measurement for each turn is
/// enough.
struct TurnMeter {
  private var last: (processorTime: Int64, at: Instant)?
  /// Reading the processor time is a system call. So turns that end within this time are measured as one.
  private static let shortest = TimeSpan.milliseconds(5)
  var longest: (name: String, took: Int64) = ("", 0)

  private var now: Int64 { clockNanoseconds(CLOCK_THREAD_CPUTIME_ID) }

  /// The processor time of this turn so far. The largest number before the first turn was measured.
  var spent: Int64 { last.map { now - $0.processorTime } ?? .max }

  /// Nil for the first turn, because its start was not measured, and if the next turn is measured together with this
  /// one.
  mutating func turnEnded(at moment: Instant) -> LoopTurn? {
    if let last, moment - last.at < Self.shortest { return nil }
    let now = now
    defer {
      last = (now, moment)
      if longest.took > 0 { longest = ("", 0) }
    }
    return last.map {
      LoopTurn(processorTime: now - $0.processorTime, longestWork: longest.name, longestWorkTook: longest.took)
    }
  }
}

/// Long work that is split over several turns.
struct LongWork {
  let name: StaticString
  /// Does a small part of the work. Returns false if nothing is left.
  let step: () -> Bool
  let done: () -> Void
}

/// Work for later turns, in the order in which it was added.
struct TurnQueue<Work> {
  private var items: [Work?] = []
  private var first = 0

  var count: Int { items.count - first }
  var isEmpty: Bool { count == 0 }

  mutating func append(_ work: Work) { items.append(work) }

  mutating func next() -> Work? {
    guard first < items.count else { return nil }
    let item = items[first]
    items[first] = nil
    first += 1
    if first == items.count {
      items.removeAll(keepingCapacity: first <= 64)
      first = 0
    } else if first >= 1024, first * 2 > items.count {
      items.removeFirst(first)
      first = 0
    }
    return item
  }
}
