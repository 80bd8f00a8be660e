import Sinks
import Social

/// Divides many partitions among several idempotent producers.
///
/// librdkafka sends one partition per request, and with idempotence at most five requests per broker are in flight. So
/// events for many partitions queue in a single producer, especially if the brokers fsync. A partition always uses the
/// same producer, which keeps its records in order.
enum ProducerShards {
  /// Each producer costs a thread and a connection per broker.
  static func count(for partitions: PartitionCounts) -> Int { partitions.areMany ? 4 : 1 }

  /// Leaders are assigned round-robin, so `partition % count` could give all of a broker's partitions to one producer.
  /// Fibonacci hashing does not.
  static func shard(of partition: Int32, among count: Int) -> Int {
    let hash = UInt32(truncatingIfNeeded: partition) &* 0x9E37_79B9
    return (Int(hash) * count) >> 32
  }
}
