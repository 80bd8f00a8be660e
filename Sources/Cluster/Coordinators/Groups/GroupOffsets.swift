import Primitives

/// A group's committed offsets, and those that wait for the end of a transaction (KIP-447).
///
/// Of all records of a partition that count, the last one in the log wins, whenever its transaction ends. Compaction
/// keeps the same one.
struct GroupOffsets: Sendable, Equatable {
  struct Pending: Sendable, Equatable {
    var producer: ProducerID
    var offset: CommittedOffset
  }

  /// Estimated memory for an offset without its metadata.
  static let offsetBytes = 200

  private(set) var committed: [String: [Int32: CommittedOffset]] = [:]
  /// Offsets of open transactions that are later in the log than the committed one, in the order of the log.
  private(set) var pending: [TopicPartition: [Pending]] = [:]
  /// The number of committed offsets.
  private(set) var count = 0
  /// Estimated memory. Bytes.
  private(set) var heldBytes = 0

  var isEmpty: Bool { committed.isEmpty && pending.isEmpty }

  /// Whether the partition has an offset, committed or not.
  func contains(_ name: TopicPartition) -> Bool {
    committed[name.topic]?[name.partition.rawValue] != nil || pending[name] != nil
  }

  /// Whether any of these topics has an offset, committed or not.
  func contains(anyOf topics: Set<String>) -> Bool {
    if pending.keys.contains(where: { topics.contains($0.topic) }) { return true }
    if committed.count < topics.count { return committed.keys.contains { topics.contains($0) } }
    return topics.contains { committed[$0] != nil }
  }

  /// Applies a record. Nil is a tombstone, which also removes the offsets of open transactions.
  mutating func store(_ offset: CommittedOffset?, for name: TopicPartition, by producer: ProducerID?) {
    guard let offset, let producer else {
      if !pending.isEmpty { setPending([], for: name) }
      return commit(offset, for: name)
    }
    let others = (pending[name] ?? []).filter { $0.producer != producer }
    setPending(others + [Pending(producer: producer, offset: offset)], for: name)
  }

  /// Applies a marker to one of the partitions for which the producer has written an offset.
  mutating func endTransaction(of producer: ProducerID, for name: TopicPartition, isCommit: Bool) {
    guard var waiting = pending[name], let index = waiting.firstIndex(where: { $0.producer == producer }) else {
      return
    }
    if isCommit { commit(waiting[index].offset, for: name) }
    waiting.removeSubrange((isCommit ? 0 : index)...index)
    setPending(waiting, for: name)
  }

  private mutating func commit(_ offset: CommittedOffset?, for name: TopicPartition) {
    let previous: CommittedOffset?
    if let offset {
      previous = committed[name.topic, default: [:]].updateValue(offset, forKey: name.partition.rawValue)
    } else {
      previous = committed[name.topic]?.removeValue(forKey: name.partition.rawValue)
      if committed[name.topic]?.isEmpty == true { committed[name.topic] = nil }
    }
    heldBytes += Self.size(offset) - Self.size(previous)
    count += (offset == nil ? 0 : 1) - (previous == nil ? 0 : 1)
  }

  private mutating func setPending(_ offsets: [Pending], for name: TopicPartition) {
    for previous in pending[name] ?? [] { heldBytes -= Self.size(previous.offset) }
    for next in offsets { heldBytes += Self.size(next.offset) }
    pending[name] = offsets.isEmpty ? nil : offsets
  }

  private static func size(_ offset: CommittedOffset?) -> Int {
    offset.map { offsetBytes + $0.metadata.utf8.count } ?? 0
  }
}
