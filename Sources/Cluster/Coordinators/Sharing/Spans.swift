import Primitives

/// Stands for a member of a share group at one broker.
package typealias Holder = UInt64

/// Why a record is not delivered any more, although nobody has accepted it.
package enum Abandonment: Sendable {
  case rejected
  case exhausted
}

/// Neighbouring offsets of a window in the same state. Spans know nothing of the log's batches.
struct Span: Sendable {
  enum State: Equatable, Sendable {
    case available
    /// It was released, and waits for the end of its backoff.
    case resting(until: Instant)
    case locked(by: Holder, until: Instant)
    case awaitingLetter(Abandonment)
    case accepted
    case archived
  }

  var offsets: Range<Offset>
  var state: State
  var deliveries: Int16 = 0
  /// False if it has changed in a way that the next write must tell.
  var isWritten = true

  var isFinished: Bool { state == .accepted || state == .archived }
  var holder: Holder? { if case .locked(let holder, _) = state { holder } else { nil } }
  var abandonment: Abandonment? { if case .awaitingLetter(let cause) = state { cause } else { nil } }

  var deadline: Instant {
    switch state {
    case .resting(let until), .locked(_, let until): until
    default: .distantFuture
    }
  }

  var stored: StoredRange {
    switch state {
    case .accepted: StoredRange(offsets, deliveries: deliveries, .accepted)
    case .archived: StoredRange(offsets, deliveries: deliveries, .archived)
    // The present attempt has no outcome yet.
    case .locked: StoredRange(offsets, deliveries: deliveries - 1, .available)
    default: StoredRange(offsets, deliveries: deliveries, .available)
    }
  }

  fileprivate func isLike(_ other: Span) -> Bool {
    state == other.state && deliveries == other.deliveries && isWritten == other.isWritten
  }
}

/// The spans from a window's first unfinished offset on, without gaps.
struct Spans: Sendable {
  private(set) var all: [Span] = []
  private(set) var start: Offset

  init(start: Offset) { self.start = start }

  /// The first offset that was never looked at.
  var end: Offset { all.last?.offsets.upperBound ?? start }

  /// The spans that have offsets of the range. The first and the last may have others, too.
  func touching(_ range: Range<Offset>) -> ArraySlice<Span> {
    let first = all.binarySearch { $0.offsets.upperBound > range.lowerBound }
    return all[first..<max(first, all.binarySearch { $0.offsets.lowerBound >= range.upperBound })]
  }

  /// Adds the offsets up to `newEnd`. They are available, and were never delivered.
  mutating func extend(to newEnd: Offset) {
    guard newEnd > end else { return }
    all.append(Span(offsets: end..<newEnd, state: .available))
    join(max(0, all.count - 2)..<all.count)
  }

  /// Changes the part of each span that lies in the range. Then the start passes what is finished.
  mutating func change(_ range: Range<Offset>, _ body: (inout Span) -> Void) {
    let range = range.clamped(to: start..<end)
    guard !range.isEmpty else { return }
    let first = split(at: range.lowerBound)
    let last = split(at: range.upperBound)
    for index in first..<last { body(&all[index]) }
    join(max(0, first - 1)..<min(all.count, last + 1))
    let finished = all.firstIndex { !$0.isFinished } ?? all.count
    guard finished > 0 else { return }
    start = all[finished - 1].offsets.upperBound
    all.removeFirst(finished)
  }

  mutating func changeAll(_ body: (inout Span) -> Void) { change(start..<end, body) }

  /// Returns the place of the span that then begins at `offset`.
  private mutating func split(at offset: Offset) -> Int {
    let index = all.binarySearch { $0.offsets.upperBound > offset }
    guard index < all.count, all[index].offsets.lowerBound < offset else { return index }
    var rest = all[index]
    rest.offsets = offset..<rest.offsets.upperBound
    all[index].offsets = all[index].offsets.lowerBound..<offset
    all.insert(rest, at: index + 1)
    return index + 1
  }

  /// Makes one span of equal neighbours.
  private mutating func join(_ places: Range<Int>) {
    var last = places.lowerBound
    for index in places.dropFirst() {
      if all[index].isLike(all[last]) {
        all[last].offsets = all[last].offsets.lowerBound..<all[index].offsets.upperBound
      } else {
        last += 1
        all[last] = all[index]
      }
    }
    all.removeSubrange(last + 1..<places.upperBound)
  }
}
