import Primitives
import Wire

/// What one broker knows of a share group as a leader of partitions. It travels beside its ``PowerReport``.
package struct ShareReport: WireStruct {
  /// A partition in which unfinished records keep the group from reading on.
  package struct FullWindow: WireStruct {
    package var topic = ""
    package var partition: Int32 = 0
    /// The member that holds the first unfinished record, if any does.
    package var member: String?

    package init() {}

    package mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topic)
      try c.int32(&partition)
      try c.nullableString(&member)
    }
  }

  package var group = ""

  // Counts of records since the broker's start.
  package var redeliveries: Int64 = 0
  package var rejected: Int64 = 0
  package var givenUp: Int64 = 0
  package var lost: Int64 = 0
  package var deadLetters: Int64 = 0

  /// The records that were given up without a dead letter, until an operator acknowledges the loss.
  package var recentlyDropped: Int64 = 0
  /// The same for offsets that were deleted before the group had finished them.
  package var recentlyLost: Int64 = 0
  package var waitingLetters: Int64 = 0
  /// Why dead letters cannot be written.
  package var deadLetterError: String?
  package var waitsForBucket = false
  /// At most ``mostFullWindows``.
  package var fullWindows: [FullWindow] = []
  private var laterFields = UnknownTags()

  /// When the broker's counters were zero, in milliseconds since 1970. It also applies to groups that the broker has
  /// forgotten, so it is sent in a report without a group.
  package var countedSince: Int64? {
    get { (laterFields[0] as [Time]).first?.milliseconds }
    set { laterFields[0] = newValue.map { [Time(milliseconds: $0)] } ?? [Time]() }
  }

  private struct Time: WireStruct {
    var milliseconds: Int64 = 0

    mutating func code(_ c: inout Coder) throws(DecodeError) { try c.int64(&milliseconds) }
  }

  package static let mostFullWindows = 10

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&group)
    try c.int64(&redeliveries)
    try c.int64(&rejected)
    try c.int64(&givenUp)
    try c.int64(&lost)
    try c.int64(&deadLetters)
    try c.int64(&recentlyDropped)
    try c.int64(&recentlyLost)
    try c.int64(&waitingLetters)
    try c.nullableString(&deadLetterError)
    try c.bool(&waitsForBucket)
    try c.structures(&fullWindows)
    try c.tags(&laterFields)
  }
}

extension DescribeLogDirsResponse {
  /// The share groups that have fetched from the broker. Nil from Apache Kafka.
  package var shares: [ShareReport]? { power == nil ? nil : unknownTags[Self.sharesTag] as [ShareReport] }

  package mutating func report(shares: [ShareReport]) {
    if !shares.isEmpty { unknownTags[Self.sharesTag] = shares }
  }

  private static let sharesTag: UInt32 = 10_004
}
