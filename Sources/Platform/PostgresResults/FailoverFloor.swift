import Sinks
import Social

/// The offsets that the timeline's results must have before a standby or a new primary may serve reads. Below them, it
/// could show what a block, lock or deletion has already hidden.
package struct FailoverFloor: Sendable {
  package typealias Offsets = [PartitionName: Int64]

  /// Nil until a primary or the log has supplied them.
  package private(set) var offsets: Offsets?
  /// The pool's epoch in which a primary has reached the floor. That primary's cursors raise it.
  package private(set) var trustedEpoch: Int?
  private var hasSeenStandby = false

  package init() {}

  package func admits(_ cursors: Offsets) -> Bool {
    offsets?.allSatisfy { cursors[$0.key, default: 0] >= $0.value } ?? false
  }

  package mutating func observe(_ cursors: Offsets, epoch: Int, isPrimary: Bool) {
    if !isPrimary { hasSeenStandby = true }
    let isFirstServer = offsets == nil && !hasSeenStandby
    guard isPrimary, isFirstServer || epoch == trustedEpoch || admits(cursors) else { return }
    trustedEpoch = epoch
    // Concurrent reads finish in any order.
    offsets = cursors.merging(offsets ?? [:]) { max($0, $1) }
  }

  /// Does nothing if a primary has changed the floor in the meantime.
  package mutating func replace(_ old: Offsets?, with new: Offsets) {
    if offsets == old { offsets = new }
  }
}
