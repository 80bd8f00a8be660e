import Checker
import KafkaClient
import Primitives
import Synchronization

/// Moves amounts between accounts, one transaction after the other. It aborts every tenth on purpose, after the brokers
/// have its records.
final class Teller: Sendable {
  static let count = 4
  static let accounts = 100

  struct Attempt: Sendable {
    var number: Int
    var transfer: Ledger.Transfer
    var outcome: Ledger.Outcome
    var began: Moment
    var ended: Moment
  }

  private struct ChangeOfMind: Error {}

  let id: String
  private let index: Int
  private let topic: LedgerTopic
  private let done = Mutex<[Attempt]>([])

  init(_ index: Int, topic: LedgerTopic) {
    (self.index, self.topic) = (index, topic)
    id = "demo-teller-\(index + 1)"
  }

  var attempts: [Attempt] { done.withLock { $0 } }
  var attemptCount: Int { done.withLock { $0.count } }

  func connect() async throws(ClientError) -> TransactionalProducer {
    try await TransactionalProducer(
      bootstrapServers: topic.servers, id: id, timeout: .seconds(30), settings: [ClientSetting("linger.ms", "0")])
  }

  /// Works until `end`, at most at its share of the options' rate. `note` hears of errors.
  func work(
    with first: TransactionalProducer, _ options: DemoOptions, until end: Moment, note: (String) -> Void
  ) async throws {
    var producer = first
    var random = RandomSource(seed: options.seed).stream(id)
    for number in stride(from: index, to: .max, by: Self.count) {
      let began = MonotonicClock.nanoseconds
      guard began < end, !Task.isCancelled else { break }
      let from = Int.random(in: 0..<Self.accounts, using: &random)
      let to = (from + Int.random(in: 1..<Self.accounts, using: &random)) % Self.accounts
      let transfer = Ledger.Transfer(from: from, to: to, amount: Int.random(in: 1...1_000, using: &random))
      var outcome = Ledger.Outcome.committed
      do { try await carryOut(transfer, number: number, producer) } catch let error as TransactionError {
        outcome = error.kind == .aborted || error.kind == .rejected ? .aborted : .unknown
        if error.kind == .rejected { throw error }
        if outcome == .unknown { note("\(id) started again: \(error)") }
      } catch is ChangeOfMind {
        outcome = .aborted
      }
      let ended = MonotonicClock.nanoseconds
      done.withLock {
        $0.append(Attempt(number: number, transfer: transfer, outcome: outcome, began: began, ended: ended))
      }
      if outcome == .unknown {
        await producer.finish()
        producer = try await connect()
      }
      let pause = min(end, began + Int64(Self.count * 1_000_000_000 / options.rate)) - ended
      if pause > 0 { try? await Task.sleep(for: .nanoseconds(pause)) }
    }
    await producer.finish()
  }

  private func carryOut(_ transfer: Ledger.Transfer, number: Int, _ producer: TransactionalProducer) async throws {
    try await producer.transaction { transaction in
      try await transaction.send(topic.entry(ofTransfer: number, account: transfer.from, change: -transfer.amount))
      try await transaction.send(topic.entry(ofTransfer: number, account: transfer.to, change: transfer.amount))
      guard number / Self.count % 10 == 9 else { return }
      await transaction.flush()
      throw ChangeOfMind()
    }
  }
}
