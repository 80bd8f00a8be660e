import Primitives
import Records

/// The idempotent and transactional producers of a log (KIP-98).
///
/// For each producer, it has the epoch, the last five batches, and the first offset of an open transaction. With the
/// batches, it recognizes repeated batches and rejects gaps. It also knows which markers ended which transactions.
public struct ProducerStateTable: Equatable, Sendable {
  /// An appended batch.
  public struct Batch: Equatable, Sendable {
    public var firstSequence: Int32
    public var lastSequence: Int32
    public var firstOffset: Offset
    public var lastOffset: Offset
    public var timestamp: Int64
  }

  public struct Producer: Equatable, Sendable {
    public var epoch: Int16
    /// At most five, the oldest first.
    public var batches: [Batch] = []
    public var lastTimestamp: Int64 = -1
    public var coordinatorEpoch: Int32 = -1
    public var currentTransactionFirstOffset: Offset?

    public var lastSequence: Int32 { batches.last?.lastSequence ?? -1 }
    public var lastOffset: Offset { batches.last?.lastOffset ?? .none }
  }

  /// The decision about a batch.
  public enum Verdict: Equatable, Sendable {
    case append
    /// The batch was appended before. Answer with its offsets and timestamp, and append nothing.
    case duplicate(firstOffset: Offset, lastOffset: Offset, timestamp: Int64)
    case refuse(ErrorCode, String)
  }

  /// An ended transaction, with the fields of a row in the transaction index.
  public struct CompletedTransaction: Equatable, Sendable {
    public var producerID: ProducerID
    public var firstOffset: Offset
    /// The offset of the marker.
    public var lastOffset: Offset
    public var isAborted: Bool
  }

  static let remembered = 5

  public private(set) var producers: [ProducerID: Producer] = [:]
  /// The first offsets of open transactions, in ascending order.
  private var ongoing: [Offset] = []
  /// Ended transactions whose marker may not be below the high watermark yet, sorted by first offset.
  private var unreplicated: [CompletedTransaction] = []

  public init() {}

  init(_ producers: [ProducerID: Producer]) {
    self.producers = producers
    ongoing = producers.values.compactMap(\.currentTransactionFirstOffset).sorted()
  }

  public func producer(_ id: ProducerID) -> Producer? { producers[id] }

  /// Whether it is one of its producer's last five batches, which the producer may send again.
  func remembers(_ header: RecordBatchHeader) -> Bool {
    producers[header.producerID]?.batches.contains { $0.lastOffset == header.lastOffset } ?? false
  }

  public var count: Int { producers.count }

  /// The first offset of the oldest transaction that is open, or whose marker is not below the high watermark yet.
  public func firstUnstableOffset(highWatermark: Offset) -> Offset? {
    let ended = unreplicated.first { $0.lastOffset >= highWatermark }?.firstOffset
    guard let open = ongoing.first else { return ended }
    return ended.map { min($0, open) } ?? open
  }

  /// Decides whether to append a batch.
  ///
  /// - Parameter isFromClient: false for replication and recovery, which accept everything that the leader accepted.
  public func check(_ header: RecordBatchHeader, isFromClient: Bool) -> Verdict {
    guard header.hasProducerID, isFromClient, !header.isControl else { return .append }
    guard let producer = producers[header.producerID] else { return .append }
    if header.producerEpoch < producer.epoch {
      if flaw("batches of an old producer epoch are appended") { return .append }
      return .refuse(
        .invalidProducerEpoch,
        "Epoch \(header.producerEpoch) of producer \(header.producerID) is smaller than the current \(producer.epoch)")
    }
    if header.producerEpoch == producer.epoch {
      if let known = producer.batches.first(where: {
        $0.firstSequence == header.baseSequence && $0.lastSequence == header.lastSequence
      }) {
        return .duplicate(firstOffset: known.firstOffset, lastOffset: known.lastOffset, timestamp: known.timestamp)
      }
      let last = producer.lastSequence
      // If no batch is known, for example after a marker or a restart, any sequence may follow.
      if last >= 0, header.baseSequence != SequenceNumber.adding(1, to: last),
        header.baseSequence < last || !flaw("sequences may have gaps")
      {
        return .refuse(
          .outOfOrderSequenceNumber,
          "Sequence \(header.baseSequence) of producer \(header.producerID) does not follow \(last)")
      }
    } else if header.baseSequence != 0 {
      return .refuse(
        .outOfOrderSequenceNumber,
        "New epoch \(header.producerEpoch) of producer \(header.producerID) begins with sequence \(header.baseSequence)"
      )
    }
    if producer.currentTransactionFirstOffset != nil, !header.isTransactional {
      return .refuse(
        .invalidTxnState, "Producer \(header.producerID) wrote outside its open transaction")
    }
    return .append
  }

