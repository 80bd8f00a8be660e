import Primitives
import Wire

/// A transaction as one of its partitions knows it. Readers of committed records wait at its first offset.
public struct OpenTransaction: Sendable, Equatable {
  /// Who will end it.
  public enum Owner: Sendable, Equatable {
    case coordinator(TransactionDescription)
    /// No coordinator knows it, so it hangs until an operator aborts it.
    case nobody
    /// A coordinator did not answer, or the user may not see all transactional ids.
    case unknown
  }

  public var partition: TopicPartition
  public var producerID: Int64
  public var producerEpoch: Int16
  public var firstOffset: Int64
  public var owner: Owner
  var coordinatorEpoch: Int32

  package init(
    partition: TopicPartition, producerID: Int64, producerEpoch: Int16, firstOffset: Int64, owner: Owner = .unknown,
    coordinatorEpoch: Int32 = 0
  ) {
    (self.partition, self.producerID, self.producerEpoch) = (partition, producerID, producerEpoch)
    (self.firstOffset, self.owner, self.coordinatorEpoch) = (firstOffset, owner, coordinatorEpoch)
  }

  fileprivate func isSame(as other: OpenTransaction) -> Bool {
    (partition, producerID, firstOffset) == (other.partition, other.producerID, other.firstOffset)
  }
}

extension Admin {
  /// The transactions that hold back the readers of these partitions. It needs the right to read them. `skipping` is
  /// called for leaders and partitions that do not answer.
  public func openTransactions(
    in partitions: [TopicPartition], timeout: Duration = .seconds(30), skipping: (BrokerError) -> Void = { _ in }
  ) async throws(BrokerError) -> [OpenTransaction] {
    try await look(at: partitions, timeout: timeout, skipping: skipping).open
  }

  /// The same for one partition. While coordinators move or load, it waits for them, at most until the timeout.
  package func settledTransactions(in partition: TopicPartition, timeout: Duration) async throws(BrokerError)
    -> [OpenTransaction]
  {
    let deadline = ContinuousClock.now + timeout
    while true {
      var failure: BrokerError?
      let (open, isSettled) = try await look(at: [partition], timeout: timeout) { failure = $0 }
      if let failure { throw failure }
      guard !isSettled, .now < deadline, (try? await Task.sleep(for: .milliseconds(100))) != nil else { return open }
    }
  }

  /// `isSettled` is false if an owner is unknown because coordinators did not answer, or changed meanwhile.
  private func look(
    at partitions: [TopicPartition], timeout: Duration, skipping: (BrokerError) -> Void
  ) async throws(BrokerError) -> (open: [OpenTransaction], isSettled: Bool) {
    var open = try await producers(in: partitions, timeout: timeout, skipping: skipping)
    guard !open.isEmpty else { return ([], true) }
    let before = try await coordinators(timeout: timeout)
    var isComplete = true
    let ids = Set(open.map(\.producerID)).sorted()
    let known = try await transactions(ofProducers: ids, timeout: timeout) { _, _ in isComplete = false }
    let byProducer = Dictionary(grouping: known.filter(\.isOpen), by: \.producerID)
    for index in open.indices {
      let found = byProducer[open[index].producerID]?.first {
        !$0.isOngoing || $0.partitions.contains(open[index].partition)
      }
      if let found { open[index].owner = .coordinator(found) }
    }
    let strays = Set(open.filter { $0.owner == .unknown }.map(\.partition))
    guard !strays.isEmpty else { return (open, true) }
    // Most of them have only ended in the meantime.
    let still = try await producers(in: strays.sorted(), timeout: timeout, skipping: skipping)
    open.removeAll { $0.owner == .unknown && !still.contains(where: $0.isSame) }
    guard open.contains(where: { $0.owner == .unknown }) else { return (open, true) }
    guard isComplete, before.allSatisfy({ $0.leader >= 0 }), try await coordinators(timeout: timeout) == before
    else { return (open, false) }
    guard try await seesAllTransactionalIDs(timeout: timeout) else { return (open, true) }
    for index in open.indices where open[index].owner == .unknown { open[index].owner = .nobody }
    return (open, true)
  }

