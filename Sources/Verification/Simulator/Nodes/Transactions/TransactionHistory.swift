import Primitives

/// What transactional producers did and were told, and the rules for what readers may see.
///
/// - T1: no record of an open or aborted transaction is read. So no late request has ended the next transaction or
///   written to it.
/// - T2: a transaction is whole or absent, across partitions and offsets. One whose commit was acknowledged is whole.
/// - T4: a producer commits nothing after a later epoch of its id was handed out.
final class TransactionHistory {
  private struct Transaction {
    /// Without a request to commit, it can only be aborted.
    enum State { case uncommitted, fenced, inDoubt, committed }

    let slot: Int32
    let partitions: [TopicPartition]
    let hasOffset: Bool
    var state = State.uncommitted
  }

  static let plain = "ledger"
  static let compacted = "balances"
  static let partitions = [(plain, 0), (plain, 1), (compacted, 0)].map { TopicPartition($0, PartitionID($1)) }
  static let group = "movers"
  /// Each has a transactional id, and the group's offset of one partition.
  static let slots: [Int32] = [0, 1]
  static func id(_ slot: Int32) -> String { "mover-\(slot)" }
  /// Some keys are used once, so that their transactions outlive compaction.
  static func key(of number: Int) -> [UInt8] { Array("\(number.isMultiple(of: 7) ? number + 5 : number % 5)".utf8) }

  private let invariants: NodeInvariants
  private var transactions: [Transaction] = []
  private var newestEpochs: [ProducerID: Int16] = [:]

  init(_ invariants: NodeInvariants) { self.invariants = invariants }

  func initialized(_ producer: ProducerIdentity) {
    newestEpochs[producer.id] = max(producer.epoch, newestEpochs[producer.id] ?? 0)
  }

  /// Returns the transaction's number.
  func began(_ slot: Int32, _ partitions: [TopicPartition], hasOffset: Bool) -> Int {
    transactions.append(Transaction(slot: slot, partitions: partitions, hasOffset: hasOffset))
    return transactions.count - 1
  }

  func commits(_ number: Int, by producer: ProducerIdentity) {
    transactions[number].state = producer.epoch < newestEpochs[producer.id] ?? 0 ? .fenced : .inDoubt
  }

  func ended(_ number: Int, isCommit: Bool) {
    guard isCommit else {
      invariants.counters.transactionsAborted += 1
      return
    }
    invariants.counters.transactionsCommitted += 1
    invariants.require(transactions[number].state != .fenced, "T4: a fenced producer committed transaction \(number)")
    transactions[number].state = .committed
  }

  /// Whoever sees a part of a transaction proves that it is committed.
  func read(_ number: Int, in place: some CustomStringConvertible) {
    guard transactions.indices.contains(number), [.inDoubt, .committed].contains(transactions[number].state) else {
      return invariants.broken("T1: \(place) shows transaction \(number), which is open or aborted")
    }
    transactions[number].state = .committed
  }

  private var committed: [Int] { transactions.indices.filter { transactions[$0].state == .committed } }

  /// Call it when all partitions and offsets have been read to their end.
  func judge(_ reader: CommittedReader) {
    let partition = reader.partition
    let wanted = committed.filter { transactions[$0].partitions.contains(partition) }
    guard partition.topic == Self.compacted else {
      let differing = Set(wanted).symmetricDifference(reader.numbers).sorted()
      return invariants.require(
        wanted == reader.numbers.sorted(), "T2: \(partition) lacks or repeats transactions; missing: \(differing)")
    }
    // Which of two ids wrote last is unknown. But compaction must leave the last value of one of them.
    for (key, written) in Dictionary(grouping: wanted, by: Self.key).sorted(by: { $0.value[0] < $1.value[0] }) {
      let last = Self.slots.map { slot in written.last { transactions[$0].slot == slot } }
      let found = reader.numbers.last { Self.key(of: $0) == key }
      invariants.require(
        found != nil && last.contains(found), "T2: \(partition) ends key \(key) with \(found ?? -1), not one of \(last)"
      )
    }
  }

  func judge(offset: Int64, of slot: Int32) {
    let wanted = committed.last { transactions[$0].slot == slot && transactions[$0].hasOffset } ?? -1
    invariants.require(offset == wanted, "T2: the offset of \(Self.id(slot)) is \(offset), not \(wanted)")
  }
}
