import Primitives

/// The partition of `__consumer_offsets` that stores a group. Its leader is the group's coordinator.
///
/// The same as Kafka's `Utils.abs(groupId.hashCode()) % partitionCount`. Java's `hashCode` uses UTF-16 units, and
/// `Utils.abs` returns 0 for the smallest integer. `count` must be above 0.
public func coordinatorPartition(for group: String, count: Int32) -> PartitionID {
  invariant(count > 0, "__consumer_offsets has \(count) partitions")
  let hash = javaHashCode(group)
  return PartitionID((hash == .min ? 0 : abs(hash)) % count)
}

/// Java's `String.hashCode`.
func javaHashCode(_ text: String) -> Int32 {
  var hash: Int32 = 0
  for unit in text.utf16 { hash = hash &* 31 &+ Int32(unit) }
  return hash
}
