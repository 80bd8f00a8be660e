import Primitives

/// When a group must be checked next. Entries with equal times are sorted by group id.
///
/// Entries are never removed from the heap early. The group stores the time of its valid entry, and other entries are
/// ignored when their time comes. So a heartbeat, which only moves a deadline back, costs nothing here.
struct GroupDeadline: Comparable, Sendable {
  var moment: Instant
  var group: String

  static func < (a: GroupDeadline, b: GroupDeadline) -> Bool { (a.moment, a.group) < (b.moment, b.group) }
}
