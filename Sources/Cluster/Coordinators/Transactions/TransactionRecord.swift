import Primitives
import Wire

/// The states of a transactional id, with Kafka's numbers. Kafka never stores its other two.
package enum TransactionState: Int8, Sendable, CaseIterable {
  case empty, ongoing, prepareCommit, prepareAbort, completeCommit, completeAbort

  /// Kafka's name.
  package var name: String {
    ["Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"][Int(rawValue)]
  }

  /// The result is decided, and the markers are being written.
  package var isEnding: Bool { self == .prepareCommit || self == .prepareAbort }
  var isComplete: Bool { self == .completeCommit || self == .completeAbort }
}

/// What the coordinator knows of a transactional id. Each change stores all of it in `__transaction_state`.
package struct TransactionRecord: Equatable, Sendable {
  package var producer: ProducerIdentity
  package var state = TransactionState.empty
  package var timeoutMs: Int32
  /// Where markers must be written. Empty unless a transaction is ongoing or ending.
  package var partitions: Set<TopicPartition> = []
  /// When the last transaction began, in milliseconds since 1970. −1 if there was none.
  package var startedMs: Int64 = -1
  var updatedMs: Int64 = 0
  /// Whether the transaction's markers have the next epoch (KIP-890).
  var raisesEpoch = false
  /// When all epochs of a producer id are used up, the producer gets another id: `nextID` while its last transaction
  /// ends. After that, `previousID` identifies its repeated EndTxn.
  var nextID = ProducerID.none
  var previousID = ProducerID.none

  // These are not stored.

  /// Who this producer was before its epoch was raised, as long as it may not have heard of that (KIP-360).
  var former: ProducerIdentity?
  /// When the ongoing transaction is aborted.
  var deadline = Instant.distantFuture
  var areMarkersWritten = false

  /// An estimate of its memory, without its id.
  var heldBytes: Int { 300 + partitions.count * 80 }
}

// MARK: the stored form

extension TransactionRecord {
  static func key(_ id: String) -> [UInt8] {
    var key = TransactionLogKey()
    key.transactionalId = id
    return key.encodedWithPrefix(TransactionLogKey.type, version: 0)
  }

  /// Nil for a key of another type.
  static func id(inKey key: [UInt8]) throws(DecodeError) -> String? {
    guard let type = leadingInt16(key) else { throw .truncated(at: 0) }
    return type == TransactionLogKey.type
      ? try TransactionLogKey.decode(Array(key[2...]), version: 0).transactionalId : nil
  }

  /// Nil if it has a state that is never stored.
  init?(stored bytes: [UInt8]) throws(DecodeError) {
    let value = try TransactionLogValue.decodeWithVersionPrefix(bytes)
    guard let state = TransactionState(rawValue: value.transactionStatus) else { return nil }
    self.init(
      producer: ProducerIdentity(ProducerID(value.producerId), epoch: value.producerEpoch), state: state,
      timeoutMs: value.transactionTimeoutMs, startedMs: value.transactionStartTimestampMs,
      updatedMs: value.transactionLastUpdateTimestampMs, raisesEpoch: value.clientTransactionVersion >= 2,
      nextID: ProducerID(value.nextProducerId), previousID: ProducerID(value.previousProducerId))
    for topic in value.transactionPartitions ?? [] {
      partitions.formUnion(topic.partitionIds.map { TopicPartition(topic.topic, PartitionID($0)) })
    }
  }

  package var stored: [UInt8] {
    var value = TransactionLogValue()
    value.producerId = producer.id.rawValue
    value.producerEpoch = producer.epoch
    value.nextProducerId = nextID.rawValue
    value.previousProducerId = previousID.rawValue
    value.transactionStatus = state.rawValue
    value.transactionTimeoutMs = timeoutMs
    value.transactionStartTimestampMs = startedMs
    value.transactionLastUpdateTimestampMs = updatedMs
    value.clientTransactionVersion = raisesEpoch ? 2 : 0
    value.transactionPartitions =
      state == .empty
      ? nil
      : partitions.byTopic { name, indexes in
        var topic = TransactionLogValue.PartitionsSchema()
        topic.topic = name
        topic.partitionIds = indexes
        return topic
      }
    return value.encodedWithPrefix(1, version: 1)
  }
}

extension Collection<TopicPartition> {
  /// One row for each topic, with its partitions' indexes. Both are sorted.
  package func byTopic<Row>(_ row: (String, [Int32]) -> Row) -> [Row] {
    // Sorting a collection of an unknown type takes several times as long.
    var rest = Array(self).sorted()[...]
    var rows: [Row] = []
    while let topic = rest.first?.topic {
      let same = rest.prefix { $0.topic == topic }
      rows.append(row(topic, same.map(\.partition.rawValue)))
      rest = rest.dropFirst(same.count)
    }
    return rows
  }
}
