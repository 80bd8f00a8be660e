import Primitives
import Security
import Wire

/// East's clients, and everything that was acknowledged to them.
final class RegionClients {
  /// It has a record in each of the first two partitions.
  struct Transaction {
    var records: [RegionWriter.Acknowledgement] = []
    var isCommitted = false
  }

  /// Each right is granted once, and revoked at most once.
  struct Right {
    var entry: AccessControlEntry
    var isGranted = true
    /// When the change was acknowledged. `max` if it never was.
    var changedAt: Int64
    /// False if a request for it has timed out, because that one could still be carried out after a revocation.
    var mayBeRevoked = false
  }

  private(set) var transactions: [Transaction] = []
  private(set) var rights: [Right] = []
  private(set) var isInTransaction = false
  /// The records of `RegionPair.notes`. The operator forgets those that it destroys itself.
  var notes: [RegionWriter.Acknowledgement] = []
  private var writers: [RegionWriter] = []
  private var transactor: ProducerIdentity?
  private let pair: RegionPair
  private var east: Region { pair.east }

  init(_ pair: RegionPair) { self.pair = pair }

  var acknowledged: [RegionWriter.Acknowledgement] {
    writers.flatMap(\.acknowledged) + notes + transactions.flatMap(\.records)
  }

  func startWriters() { writers += pair.makeWriters(in: east) }
  func stopWriters() { for writer in writers { writer.isStopped = true } }

  func writeNotes(_ count: Int) {
    let nobody = ProducerIdentity(.none, epoch: -1)
    notes += (0..<count).compactMap { _ in write(to: RegionPair.notes, by: nobody, in: nil, rounds: 100) }
  }

  private func write(to place: TopicPartition, by producer: ProducerIdentity, in transaction: String?, rounds: Int)
    -> RegionWriter.Acknowledgement?
  {
    let value = "\(place) at \(pair.world.time) after \(notes.count + transactions.count)"
    let request = RegionWriter.request(
      value, to: place, by: producer, sequence: transaction == nil ? -1 : 0, in: transaction)
    let response = east.insist(request, version: 12, rounds: rounds) {
      $0.responses.first?.partitionResponses.first?.errorCode == 0
    }
    return response?.responses.first?.partitionResponses.first.map {
      RegionWriter.Acknowledgement(
        place: place, offset: Offset($0.baseOffset), producer: producer.id, value: value, at: pair.now)
    }
  }

  /// Commits the offsets after the last acknowledged records.
  func commit(rounds: Int = 1) {
    let last = writers.compactMap(\.acknowledged.last).map { ($0.place, ($0.offset + 1).rawValue) }
    if east.commit(Dictionary(last) { max($0, $1) }, of: RegionPair.group, rounds: rounds) {
      pair.counters.commits += 1
    }
  }

  /// Grants a new right, or revokes the last one.
  func changeRights() {
    if let last = rights.last, last.mayBeRevoked, pair.random.chance(0.6) {
      let moment = east.revoke(last.entry) ? pair.now : .max
      rights[rights.count - 1] = Right(entry: last.entry, isGranted: false, changedAt: moment)
      pair.counters.revocations += 1
    } else {
      let (entry, began) = (RegionPair.right(on: ResourcePattern(.group, "team-\(rights.count)")), pair.now)
      let moment = east.grant(entry) ? pair.now : .max
      rights.append(Right(entry: entry, changedAt: moment, mayBeRevoked: pair.now - began < 1000))
    }
  }

  // MARK: transactions

  /// Begins a transaction, or ends the open one.
  func transact() {
    guard let producer = transactor else { return initializeTransactor() }
    guard !isInTransaction else { return endTransaction(commits: pair.random.chance(0.7)) }
    let records = RegionPair.places.prefix(2).compactMap { write(to: $0, by: producer, in: "teller", rounds: 2) }
    transactions.append(Transaction(records: records))
    isInTransaction = records.count == 2
    if isInTransaction { pair.counters.transactions += 1 } else { transactor = nil }
  }

  func endTransaction(commits: Bool) {
    guard let producer = transactor, isInTransaction else { return }
    var request = EndTxnRequest()
    (request.transactionalId, request.committed) = ("teller", commits)
    (request.producerId, request.producerEpoch) = (producer.id.rawValue, producer.epoch)
    let response = east.insist(request, version: 5, rounds: 1) { $0.errorCode == 0 }
    transactions[transactions.count - 1].isCommitted = commits && response != nil
    transactor = response.map { ProducerIdentity(ProducerID($0.producerId), epoch: $0.producerEpoch) }
    isInTransaction = false
  }

  /// This also aborts an open transaction.
  func initializeTransactor(rounds: Int = 1) {
    east.findCoordinator(of: "teller", type: 1, rounds: 1)
    var request = InitProducerIdRequest()
    (request.transactionalId, request.transactionTimeoutMs) = ("teller", 600_000)
    let response = east.insist(request, version: 4, rounds: rounds) { $0.errorCode == 0 }
    transactor = response.map { ProducerIdentity(ProducerID($0.producerId), epoch: $0.producerEpoch) }
    isInTransaction = false
  }
}
