import Primitives
import Records

/// How transactions begin and end in a partition that this broker leads.
extension HostedPartition {
  /// Whether the coordinator must be asked before the producer writes here. Not if its transaction is open here, or if
  /// its batch will be refused anyway.
  package func needsCheck(of producer: ProducerIdentity) -> Bool {
    isHosted && isLeader && !isInTransaction(producer) && !isFenced(producer)
  }

  /// Call it before the coordinator is asked. Returns the number for `confirmCheck`, or nil if no check is needed.
  package func beginCheck(of producer: ProducerIdentity, sequence: Int32) -> UInt64? {
    needsCheck(of: producer) ? transactionChecks.begin(for: producer, sequence: sequence) : nil
  }

  /// The coordinator has agreed. Returns false if it must be asked again, because a marker or a new leader epoch came
  /// in between.
  package func confirmCheck(_ number: UInt64, of producer: ProducerID) -> Bool {
    transactionChecks.confirm(number, for: producer)
  }

  private func isInTransaction(_ writer: ProducerIdentity) -> Bool {
    guard let producer = log.producers.producer(writer.id) else { return false }
    return producer.epoch == writer.epoch && producer.currentTransactionFirstOffset != nil
  }

  private func isFenced(_ writer: ProducerIdentity) -> Bool {
    writer.epoch < log.producers.producer(writer.id)?.epoch ?? .min
  }

  /// Why a transactional batch must not be appended. Nil if it may.
  func refusal(ofTransactional header: RecordBatchHeader) -> AppendOutcome? {
    let writer = ProducerIdentity(header.producerID, epoch: header.producerEpoch)
    if flaw("a transaction begins without its coordinator") { return nil }
    if isInTransaction(writer) { return nil }
    if isFenced(writer) { return .failed(.invalidProducerEpoch, "Producer \(writer.id) has a newer epoch") }
    guard let first = transactionChecks.firstSequence(of: writer) else {
      // Clients retry after this error, as they do when Kafka cannot reach a coordinator.
      return .failed(.notEnoughReplicas, "The coordinator has not confirmed that the partition is in the transaction")
    }
    if header.baseSequence > first, log.producers.producer(writer.id)?.batches.isEmpty != false {
      return .failed(.outOfOrderSequenceNumber, "Producer \(writer.id) must begin with sequence \(first)")
    }
    transactionChecks.remove(writer.id)
    return nil
  }

  /// Ends the producer's transaction. Calls `done` once: when the marker is replicated, or will not be.
  package func append(
    _ marker: EndTransactionMarker, by producer: ProducerIdentity, raisesEpoch: Bool,
    done: @escaping (ErrorCode) -> Void
  ) {
    if let code = checkLeader(currentEpoch: .none) { return done(code) }
    // The coordinators abort the transactions from before this became a copy. Their markers come from the source.
    if isMirror { return done(.none) }
    guard observer?.takesMarkers(in: self) != false else { return done(.coordinatorLoadInProgress) }
    if let code = log.producers.refusal(of: marker, by: producer, raisesEpoch: raisesEpoch) { return done(code) }
    guard
      var bytes = try? marker.batch(producerID: producer.id, producerEpoch: producer.epoch, timestamp: data.wallClock)
    else { return done(.unknownServerError) }
    if !flaw("a marker leaves the coordinator's word valid") {
      transactionChecks.markerArrived(by: producer, raisesEpoch: raisesEpoch)
    }
    let epoch = leaderEpoch
    let outcome = bytes.withUnsafeMutableBytes { batch in
      append(batch, from: .coordinator(records: 1)) { code in
        guard code == .none || code == .notEnoughReplicasAfterAppend else { return done(code) }
        // In a later epoch, the observer reads the marker from the log.
        if self.leaderEpoch == epoch {
          self.observer?.transactionEnded(in: self, by: producer.id, isCommit: marker.isCommit)
        }
        done(.none)
      }
    }
    if case .failed(let code, _, _) = outcome { done(code) }
  }
}