  /// Why a marker must not be appended. Nil if it may.
  ///
  /// - Parameter raisesEpoch: whether the marker has a higher epoch than its transaction (KIP-890). Then an open
  ///   transaction in the marker's own epoch is already the next one.
  public func refusal(of marker: EndTransactionMarker, by writer: ProducerIdentity, raisesEpoch: Bool) -> ErrorCode? {
    guard let producer = producers[writer.id] else { return nil }
    let isNext = raisesEpoch && producer.currentTransactionFirstOffset != nil && writer.epoch < .max
    if writer.epoch < producer.epoch || (writer.epoch == producer.epoch && isNext) { return .invalidProducerEpoch }
    return marker.coordinatorEpoch < producer.coordinatorEpoch ? .transactionCoordinatorFenced : nil
  }

  /// Records an appended data batch. Its header must have the final offsets.
  public mutating func update(_ header: RecordBatchHeader) {
    guard header.hasProducerID, !header.isControl else { return }
    let first = header.baseOffset
    let timestamp = header.maxTimestamp
    let batch = Batch(
      firstSequence: header.baseSequence, lastSequence: header.lastSequence, firstOffset: first,
      lastOffset: header.lastOffset, timestamp: timestamp)
    var opened = false
    producers[header.producerID, default: Producer(epoch: header.producerEpoch)].add(
      batch, epoch: header.producerEpoch, isTransactional: header.isTransactional, opened: &opened)
    if opened { open(first) }
  }

  /// Records an appended transaction marker. Returns the transaction that it ended, if one was open.
  @discardableResult
  public mutating func complete(
    _ header: RecordBatchHeader, marker: EndTransactionMarker
  ) -> CompletedTransaction? {
    guard header.hasProducerID else { return nil }
    var producer = producers[header.producerID] ?? Producer(epoch: header.producerEpoch)
    if producer.epoch != header.producerEpoch {
      producer.epoch = header.producerEpoch
      producer.batches.removeAll(keepingCapacity: true)
    }
    producer.coordinatorEpoch = marker.coordinatorEpoch
    producer.lastTimestamp = header.maxTimestamp
    let first = producer.currentTransactionFirstOffset
    producer.currentTransactionFirstOffset = nil
    producers[header.producerID] = producer
    guard let first else { return nil }
    if let index = ongoing.firstIndex(of: first) { ongoing.remove(at: index) }
    let ended = CompletedTransaction(
      producerID: header.producerID, firstOffset: first, lastOffset: header.baseOffset, isAborted: !marker.isCommit)
    let place = unreplicated.firstIndex { $0.firstOffset > first } ?? unreplicated.endIndex
    unreplicated.insert(ended, at: place)
    return ended
  }

  /// The last stable offset when `ended` was appended, for its row in the transaction index.
  public func lastStableOffset(ending ended: CompletedTransaction) -> Offset {
    ongoing.first ?? ended.lastOffset + 1
  }

  /// Forgets ended transactions whose marker is below the high watermark.
  public mutating func advance(highWatermark: Offset) {
    if !unreplicated.isEmpty { unreplicated.removeAll { $0.lastOffset < highWatermark } }
  }

  /// Forgets producers whose last batch is below `end` and at least `expiration` milliseconds old, and who have no open
  /// transaction.
  public mutating func expire(now: Int64, expiration: Int64, below end: Offset) {
    func isSilent(_ producer: Producer) -> Bool {
      producer.currentTransactionFirstOffset == nil && producer.lastOffset < end
        && now.subtracting(clamping: producer.lastTimestamp) >= expiration
    }
    // Usually no producer has expired. Then the table is not copied.
    guard producers.values.contains(where: isSilent) else { return }
    producers = producers.filter { !isSilent($0.value) }
  }

  /// Forgets the producers that wrote the longest time ago, until at most `most` are left, and those with open
  /// transactions. The log accepts any batch from an unknown producer, so forgotten producers can continue.
  package mutating func forget(keeping most: Int) {
    guard producers.count > most else { return }
    let ends = producers.values.lazy.map(\.lastOffset).sorted()
    let oldest = ends[ends.count - max(1, most)]
    producers = producers.filter { $0.value.lastOffset >= oldest || $0.value.currentTransactionFirstOffset != nil }
  }

  private mutating func open(_ offset: Offset) {
    let place = ongoing.firstIndex { $0 > offset } ?? ongoing.endIndex
    ongoing.insert(offset, at: place)
  }
}

extension ProducerStateTable.Producer {
  fileprivate mutating func add(
    _ batch: ProducerStateTable.Batch, epoch: Int16, isTransactional: Bool, opened: inout Bool
  ) {
    if epoch != self.epoch {
      self.epoch = epoch
      batches.removeAll(keepingCapacity: true)
    }
    let most = flaw("one batch too few is remembered") ? 4 : ProducerStateTable.remembered
    if batches.count == most { batches.remove(at: 0) }
    batches.append(batch)
    lastTimestamp = batch.timestamp
    if isTransactional, currentTransactionFirstOffset == nil {
      currentTransactionFirstOffset = batch.firstOffset
      opened = true
    }
  }
}
