import Primitives

/// Stands for a member of a share group at one broker.
package typealias Holder = UInt64

/// Why a record is not delivered any more, although nobody has accepted it.
package enum Abandonment: Sendable {
  case rejected
  case exhausted
}

/// Consecutive in-flight records with the same state and delivery count, independent of batch boundaries.
struct InFlightRange: Sendable {
  enum State: Equatable, Sendable {
    case available
    /// It was released, and waits for the end of its backoff.
    case backingOff(until: Instant)
    case acquired(by: Holder, until: Instant)
    /// It waits until its dead-letter record is replicated (KIP-1191).
    case archiving(Abandonment)
    case acknowledged
    case archived
  }

  var offsets: Range<Offset>
  var state: State
  var deliveries: Int16 = 0
  /// False if it has changed in a way that the next write must tell.
  var isWritten = true

  var isFinished: Bool { state == .acknowledged || state == .archived }
  var holder: Holder? { if case .acquired(let holder, _) = state { holder } else { nil } }
  var abandonment: Abandonment? { if case .archiving(let cause) = state { cause } else { nil } }

  func isAvailable(excluding excluded: Range<Offset>?) -> Bool {
    state == .available && excluded?.overlaps(offsets) != true
  }

  var deadline: Instant {
    switch state {
    case .backingOff(let until), .acquired(_, let until): until
    default: .distantFuture
    }
  }

  var stored: StoredRange {
    switch state {
    case .acknowledged: StoredRange(offsets, deliveries: deliveries, .acknowledged)
    case .archived: StoredRange(offsets, deliveries: deliveries, .archived)
    // The present attempt has no outcome yet.
    case .acquired: StoredRange(offsets, deliveries: deliveries - 1, .available)
    default: StoredRange(offsets, deliveries: deliveries, .available)
    }
  }

  fileprivate func isLike(_ other: InFlightRange) -> Bool {
    state == other.state && deliveries == other.deliveries && isWritten == other.isWritten
  }
}

/// The ranges from the share-partition start offset (SPSO) to its end offset (SPEO), without gaps.
struct InFlightRanges: Sendable {
  private(set) var all: [InFlightRange] = []
  private(set) var start: Offset

  init(start: Offset) { self.start = start }

  /// The first offset that was never looked at.
  var end: Offset { all.last?.offsets.upperBound ?? start }

  /// The ranges that overlap `offsets`. The first and the last may extend beyond them.
  func touching(_ offsets: Range<Offset>) -> ArraySlice<InFlightRange> {
    let first = all.binarySearch { $0.offsets.upperBound > offsets.lowerBound }
    return all[first..<max(first, all.binarySearch { $0.offsets.lowerBound >= offsets.upperBound })]
  }

  /// Adds the offsets up to `newEnd`. They are available, and were never delivered.
  mutating func extend(to newEnd: Offset) {
    guard newEnd > end else { return }
    all.append(InFlightRange(offsets: end..<newEnd, state: .available))
    join(max(0, all.count - 2)..<all.count)
  }

  /// Changes the part of each range that overlaps `offsets`. Then the start offset advances past finished records.
  mutating func change(_ offsets: Range<Offset>, _ body: (inout InFlightRange) -> Void) {
    let offsets = offsets.clamped(to: start..<end)
    guard !offsets.isEmpty else { return }
    let first = split(at: offsets.lowerBound)
    let last = split(at: offsets.upperBound)
    for index in first..<last { body(&all[index]) }
    join(max(0, first - 1)..<min(all.count, last + 1))
    let finished = all.firstIndex { !$0.isFinished } ?? all.count
    guard finished > 0 else { return }
    start = all[finished - 1].offsets.upperBound
    all.removeFirst(finished)
  }

  mutating func changeAll(_ body: (inout InFlightRange) -> Void) { change(start..<end, body) }

  /// Returns the place of the range that then begins at `offset`.
  private mutating func split(at offset: Offset) -> Int {
    let index = all.binarySearch { $0.offsets.upperBound > offset }
    guard index < all.count, all[index].offsets.lowerBound < offset else { return index }
    var rest = all[index]
    rest.offsets = offset..<rest.offsets.upperBound
    all[index].offsets = all[index].offsets.lowerBound..<offset
    all.insert(rest, at: index + 1)
    return index + 1
  }

  /// Makes one range of equal neighbours.
  private mutating func join(_ places: Range<Int>) {
    var last = places.lowerBound
    for index in places.dropFirst() {
      invariant(all[last].offsets.upperBound == all[index].offsets.lowerBound, "in-flight ranges have a gap: \(all)")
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
