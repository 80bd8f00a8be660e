import CRDKafka
import Synchronization

/// The open transaction of a `TransactionalProducer`. Many tasks can use it at the same time.
///
/// After an error it cannot be committed, even if you catch the error.
public final class Transaction: Sendable {
  private let owner: TransactionalProducer
  /// Whoever queues a record holds the lock, so that no record slips into the next transaction.
  private let isOpen = Mutex(true)
  private let firstFailure = Mutex<TransactionError?>(nil)

  init(_ owner: TransactionalProducer) { self.owner = owner }

  /// Queues a record; the commit waits until the brokers have it. Waits while the producer's queue is full.
  public func send(_ record: ProducerRecord) async throws(TransactionError) {
    while try !queue(record) {
      do { try await Task.sleep(for: .milliseconds(5)) } catch { throw fail(TransactionError(.aborted, .cancelled)) }
    }
  }

  /// Commits offsets of the member's group with this transaction: for each partition, that of the next record to read.
  /// Fails if the group has given the partitions to another member.
  ///
  /// If the transaction fails, call the member's `startAtCommittedOffsets()` to read the records again.
  public func add(offsets: [GroupMember.Partition: Int64], of member: GroupMember) async throws(TransactionError) {
    try await WorkerThread.run { [self] () throws(TransactionError) in
      try whileOpen { () throws(TransactionError) in
        let commit: GroupMember.Commit
        do throws(ClientError) { commit = try member.prepareCommit(offsets) } catch {
          throw TransactionError(aborting: error)
        }
        try owner.call { rd_kafka_send_offsets_to_transaction($0, commit.offsets, commit.member, $1) }
      }
    }
  }

  /// Waits until the brokers have the records. Otherwise an abort may drop them before they are sent.
  package func flush() async {
    _ = await WorkerThread.run { [owner] in owner.producer.flush(timeoutMilliseconds: -1) }
  }

  var failure: TransactionError? { firstFailure.withLock { $0 } }

  func close() { isOpen.withLock { $0 = false } }

  /// False if the queue is full.
  private func queue(_ record: ProducerRecord) throws(TransactionError) -> Bool {
    try whileOpen { () throws(TransactionError) in
      do throws(ClientError) {
        return try owner.producer.send(record) { [self] delivery in
          guard delivery.error != 0 else { return }
          let error = ClientError(rd_kafka_resp_err_t(delivery.error), doing: "produce to \(record.topic)")
          _ = fail(TransactionError(aborting: error))
        }
      } catch {
        throw owner.producer.finalError.map(TransactionError.init(permanent:)) ?? TransactionError(aborting: error)
      }
    }
  }

  private func whileOpen<Value: Sendable>(_ work: () throws(TransactionError) -> Value) throws(TransactionError)
    -> Value
  {
    try isOpen.withLock { isOpen throws(TransactionError) -> Value in
      guard isOpen else { throw .misuse("the transaction has ended; use it only inside its closure") }
      do throws(TransactionError) { return try work() } catch {
        throw fail(error.kind == .undecided ? TransactionError(.aborted, error.error) : error)
      }
    }
  }

  /// Returns the error that tells most: a permanent one, or else the first.
  private func fail(_ error: TransactionError) -> TransactionError {
    firstFailure.withLock { first in
      let told = error.isPermanent ? error : first ?? error
      first = told
      return told
    }
  }
}
