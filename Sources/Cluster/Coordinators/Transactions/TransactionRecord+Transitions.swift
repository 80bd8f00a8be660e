import Primitives

/// What a request does to a transactional id (KIP-98, KIP-360, KIP-890). Requests wait while a transaction is ending,
/// so none of them finds that state.
///
/// | | InitProducerId | add | commit | abort |
/// |-|-|-|-|-|
/// | Empty | next epoch | Ongoing | INVALID_TXN_STATE | INVALID_TXN_STATE ¹ |
/// | Ongoing | PrepareAbort, then again | Ongoing | PrepareCommit | PrepareAbort |
/// | CompleteCommit | Empty, next epoch | Ongoing | done ² | INVALID_TXN_STATE ¹ |
/// | CompleteAbort | Empty, next epoch | Ongoing | INVALID_TXN_STATE | done ¹ |
///
/// If EndTxn raises the epoch, a repeated one has the previous epoch. In the current epoch, ¹ ends a transaction without
/// partitions, and ² is INVALID_TXN_STATE.
extension TransactionRecord {
  /// The last epoch that a producer may have. The one after it is only for markers.
  private static let lastEpoch = Int16.max - 1

  /// Changes the record, and returns the response. Nil if the request must come again when the transaction has ended.
  mutating func serve(_ request: TransactionRequest, at time: TransactionTime) -> TransactionResponse? {
    if isOngoing(in: request.copiedTopics) {
      switch request.action {
      case .end(true, _, _), .abortInCopies:
        abort()
        return nil
      case .end, .initProducer, .add, .verify, .markersWritten: break
      }
    }
    return switch request.action {
    case .initProducer(let timeoutMs, let current): initProducer(timeoutMs, current, unusedID: request.unusedID)
    case .add(let added, let sender, let raises): refusal(of: sender) ?? add(added, raisesEpoch: raises, at: time)
    case .verify(let named, let sender): refusal(of: sender) ?? verify(named)
    case .end(let isCommit, let sender, false): refusal(of: sender) ?? endInSameEpoch(isCommit: isCommit)
    case .end(let isCommit, let sender, true): endInNextEpoch(isCommit: isCommit, sender, unusedID: request.unusedID)
    case .markersWritten, .abortInCopies: .done(producer)
    }
  }

  func isOngoing(in copies: Set<String>) -> Bool {
    guard state == .ongoing, !copies.isEmpty else { return false }
    if flaw("a transaction commits into a copy") { return false }
    return partitions.contains { copies.contains($0.topic) }
  }

  private func refusal(of sender: ProducerIdentity) -> TransactionResponse? {
    guard sender.id == producer.id else { return .failed(.invalidProducerIdMapping) }
    if sender.epoch < producer.epoch, flaw("the coordinator serves old producer epochs") { return nil }
    return sender.epoch == producer.epoch && sender.epoch <= Self.lastEpoch ? nil : .failed(.producerFenced)
  }

  private mutating func initProducer(
    _ timeoutMs: Int32, _ current: ProducerIdentity?, unusedID: ProducerID?
  ) -> TransactionResponse? {
    if let current, current != producer, current != former { return .failed(.producerFenced) }
    if current == nil, state != .ongoing, flaw("a new producer does not fence the old one") { return .done(producer) }
    if state == .ongoing {
      abort()
      if current == nil { former = nil }
      return nil
    }
    let isRepeated = current != nil && current == former && producer.epoch <= Self.lastEpoch
    if !isRepeated {
      if producer.epoch < Self.lastEpoch {
        producer.epoch += 1
      } else {
        guard let unusedID else { return .needsProducerID }
        previousID = producer.id
        producer = ProducerIdentity(unusedID, epoch: 0)
      }
      former = current
    }
    state = .empty
    startedMs = -1
    self.timeoutMs = timeoutMs
    return .done(producer)
  }

  private mutating func add(
    _ added: [TopicPartition], raisesEpoch: Bool, at time: TransactionTime
  ) -> TransactionResponse {
    if state != .ongoing {
      state = .ongoing
      startedMs = time.wallClockMs
      former = nil
      self.raisesEpoch = raisesEpoch
      deadline = time.now + .milliseconds(Int64(timeoutMs))
    }
    partitions.formUnion(added)
    return .done(producer)
  }

  private func verify(_ named: [TopicPartition]) -> TransactionResponse {
    let missing = Set(named).subtracting(partitions)
    return missing.isEmpty ? .done(producer) : .missing(missing)
  }

  private mutating func endInSameEpoch(isCommit: Bool) -> TransactionResponse {
    if state == .ongoing {
      state = isCommit ? .prepareCommit : .prepareAbort
      raisesEpoch = false
    } else if state != (isCommit ? .completeCommit : .completeAbort) {
      return .failed(.invalidTxnState)
    }
    return .done(producer)
  }

  private mutating func endInNextEpoch(
    isCommit: Bool, _ sender: ProducerIdentity, unusedID: ProducerID?
  ) -> TransactionResponse {
    // If the last end has not raised the epoch, InitProducerId has. Then the previous epoch is a fenced producer's.
    if state.isComplete, raisesEpoch, sender == predecessor {
      guard producer.epoch <= Self.lastEpoch else { return .failed(.producerFenced) }
      if isCommit == (state == .completeCommit) { return .done(producer) }
      // A commit that is too late finds that the coordinator has aborted the transaction.
      return .failed(isCommit ? .producerFenced : .invalidTxnState)
    }
    if let refusal = refusal(of: sender) { return refusal }
    guard state == .ongoing || !isCommit else { return .failed(.invalidTxnState) }
    if producer.epoch == Self.lastEpoch {
      guard let unusedID else { return .needsProducerID }
      nextID = unusedID
    }
    end(in: isCommit ? .prepareCommit : .prepareAbort)
    return .done(identityAfterEnd)
  }

  /// Who sent the EndTxn that raised the epoch to the current one.
  private var predecessor: ProducerIdentity {
    producer.epoch > 0
      ? ProducerIdentity(producer.id, epoch: producer.epoch - 1) : ProducerIdentity(previousID, epoch: Self.lastEpoch)
  }

  private var identityAfterEnd: ProducerIdentity { nextID == .none ? producer : ProducerIdentity(nextID, epoch: 0) }

  /// The coordinator's own end of a transaction. The new epoch keeps the producer from going on with it.
  mutating func abort() { end(in: .prepareAbort) }

  private mutating func end(in ending: TransactionState) {
    state = ending
    raisesEpoch = true
    former = producer
    producer.epoch = producer.epoch.adding(clamping: 1)
  }

  /// Call it when the markers are written.
  mutating func complete() {
    if nextID != .none { previousID = producer.id }
    producer = identityAfterEnd
    nextID = .none
    state = state == .prepareCommit ? .completeCommit : .completeAbort
    partitions = []
    areMarkersWritten = false
  }
}
