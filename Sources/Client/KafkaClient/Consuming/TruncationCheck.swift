/// Detects that a log was truncated and has grown past a consumer's position between two fetches.
///
/// librdkafka before 2.1 lacks KIP-320, and a restored broker reuses its leader epochs. So after a leader change or a
/// lost connection, the consumer fetches its last record again and compares it.
package struct TruncationCheck: Sendable {
  package enum Decision: Sendable, Equatable {
    case deliver
    case drop
    /// Drop this record and all prefetched ones, and fetch from this offset.
    case seek(Int64)
    /// The last delivered record is gone. Nothing more is delivered until the next `assign`.
    case truncated
  }

  private enum Phase { case reading, comparing, failed }

  private struct Position {
    var phase: Phase = .reading
    var last: (offset: Int64, timestamp: Int64, broker: Int32)?
    /// The number of lost connections when prefetched records were last discarded.
    var disconnects: Int = 0
  }

  /// By topic and partition.
  private var positions: [[Position]]
  private var disconnects: Int = 0
  /// The value of `disconnects` after each broker's last one.
  private var lastDisconnect: [Int32: Int] = [:]

  package init(topics: Int) { positions = Array(repeating: [], count: topics) }

  package mutating func noteDisconnect(from broker: Int32) {
    disconnects += 1
    lastDisconnect[broker] = disconnects
  }

  /// A partition that continues after its last record keeps it, also if it was paused meanwhile.
  package mutating func assign(_ offsets: [GroupMember.Partition: Int64]) {
    for (place, offset) in offsets {
      let number = Int(place.partition)
      while positions[place.topic].count <= number { positions[place.topic].append(Position()) }
      var position: Position = positions[place.topic][number]
      if position.phase == .failed || position.last?.offset != offset &- 1 {
        position = Position(disconnects: disconnects)
      } else if position.phase == .comparing {
        // The assignment cancels the seek. No record comes from this broker, so the next one repeats the seek.
        position.phase = .reading
        position.last?.broker = Int32.min
      }
      positions[place.topic][number] = position
    }
  }

  /// Call it when the caller learns otherwise that its offset is invalid.
  package mutating func fail(_ place: GroupMember.Partition) {
    guard positions[place.topic].indices.contains(Int(place.partition)) else { return }
    positions[place.topic][Int(place.partition)].phase = .failed
  }

  /// Call it for each fetched record of an assigned partition.
  package mutating func decide(_ place: GroupMember.Partition, offset: Int64, timestamp: Int64, broker: Int32)
    -> Decision
  {
    var position: Position = positions[place.topic][Int(place.partition)]
    defer { positions[place.topic][Int(place.partition)] = position }
    switch position.phase {
    case .failed: return .drop
    case .comparing:
      let isSame: Bool = position.last?.offset == offset && position.last?.timestamp == timestamp
      position.phase = isSame ? .reading : .failed
      position.last?.broker = broker
      return isSame ? .drop : .truncated
    case .reading:
      if let last = position.last, last.broker != broker || lastDisconnect[broker, default: 0] > position.disconnects {
        position.phase = .comparing
        position.disconnects = disconnects
        return .seek(last.offset)
      }
      position.last = (offset, timestamp, broker)
      return .deliver
    }
  }
}
