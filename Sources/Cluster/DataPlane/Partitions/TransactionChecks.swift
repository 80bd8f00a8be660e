import Primitives

/// The producers that are about to begin a transaction in one partition (KIP-890).
///
/// A transaction's first batch needs the coordinator's word that the partition belongs to it. Otherwise no marker would
/// ever end it, and readers would wait for ever. A marker that arrives before the batch makes that word void.
struct TransactionChecks {
  private struct Check {
    let number: UInt64
    let epoch: Int16
    /// The lowest sequence that the producer has tried. A later batch must not overtake it.
    var firstSequence: Int32
    var isConfirmed = false
  }

  private var checks: [ProducerID: Check] = [:]
  private var lastNumber: UInt64 = 0
  /// Beyond this many, all are forgotten. Their producers are checked again.
  private static let most = 10_000

  /// Returns the check's number.
  mutating func begin(for producer: ProducerIdentity, sequence: Int32) -> UInt64 {
    if let check = checks[producer.id], check.epoch == producer.epoch {
      checks[producer.id]?.firstSequence = min(check.firstSequence, sequence)
      return check.number
    }
    if checks.count >= Self.most { removeAll() }
    lastNumber += 1
    checks[producer.id] = Check(number: lastNumber, epoch: producer.epoch, firstSequence: sequence)
    return lastNumber
  }

  /// Returns false if the check has become void.
  mutating func confirm(_ number: UInt64, for producer: ProducerID) -> Bool {
    guard checks[producer]?.number == number else { return false }
    checks[producer]?.isConfirmed = true
    return true
  }

  /// The sequence with which the producer may begin. Nil if it may not.
  func firstSequence(of producer: ProducerIdentity) -> Int32? {
    checks[producer.id].flatMap { $0.isConfirmed && $0.epoch == producer.epoch ? $0.firstSequence : nil }
  }

  /// The transaction has begun.
  mutating func remove(_ producer: ProducerID) { checks[producer] = nil }

  /// A marker that raises the epoch belongs to the transaction before those in its own epoch.
  mutating func markerArrived(by producer: ProducerIdentity, raisesEpoch: Bool) {
    if !raisesEpoch || checks[producer.id]?.epoch != producer.epoch { remove(producer.id) }
  }

  mutating func removeAll() { if !checks.isEmpty { checks = [:] } }
}
