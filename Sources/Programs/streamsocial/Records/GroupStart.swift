import ClusterHost
import CommandLineTool
import KafkaClient
import Primitives
import Synchronization

/// `consume --group --offset end`: commits the end of each partition in which the group has no offset.
///
/// librdkafka's `latest` would skip records again at each start and rebalance until it has printed one, in added
/// partitions, and after retention has passed the group.
struct GroupStart: Sendable {
  private let arguments: Arguments
  /// The end offsets that are still to be committed, because only a member can commit in an active group.
  private var ends: [Int32: Int64] = [:]
  private var stored: Set<Int32> = []

  init(_ arguments: Arguments) { self.arguments = arguments }

  private var topic: String { arguments.positionals[0] }
  private var group: String { arguments[Consume.group] }

  /// Call it before joining the group.
  mutating func commitEnds(of reader: inout TopicReader) async throws {
    let committed = try await committedPartitions()
    for id in reader.topic.partitions.map(\.id) where !committed.contains(id) {
      ends[id] = try await reader.offset(of: id, at: .latest) ?? 0
    }
    guard !ends.isEmpty else { return }
    let offsets = ends.map { (partition: TopicPartition(topic, PartitionID($0.key)), offset: $0.value) }
    var retries = try await AdminRetries(arguments)
    do {
      try await retries.run { [group] in try await $0.commitOffsets(of: group, offsets) }
      forgetEnds()
    } catch BrokerError.refused(let code, _) where [.unknownMemberId, .rebalanceInProgress].contains(code) {}
  }

  mutating func forgetEnds() { ends = [:] }

  /// Seeks forward if the record is from before the group's start.
  mutating func skips(_ record: ConsumedRecord, _ consumer: Consumer) throws -> Bool {
    guard let end = ends[record.partition] else { return false }
    guard record.offset < end else {
      try storeEnd(of: record.partition, consumer)
      return false
    }
    guard try lacksCommit(record.partition) else { return false }
    try consumer.seek(record.topicPartition, to: end)
    stored.remove(record.partition)
    return true
  }

  /// Adds the offset to the next commit. Call it once the consumer has reached it, because a seek discards it.
  mutating func storeEnd(of partition: Int32, _ consumer: Consumer) throws {
    guard let end = ends[partition], stored.insert(partition).inserted, try lacksCommit(partition) else { return }
    consumer.done(ConsumedRecord(topic: topic, partition: partition, offset: end - 1, value: nil))
  }

  /// The partition's previous owner may have committed an offset meanwhile. Blocks.
  private mutating func lacksCommit(_ partition: Int32) throws -> Bool {
    let pending = PendingQuery()
    Task { [self] in
      let result: Result<Set<Int32>, any Error>
      do { result = .success(try await committedPartitions()) } catch { result = .failure(error) }
      pending.result.withLock { $0 = result }
    }
    pollUntil { pending.result.withLock { $0 != nil } }
    let committed = try pending.result.withLock { $0 }?.get() ?? []
    ends = ends.filter { !committed.contains($0.key) }
    return ends[partition] != nil
  }

  private final class PendingQuery: Sendable {
    let result = Mutex<Result<Set<Int32>, any Error>?>(nil)
  }

  private func committedPartitions() async throws -> Set<Int32> {
    var retries = try await AdminRetries(arguments)
    do {
      let positions = try await retries.run { try await $0.group(group) }.positions.filter { $0.topic == topic }
      return Set(positions.map(\.partition))
    } catch BrokerError.refused(.groupIdNotFound, _) { return [] }
  }
}
