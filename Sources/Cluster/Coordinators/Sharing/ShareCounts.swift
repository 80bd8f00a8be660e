import Primitives

/// What has become of a share group's records.
package struct ShareCounts: Equatable, Sendable {
  package var accepted: Int64 = 0
  package var rejected: Int64 = 0
  /// They have reached the limit of deliveries.
  package var givenUp: Int64 = 0
  /// Offsets that were deleted from the log before the group had finished them.
  package var lost: Int64 = 0
  package var deadLetters: Int64 = 0
  /// Deliveries that were not their record's first.
  package var redeliveries: Int64 = 0
  package var expiredLocks: Int64 = 0

  package init() {}

  package static func += (sum: inout ShareCounts, more: ShareCounts) {
    sum.accepted += more.accepted
    sum.rejected += more.rejected
    sum.givenUp += more.givenUp
    sum.lost = sum.lost.adding(clamping: more.lost)
    sum.deadLetters += more.deadLetters
    sum.redeliveries += more.redeliveries
    sum.expiredLocks += more.expiredLocks
  }
}
