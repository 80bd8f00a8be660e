import Primitives

/// What a group has not read in one partition. Commands and the monitor both take their lag from here.
package struct Backlog: Sendable, Equatable {
  /// The offset of the oldest unread record.
  package let next: Int64
  /// The offsets from `next` to the log's end, or a share group's unfinished records among them.
  package let lag: Int64
  /// The offsets that were deleted before the group read them. Nil if the log's start is unknown.
  package let missed: Int64?
  /// That of the record at `next`. Nil if it is unknown.
  package let timestamp: Int64?

  /// - Parameters:
  ///   - start: the log start offset. One beyond `end` belongs to a deleted topic of the same name, and is ignored.
  ///   - unread: the first record from `committed` on, if it is known.
  ///   - unfinished: the lag according to a share group's coordinator, which includes deleted records.
  package init(committed: Int64, start: Int64?, end: Int64, unread: UnreadRecord?, unfinished: Int64? = nil) {
    let start = start.flatMap { $0 <= end ? $0 : nil }
    let next = max(committed, start ?? 0, unread?.offset ?? 0)
    func count(from: Int64, to: Int64) -> Int64 { min(max(0, to.subtracting(clamping: from)), unfinished ?? .max) }
    self.next = next
    lag = count(from: next, to: end)
    missed = committed >= end ? 0 : start.map { count(from: committed, to: $0) }
    timestamp = unread?.offset == next ? unread?.timestamp : nil
  }

  /// The age of the oldest unread record in milliseconds, and 0 if there is none. Nil if it is unknown.
  package func age(at now: Int64) -> Int64? {
    lag == 0 ? 0 : timestamp.map { max(0, now.subtracting(clamping: $0)) }
  }
}
