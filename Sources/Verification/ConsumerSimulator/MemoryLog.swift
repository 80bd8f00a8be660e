import Sinks
import Social

/// The topics' partitions in memory, with gaps in the offsets, as after transaction markers.
package struct MemoryLog {
  package static let counts = PartitionCounts(userActions: 2, contentInteractions: 2, systemEvents: 2)

  package private(set) var records: [PartitionName: [LogRecord]] = [:]
  /// Offsets of records that are not valid events of their partition.
  private(set) var rubbish: [PartitionName: Set<Int64>] = [:]

  package init() {}

  func end(_ partition: PartitionName) -> Int64 { (records[partition]?.last?.offset ?? -1) + 1 }
  package func range(_ partition: PartitionName) -> Range<Int64> { 0..<end(partition) }

  package mutating func append(
    _ value: [UInt8], timestamp: Int64, to partition: PartitionName, gap: Int64 = 0, isRubbish: Bool = false
  ) {
    let offset = end(partition) + gap
    records[partition, default: []].append(LogRecord(offset: offset, timestamp: timestamp, value: value))
    if isRubbish { rubbish[partition, default: []].insert(offset) }
  }

  package func read(_ partition: PartitionName, from offset: Int64, limit: Int) -> [LogRecord] {
    Array((records[partition] ?? []).drop { $0.offset < offset }.prefix(limit))
  }

  /// All brokers lose the last records at the same time.
  mutating func cut(_ partition: PartitionName, keeping share: Double) {
    let all = records[partition] ?? []
    records[partition] = Array(all.prefix(Int(Double(all.count) * share)))
    rubbish[partition] = rubbish[partition]?.filter { $0 < end(partition) }
  }
}
