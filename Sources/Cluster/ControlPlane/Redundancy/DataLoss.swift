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
    /// An unclean election chose a leader that may lack committed records. The range is empty, at that log's end.
    case election
    /// A mirror's source had lost the records before they were copied.
    case source
    /// The stored list of losses is corrupt, or a newer release has recorded the cause.
    case unknown
  }

  package enum State: Int8, Sendable {
    case lost
    /// This replica lacks the records, but another one may have them. Not reported.
    case suspected
    /// The leader cannot serve the records, and waits for a replica or the backup. Cannot be acknowledged.
    case repairing
    /// The replica on `broker` has got lost records back, but other replicas may still lack them. Not reported.
    case restored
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
  /// The broker that has recorded it.
  package var broker: Int32 = -1
  /// Identifies this entry in a ``LossSet``. A changed entry gets a new version.
  package var version = LossSet.Version()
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

  /// Whether all of the offsets are lost, and known.
  package var isExact: Bool { !offsets.isEmpty && count == offsets.upperBound - offsets.lowerBound }

  /// Whether both describe the same kind of loss. The checkpoints and the journal can both reveal one lost log end.
  package func isSameKind(as other: DataLoss) -> Bool {
    guard name == other.name, group == other.group, state == other.state, offsets.isEmpty == other.offsets.isEmpty,
      state != .restored || broker == other.broker
    else { return false }
    return cause == other.cause || [cause, other.cause].allSatisfy { $0 == .truncated || $0 == .journal }
  }

  /// "offset 4 of posts-0", "offsets 4 to 9 of posts-0".
  package var place: String {
    if cause == .election { return "any offsets from \(offsets.lowerBound) of \(name)" }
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
    try c.int32(&broker)
    try c.structure(&version)
    try c.tags(&laterFields)
    cause = Cause(rawValue: causeName) ?? .unknown
    state = State(rawValue: stateCode) ?? .lost
    offsets = Offset(min(start, end))..<Offset(end)
  }
}
