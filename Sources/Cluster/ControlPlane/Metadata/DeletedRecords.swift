import Primitives
import Wire

/// Records that some replica of a partition has deleted, and that no leader may serve again.
///
/// A replica that was away has missed the deletion, and may still win an election of last resort. So that election
/// stores this with the partition, in a tagged field of our own that Apache Kafka ignores.
package struct DeletedRecords: WireStruct {
  private var offset: Int64 = 0
  private var lastEpoch: Int32 = -1

  package init() {}

  package init(reportedIn end: ReplicaLogEnd) {
    offset = end.startOffset
    lastEpoch = end.lastEpoch
  }

  package var below: Offset { Offset(offset) }
  /// The newest epoch of that replica's log. After an unclean election, the same offsets may belong to other records.
  package var epoch: LeaderEpoch { LeaderEpoch(lastEpoch) }

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int64(&offset)
    try c.int32(&lastEpoch)
  }
}

extension UnknownTags {
  /// For the records that create and change a partition.
  package var deletedRecords: DeletedRecords? {
    get { (self[10_000] as [DeletedRecords]).first }
    set { self[10_000] = newValue.map { [$0] } ?? [DeletedRecords]() }
  }
}
