import Primitives
import Wire

/// A range of offsets that a partition or a share group has lost. It is reported until an operator acknowledges it.
package struct DataLoss: WireStruct {
  package enum Cause: String, Sendable {
    /// Batches were corrupt or their segment was missing, and neither a replica nor the backup had them.
    case corrupt
    /// The log lost its end. New records reuse these offsets.
    case truncated
    /// Journal replay could not apply the batches.
    case journal
    /// All replicas lost power, and the topic did not use fsync. The offsets are unknown.
    case power
    /// A share group dropped the records without a dead-letter record.
    case dropped
    /// The records were deleted before a share group had processed them.
    case expired
    /// The stored list of losses is corrupt, or a newer release has recorded the cause.
    case unknown
  }

  package enum State: Int8, Sendable {
    case lost
    /// This replica lacks the records, but another one may have them. Not reported.
    case suspected
    /// The leader cannot serve the records, and waits for a replica or the backup. Cannot be acknowledged.
    case repairing
  }

  package var cause = Cause.unknown
  package var state = State.lost
  /// Empty if unknown.
  package var topic = ""
  package var partition: Int32 = 0
  /// The share group. Nil if the partition itself has lost the records.
  package var group: String?
  package var offsets = Offset.zero..<Offset.zero
  /// How many of the offsets are lost. Merged ranges also span intact records.
  package var count: Int64 = 0
  /// Milliseconds since 1970.
  package var detectedAt: Int64 = 0
  private var laterFields = UnknownTags()

  package init() {}

  package init(
    _ cause: Cause, _ name: TopicPartition, _ offsets: Range<Offset>, group: String? = nil, count: Int64? = nil,
    at detectedAt: Int64
  ) {
    self.cause = cause
    topic = name.topic
    partition = name.partition.rawValue
    self.group = group
    self.offsets = offsets
    self.count = count ?? offsets.upperBound.rawValue.subtracting(clamping: offsets.lowerBound.rawValue)
    self.detectedAt = detectedAt
  }

  package var name: TopicPartition { TopicPartition(topic, PartitionID(partition)) }

  /// "offset 4 of posts-0", "offsets 4 to 9 of posts-0".
  package var place: String {
    guard !offsets.isEmpty else { return "unknown offsets" + (topic.isEmpty ? "" : " of \(name)") }
    let last = offsets.upperBound - 1
    return (last == offsets.lowerBound ? "offset \(last)" : "offsets \(offsets.lowerBound) to \(last)") + " of \(name)"
  }

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    var causeName = cause.rawValue
    var stateCode = state.rawValue
    var start = offsets.lowerBound.rawValue
    var end = offsets.upperBound.rawValue
    try c.string(&causeName)
    try c.int8(&stateCode)
    try c.string(&topic)
    try c.int32(&partition)
    try c.nullableString(&group)
    try c.int64(&start)
    try c.int64(&end)
    try c.int64(&count)
    try c.int64(&detectedAt)
    try c.tags(&laterFields)
    cause = Cause(rawValue: causeName) ?? .unknown
    state = State(rawValue: stateCode) ?? .lost
    offsets = Offset(min(start, end))..<Offset(end)
  }
}

/// The stored form, on a broker's disk and in its backup report. An empty list has no bytes.
extension [DataLoss] {
  package var encoded: [UInt8] {
    var tags = UnknownTags()
    tags[0] = self
    return tags.fields.first?.bytes ?? []
  }

  package init(encoded bytes: [UInt8]) {
    var tags = UnknownTags()
    tags.fields = [.init(tag: 0, bytes: bytes)]
    self = tags[0]
  }
}
