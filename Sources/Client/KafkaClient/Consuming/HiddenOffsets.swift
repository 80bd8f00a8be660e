import Primitives

// A consumer commits the offset after its last record. If only markers and aborted records follow, it has read
// everything, although its offset is below the partition's end.

extension BrokerConnection {
  /// For each partition, the number of offsets from a position on that hold nothing for readers. It reads little, so the
  /// number may be too low. Partitions that cannot be read are missing, and are passed to `skipping`.
  package func hiddenOffsets(
    of topic: String, from positions: [Int32: Int64], timeout: Duration,
    skipping: (Int32, ErrorCode) -> Void = { _, _ in }
  ) async throws(BrokerError) -> [Int32: Int64] {
    let deadline = ContinuousClock.now + timeout
    var hidden: [Int32: Int64] = [:]
    var open = positions
    for maxBytes in [1 << 10, 1 << 16, 1 << 20, 1 << 22, 1 << 22] where !open.isEmpty {
      let wanted = open.map { FetchPosition(partition: $0.key, offset: $0.value, maxBytes: maxBytes) }
      let answers = try await fetch(topic, wanted, minBytes: 0, wait: .zero, timeout: deadline - .now)
      let asked = open
      open = [:]
      for answer in answers {
        if let error = answer.error {
          skipping(answer.partition, error)
          continue
        }
        guard let from = asked[answer.partition], let first = positions[answer.partition], from < .max else { continue }
        var hasRecord = false
        let next = try? answer.records(at: from..<Int64.max) { _, _ in
          hasRecord = true
          return false
        }
        guard let next, next > from else { continue }
        hidden[answer.partition] = next.subtracting(clamping: first)
        if !hasRecord, next < answer.lastStableOffset { open[answer.partition] = next }
      }
    }
    return hidden
  }
}

extension Admin {
  /// If a leader does not answer, or reading is not allowed, the positions stay as they are.
  func findHiddenOffsets(_ positions: inout [GroupDescription.Position], timeout: Duration) async {
    func place(_ position: GroupDescription.Position) -> TopicPartition {
      TopicPartition(position.topic, PartitionID(position.partition))
    }
    let behind = Dictionary(positions.filter { $0.lag ?? 0 > 0 }.map { (place($0), $0.committed) }) { first, _ in first
    }
    typealias Row = (place: TopicPartition, hidden: Int64, error: ErrorCode?)
    let answers = try? await askCurrentLeaders(of: Array(behind.keys), timeout: timeout) {
      leader, led async throws(BrokerError) -> [Row] in
      var found: [Row] = []
      for (topic, partitions) in led {
        var committed: [Int32: Int64] = [:]
        for partition in partitions { committed[partition] = behind[TopicPartition(topic, PartitionID(partition))] }
        let hidden = try await leader.hiddenOffsets(of: topic, from: committed, timeout: timeout) {
          found.append((TopicPartition(topic, PartitionID($0)), 0, $1))
        }
        for (partition, count) in hidden { found.append((TopicPartition(topic, PartitionID(partition)), count, nil)) }
      }
      return found
    } status: {
      ($0.place, $0.error)
    }
    let hidden = Dictionary((answers?.rows ?? []).map { ($0.place, $0.hidden) }) { max($0, $1) }
    for index in positions.indices { positions[index].hidden = hidden[place(positions[index])] ?? 0 }
  }
}
