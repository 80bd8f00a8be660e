import CRDKafka
import Synchronization

/// The open transaction of a `TransactionalProducer`. Many tasks can use it at the same time.
///
/// After an error it cannot be committed, even if you catch the error.
public final class Transaction: Sendable {
  private let owner: TransactionalProducer
  /// `close` waits for the calls that run, so that nothing slips into the next transaction.
  private let use = Mutex((isOpen: true, calls: 0))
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

  func close() async {
    use.withLock { $0.isOpen = false }
    while use.withLock({ $0.calls > 0 }) {
      await WorkerThread.run { MonotonicClock.sleep(until: MonotonicClock.nanoseconds + 2_000_000) }
    }
  }

  /// False if the queue is full.
  private func queue(_ record: ProducerRecord) throws(TransactionError) -> Bool {
    try whileOpen { () throws(TransactionError) in
      do throws(ClientError) {
        return try owner.producer.send(record) { [self] delivery in
          guard delivery.error != 0 else { return }
          let error = ClientError(rd_kafka_resp_err_t(delivery.error), doing: "produce to \(record.topic)")
          // A record is dropped from the queue only because of another error.
          if error.cause != .closed { _ = fail(TransactionError(aborting: error)) }
        }
      } catch {
        guard [RD_KAFKA_RESP_ERR__STATE, RD_KAFKA_RESP_ERR__FATAL].contains(rd_kafka_resp_err_t(error.code)) else {
          throw error == .hasEnded ? TransactionError(.final, error) : TransactionError(aborting: error)
        }
        // The transaction has failed before. Beginning another one fails, too, and tells why.
        try owner.call { client, _ in rd_kafka_begin_transaction(client) }
        throw TransactionError(aborting: error)
      }
    }
  }

  private func whileOpen<Value>(_ work: () throws(TransactionError) -> Value) throws(TransactionError) -> Value {
    let isOpen = use.withLock { use in
      use.calls += 1
      return use.isOpen
    }
    defer { use.withLock { $0.calls -= 1 } }
    guard isOpen else { throw .misuse("the transaction has ended; use it only inside its closure") }
    do throws(TransactionError) { return try work() } catch {
      throw fail(error.kind == .undecided ? TransactionError(.aborted, error.error) : error)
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
