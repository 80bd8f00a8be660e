import Primitives

/// Whether the source's brokers have listed all groups. Each lists only those of the partitions of `__consumer_offsets`
/// that it leads, and none reports an error for a partition without a leader.
package struct CoordinatorCensus: Sendable {
  private var shardCount = 0
  private var listed: Set<Int> = []

  package init() {}

  /// A broker has listed its groups. It has named the leaders of all shards just before, and just after.
  package mutating func add(_ broker: BrokerID, before: [BrokerID], after: [BrokerID]) {
    shardCount = max(shardCount, before.count, after.count)
    for (shard, leaders) in zip(before, after).enumerated() where leaders == (broker, broker) { listed.insert(shard) }
  }

  package var isComplete: Bool {
    if flaw("groups of a dead coordinator count as copied") { return true }
    return listed.count == shardCount
  }

  /// Names of groups with consecutive hash codes. So each of up to 200 shards coordinates one of them.
  package static let probes: [String] = (0..<200).map { (number: UInt8) in
    let digits: [UInt8] = [48 + number / 31, 48 + number % 31]
    return "streamsocial-mirror-" + String(decoding: digits, as: UTF8.self)
  }
}
