import Partitions
import Primitives
import Transactions
import Wire

/// Asks a transaction's coordinator before its first batch is appended to a partition of this broker (KIP-890).
final class TransactionVerifier {
  /// What a client is about to write.
  struct Writes {
    let transactionalID: String
    let producer: ProducerIdentity
    /// Whether the client leaves it to this broker to add partitions to the transaction. Otherwise it has added them.
    let addsPartitions: Bool
    /// Whether its version knows TRANSACTION_ABORTABLE.
    let knowsAbortable: Bool
    /// With the sequence of each batch.
    var batches: [(partition: HostedPartition, sequence: Int32)] = []
  }

  private typealias Check = (partition: HostedPartition, sequence: Int32, number: UInt64)

  let calls: BrokerCalls<AddPartitionsToTxnRequest>
  private let data: DataLoop
  private let local: AddPartitionsHandler
  /// How long a write waits for a coordinator that is missing or busy.
  private static let timeout = TimeSpan.seconds(2)

  init(_ data: DataLoop, _ network: BrokerNetwork, local: AddPartitionsHandler) {
    (self.data, self.local) = (data, local)
    calls = BrokerCalls(data, network, purpose: "transactions")
  }

  /// Calls `done`, perhaps at once, with the errors of the partitions that must not be written to. COORDINATOR_NOT_AVAILABLE
  /// means that the client should try again.
  func verify(_ writes: Writes, _ done: @escaping ([TopicPartition: ErrorCode]) -> Void) {
    ask(writes, refused: [:], failures: 0, until: data.now + Self.timeout, done)
  }

  private func ask(
    _ writes: Writes, refused: [TopicPartition: ErrorCode], failures: Int, until deadline: Instant,
    _ done: @escaping ([TopicPartition: ErrorCode]) -> Void
  ) {
    let checks: [Check] = writes.batches.compactMap { partition, sequence in
      // In that flow, each transaction has its own epoch, and so begins with sequence 0.
      let first = writes.addsPartitions ? 0 : sequence
      return partition.beginCheck(of: writes.producer, sequence: first).map { (partition, sequence, $0) }
    }
    guard !checks.isEmpty else { return done(refused) }
    let answered: BrokerCalls<AddPartitionsToTxnRequest>.Reply = { [weak self] result in
      guard let self else { return }
      var (again, refused) = (writes, refused)
      again.batches = Self.take(result, for: checks, of: writes, refused: &refused).map { ($0.partition, $0.sequence) }
      guard !again.batches.isEmpty, self.data.now < deadline else {
        for batch in again.batches { refused[batch.partition.name] = .coordinatorNotAvailable }
        return done(refused)
      }
      self.data.retry(after: failures) { [weak self] in
        self?.ask(again, refused: refused, failures: failures + 1, until: deadline, done)
      }
    }
    let item = AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction(writes, checks.map(\.partition.name))
    let cluster = data.cluster
    let coordinator = cluster.transactionsPartition(of: writes.transactionalID).flatMap { cluster.partition($0) }
    // After a marker of a later coordinator, this one may still believe that the transaction is open.
    let latest = checks.compactMap { $0.partition.log.producers.producer(writes.producer.id)?.coordinatorEpoch }.max()
    guard let coordinator, coordinator.leaderEpoch.rawValue >= latest ?? 0 else { return answered(nil) }
    let leader = coordinator.leader
    if leader == cluster.nodeID {
      local.add(item, isShared: false, answered)
    } else {
      calls.call(leader, item, answered)
    }
  }

  /// Confirms or refuses the checks. Returns those that must be repeated.
  private static func take(
    _ result: AddPartitionsToTxnResponse.AddPartitionsToTxnResult?, for checks: [Check], of writes: Writes,
    refused: inout [TopicPartition: ErrorCode]
  ) -> [Check] {
    var codes: [TopicPartition: ErrorCode] = [:]
    for topic in result?.topicResults ?? [] {
      for row in topic.resultsByPartition {
        codes[TopicPartition(topic.name, PartitionID(row.partitionIndex))] = ErrorCode(rawValue: row.partitionErrorCode)
      }
    }
    return checks.filter { partition, _, number in
      let code = codes[partition.name] ?? .coordinatorNotAvailable
      switch code {
      case .none: return !partition.confirmCheck(number, of: writes.producer.id)
      // The coordinator's metadata may lack a new topic.
      case .coordinatorNotAvailable, .coordinatorLoadInProgress, .notCoordinator, .concurrentTransactions,
        .unknownTopicOrPartition, .operationNotAttempted:
        return true
      case .producerFenced: refused[partition.name] = .invalidProducerEpoch
      case .transactionAbortable where !writes.knowsAbortable: refused[partition.name] = .invalidTxnState
      default: refused[partition.name] = code
      }
      return false
    }
  }
}

extension AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction {
  fileprivate init(_ writes: TransactionVerifier.Writes, _ partitions: [TopicPartition]) {
    self.init()
    (transactionalId, verifyOnly) = (writes.transactionalID, !writes.addsPartitions)
    (producerId, producerEpoch) = (writes.producer.id.rawValue, writes.producer.epoch)
    topics = partitions.byTopic { name, indexes in
      var topic = AddPartitionsToTxnRequest.AddPartitionsToTxnTopic()
      (topic.name, topic.partitions) = (name, indexes)
      return topic
    }
  }
}

extension AddPartitionsToTxnRequest: BundledRequest {
  init(_ items: [AddPartitionsToTxnTransaction]) {
    self.init()
    transactions = items
  }

  static func outcomes(in response: Response) -> [AddPartitionsToTxnResponse.AddPartitionsToTxnResult] {
    response.resultsByTransaction
  }

  static func size(of item: AddPartitionsToTxnTransaction) -> Int {
    item.topics.reduce(100 + item.transactionalId.utf8.count) { $0 + $1.name.utf8.count + 4 * $1.partitions.count + 10 }
  }
}
