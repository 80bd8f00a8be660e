import CRDKafka
import Synchronization

/// Writes records, and the offsets of a `GroupMember`, all together or not at all (librdkafka).
///
///     let producer = try await TransactionalProducer(bootstrapServers: "127.0.0.1:9092", id: "bank-1")
///     try await producer.transaction { transaction in
///       try await transaction.send(ProducerRecord(topic: "ledger", key: "ada", value: "-5"))
///       try await transaction.send(ProducerRecord(topic: "ledger", key: "bob", value: "+5"))
///     }
///
/// It runs one transaction at a time. To run several, use producers with different ids.
public final class TransactionalProducer: Sendable {
  private enum Phase {
    case idle
    /// A call of `transaction` or `finishCommit` runs.
    case busy
    /// The brokers have not answered yet.
    case committing, aborting
  }

  let producer: Producer
  private let timeout: Duration
  private let phase = Mutex(Phase.idle)

  /// Takes over a transactional id: fences the producer that had it before, and ends its open transaction.
  ///
  /// - Parameters:
  ///   - id: each process needs its own, and keeps it when it restarts.
  ///   - timeout: the brokers abort a transaction that is open for longer. Also the longest wait for their answers.
  ///   - settings: more settings of librdkafka. They replace ours.
  ///   - onTrouble: as for a `Producer`.
  public init(
    bootstrapServers: String, id: String, timeout: Duration = .seconds(60), settings: [ClientSetting] = [],
    security: ClientSecurity = .ofThisProcess, onTrouble: (@Sendable (ClientError) -> Void)? = nil
  ) async throws(ClientError) {
    let milliseconds = timeout.wholeMilliseconds
    self.timeout = timeout
    producer = try Producer(
      bootstrapServers: bootstrapServers,
      settings: [
        ClientSetting("transactional.id", id), ClientSetting("transaction.timeout.ms", "\(milliseconds)"),
        ClientSetting("message.timeout.ms", "\(milliseconds)"),
      ] + settings, security: security, onTrouble: onTrouble)
    try await WorkerThread.run(orIfCancelled: ClientError.cancelled) { [self] () throws(ClientError) in
      do throws(TransactionError) { try call(rd_kafka_init_transactions) } catch { throw error.error }
    }
  }

  /// Runs `body` in a transaction. Commits it if `body` returns, and aborts it if `body` throws or the task is
  /// cancelled. Throws the error of `body`, or a `TransactionError`.
  public func transaction<Value>(
    isolation: isolated (any Actor)? = #isolation, _ body: (Transaction) async throws -> Value
  ) async throws -> Value {
    try await begin()
    let transaction = Transaction(self)
    let value: Value
    do {
      value = try await body(transaction)
    } catch {
      await transaction.close()
      let failure = await abort(after: error as? TransactionError ?? TransactionError(.aborted, .cancelled))
      throw error is TransactionError ? failure : error
    }
    await transaction.close()
    if let failure = transaction.failure ?? (Task.isCancelled ? TransactionError(.aborted, .cancelled) : nil) {
      throw await abort(after: failure)
    }
    do throws(TransactionError) { try await commit() } catch {
      // librdkafka only counts the records that failed.
      throw error.kind == .aborted ? transaction.failure ?? error : error
    }
    return value
  }

  /// Waits again for the result of a commit that was `undecided`. Returns if the transaction is committed.
  public func finishCommit() async throws(TransactionError) {
    let isDue = phase.withLock { phase in
      guard phase == .committing else { return false }
      phase = .busy
      return true
    }
    guard isDue else { throw .misuse("no commit waits for its result") }
    try await commit()
  }

  /// Closes the client. A transaction that is still open is aborted by its timeout, or by the id's next producer.
  public func finish() async { await WorkerThread.run { [producer] in producer.close() } }

  private func begin() async throws(TransactionError) {
    let before = phase.withLock { phase in
      defer { if phase != .committing { phase = .busy } }
      return phase
    }
    switch before {
    case .busy: throw .misuse("another transaction of this producer runs; wait for it, or use another producer")
    case .committing: throw .misuse("the previous transaction is undecided; call finishCommit() first")
    case .idle, .aborting: break
    }
    var after = before
    do throws(TransactionError) {
      if before == .aborting { try await wait(for: rd_kafka_abort_transaction) }
      after = .idle
      try await wait { client, _ in rd_kafka_begin_transaction(client) }
    } catch {
      phase.withLock { $0 = after }
      throw error.kind == .undecided ? TransactionError(.aborted, error.error) : error
    }
  }

  private func commit() async throws(TransactionError) {
    do throws(TransactionError) {
      try await wait { client, timeout in
        // The commit flushes, too. But if the producer's own thread takes the last report, it notices only after 10 ms.
        _ = (0..<20).contains { _ in rd_kafka_flush(client, 1) == RD_KAFKA_RESP_ERR_NO_ERROR }
        return rd_kafka_commit_transaction(client, timeout)
      }
      phase.withLock { $0 = .idle }
    } catch {
      guard error.kind == .undecided else { throw await abort(after: error) }
      phase.withLock { $0 = .committing }
      throw error
    }
  }

  /// Returns `failure`, unless the producer is useless now. If the brokers do not answer, the next transaction waits for
  /// them.
  private func abort(after failure: TransactionError) async -> TransactionError {
    do throws(TransactionError) {
      try await wait(for: rd_kafka_abort_transaction)
      phase.withLock { $0 = .idle }
      return failure
    } catch {
      phase.withLock { $0 = .aborting }
      // librdkafka cannot abort a transaction whose first partition was refused. The refusal is what users must know.
      return error.isPermanent
        ? TransactionError(error.kind, failure.kind == .rejected ? failure.error : error.error) : failure
    }
  }

  /// A blocking function of librdkafka. It takes the client and a timeout in milliseconds, and returns an error or nil.
  typealias Step = @Sendable (OpaquePointer?, Int32) -> OpaquePointer?

  private func wait(for step: @escaping Step) async throws(TransactionError) {
    try await WorkerThread.run { [self] () throws(TransactionError) in try call(step) }
  }

  /// Repeats a step while librdkafka allows it, until the timeout. Blocks.
  func call(_ step: (OpaquePointer?, Int32) -> OpaquePointer?) throws(TransactionError) {
    guard producer.enter() else { throw TransactionError(.final, .hasEnded) }
    defer { producer.leave() }
    let deadline = ContinuousClock.now + timeout
    while let failure = step(producer.handles.client, max(1, (deadline - .now).wholeMilliseconds)) {
      let error = TransactionError(taking: failure)
      if let permanent = producer.finalError { throw TransactionError(permanent: permanent) }
      guard error.kind == .undecided, .now < deadline else { throw error }
      MonotonicClock.sleep(until: MonotonicClock.nanoseconds + 20_000_000)
    }
  }
}
