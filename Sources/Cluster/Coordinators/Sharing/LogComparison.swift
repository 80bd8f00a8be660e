import Primitives
import Wire

/// What a new leader has found when it compared a state's summary with its log. It travels in a tagged field.
///
/// An unclean election may take records that the state calls finished. New ones get their offsets, and must be
/// delivered. Only the state's epochs show where they begin, and a read replaces those. So the coordinator goes
/// back in the same step, whatever the last leader has written meanwhile.
package struct LogComparison: WireStruct, Equatable {
  private var stateEpoch: Int32 = 0
  private var leaderEpoch: Int32 = 0
  private var endOffset: Int64 = 0

  package static let tag: UInt32 = 10_000

  package init() {}

  package init(of summary: StateAnswer, end: Offset) {
    stateEpoch = summary.stateEpoch
    leaderEpoch = summary.leaderEpoch.rawValue
    endOffset = end.rawValue
  }

  /// The records from this offset on are not the ones that the state knows.
  var end: Offset { max(.zero, Offset(endOffset)) }

  /// False if the state was reset, or read by another leader, after the summary.
  func fits(_ state: ShareState) -> Bool { (stateEpoch, leaderEpoch) == (state.stateEpoch, state.leaderEpoch.rawValue) }

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&stateEpoch)
    try c.int32(&leaderEpoch)
    try c.int64(&endOffset)
  }
}