  /// Aborts a transaction that hangs in a partition. It needs the right to alter the cluster.
  ///
  /// Throws INVALID_TXN_STATE unless it still hangs, because its coordinator could commit it in other partitions.
  public func abortHangingTransaction(
    _ transaction: OpenTransaction, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) {
    let place = transaction.partition
    let open = try await settledTransactions(in: place, timeout: timeout)
    guard let found = open.first(where: transaction.isSame), found.owner == .nobody else {
      throw .refused(
        code: .invalidTxnState, message: "\(place) has no hanging transaction at \(transaction.firstOffset)")
    }
    var topic = WriteTxnMarkersRequest.WritableTxnMarkerTopic()
    (topic.name, topic.partitionIndexes) = (place.topic, [place.partition.rawValue])
    var marker = WriteTxnMarkersRequest.WritableTxnMarker()
    (marker.producerId, marker.producerEpoch) = (found.producerID, found.producerEpoch)
    (marker.transactionResult, marker.coordinatorEpoch, marker.topics) = (
      false, max(0, found.coordinatorEpoch), [topic]
    )
    var request = WriteTxnMarkersRequest()
    request.markers = [marker]
    let answer = try await askLeaders(of: [place], timeout: timeout) { [request] leader, _ async throws(BrokerError) in
      try await leader.send(request, timeout: timeout).markers.flatMap(\.topics).flatMap(\.partitions).map(\.errorCode)
    }
    if let failure = answer.failures.first { throw failure }
    try BrokerError.check(answer.rows.first ?? ErrorCode.unknownServerError.rawValue, "\(place)")
  }

  /// Those of the partitions whose last stable offset is below their end, and why some leaders did not answer.
  package func heldPartitions(
    of partitions: [TopicPartition], timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> (rows: [TopicPartition], failures: [BrokerError]) {
    try await askLeaders(of: partitions, timeout: timeout) { leader, led async throws(BrokerError) in
      let ends = try await leader.offsets(of: led, at: .latest, timeout: timeout)
      let stable = try await leader.offsets(of: led, at: .latest, isolation: .readCommitted, timeout: timeout)
      var lastStable: [TopicPartition: Int64] = [:]
      for row in stable { lastStable[TopicPartition(row.topic, PartitionID(row.partition))] = row.offset }
      return ends.compactMap { row in
        let place = TopicPartition(row.topic, PartitionID(row.partition))
        return lastStable[place] ?? -1 < row.offset ?? 0 ? place : nil
      }
    }
  }

  private func producers(
    in partitions: [TopicPartition], timeout: Duration, skipping: (BrokerError) -> Void
  ) async throws(BrokerError) -> [OpenTransaction] {
    // A partition may have many thousand producers, so only ask those that are held.
    let held = try await heldPartitions(of: partitions, timeout: timeout)
    typealias Row = (place: TopicPartition, response: DescribeProducersResponse.PartitionResponse)
    let answers = try await askCurrentLeaders(of: held.rows, timeout: timeout) {
      leader, led async throws(BrokerError) -> [Row] in
      try await leader.send(DescribeProducersRequest(of: led), timeout: timeout).topics.flatMap { topic in
        topic.partitions.map { (TopicPartition(topic.name, PartitionID($0.partitionIndex)), $0) }
      }
    } status: {
      ($0.place, ErrorCode(failure: $0.response.errorCode))
    }
    (held.failures + answers.failures).forEach(skipping)
    var open: [OpenTransaction] = []
    for (place, row) in answers.rows {
      if let code = ErrorCode(failure: row.errorCode) { skipping(.refused(code: code, message: "\(place)")) }
      open += row.activeProducers.filter { $0.currentTxnStartOffset >= 0 }.map {
        OpenTransaction(
          partition: place, producerID: $0.producerId, producerEpoch: Int16(clamping: $0.producerEpoch),
          firstOffset: $0.currentTxnStartOffset, coordinatorEpoch: $0.coordinatorEpoch)
      }
    }
    return open.sorted { ($0.partition, $0.firstOffset) < ($1.partition, $1.firstOffset) }
  }

  /// While one of these partitions moves to another leader, no broker lists its ids.
  private func coordinators(timeout: Duration) async throws(BrokerError) -> [TopicDescription.Partition] {
    try await broker.clusterState(ofTopics: [Self.transactionsTopic], timeout: timeout).topics.flatMap(\.partitions)
  }

  /// Brokers list only the ids that the user may describe. Whoever may describe a random one has the right for all.
  private func seesAllTransactionalIDs(timeout: Duration) async throws(BrokerError) -> Bool {
    var request = DescribeTransactionsRequest()
    request.transactionalIds = [String(UInt64.random(in: 0...UInt64.max), radix: 36)]
    return try await broker.send(request, timeout: timeout).transactionStates.allSatisfy {
      $0.errorCode != ErrorCode.transactionalIdAuthorizationFailed.rawValue
    }
  }
}
