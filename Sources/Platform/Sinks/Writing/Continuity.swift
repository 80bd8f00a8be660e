import Primitives
import Social

/// Decides which of the records that were read from a partition continue its results.
package struct Continuity {
  package enum Decision {
    /// These records come next. The outcome is for the reader, after they were written.
    case write(ArraySlice<LogRecord>, then: WriteOutcome)
    /// The results were made from another log.
    case otherLog
  }

  /// How many records to write one at a time if one may crash the process. Then the offset shows which one.
  package static let carefulCount = 1000

  /// Whether the last record of the results was compared with the log.
  private var isProven: Bool
  /// Offsets that were missing in the last read.
  private var hole: Range<Int64>?
  /// Whether compaction may have removed the last record of the results.
  package var isCompacted: Bool

  /// `tail` is the fingerprint of the last record in the results.
  package init(tail: Int64?, isCompacted: Bool = false) {
    self.isCompacted = isCompacted
    isProven = tail == nil
    if flaw("results are not compared with their log") { isProven = true }
  }

  /// The offset to read next. After a claim, this is one record before the first new one. This extra record proves that
  /// the results were made from this log.
  package func position(next: Int64) -> Int64 { isProven ? next : next - 1 }

  /// Leaves out records that are already in the results.
  package mutating func take(_ records: [LogRecord], next: Int64, tail: Int64?) -> Decision {
    let position = position(next: next)
    var rest = records.drop { $0.offset < position }
    if !isProven, let first = rest.first {
      if first.offset != position, !isMissingAgain(position..<first.offset) { return .write([], then: .readAgain) }
      let isSame = first.fingerprint == tail || Blank.isMarked(first.value)
      guard first.offset == position ? isSame : isCompacted else { return .otherLog }
      if first.offset == position { rest.removeFirst() }
      isProven = true
    }
    var expected = next
    for place in rest.indices {
      let offset = rest[place].offset
      if offset != expected, offset < expected || !isMissingAgain(expected..<offset) {
        return .write(rest[..<place], then: .readAgain)
      }
      expected = offset &+ 1
    }
    return .write(rest, then: .applied)
  }

  /// Client libraries can lose records. So a gap is accepted as real only if a second read shows the same gap.
  private mutating func isMissingAgain(_ offsets: Range<Int64>) -> Bool {
    if flaw("lost records are taken for gaps") { return true }
    if hole == offsets { return true }
    hole = offsets
    return false
  }
}
