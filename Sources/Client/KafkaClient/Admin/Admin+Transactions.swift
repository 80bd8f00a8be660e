import Primitives
import Wire

/// A transactional id and its latest transaction, as its coordinator knows them.
public struct TransactionDescription: Sendable, Equatable {
  public var id: String
  /// Kafka's name of the state, such as `Ongoing`, `PrepareCommit` or `CompleteAbort`.
  public var state: String
  /// The broker that coordinates it.
  public var coordinator: Int32
  public var producerID: Int64
  public var producerEpoch: Int16
  /// The coordinator aborts a transaction that is open for longer.
  public var timeoutMilliseconds: Int32
  /// When the open transaction began, in milliseconds since 1970. Nil if none is open.
  public var startedAt: Int64?
  /// The partitions of the open transaction.
  public var partitions: [TopicPartition]

  /// Whether its producer can still commit or abort it.
  public var isOngoing: Bool { state == "Ongoing" }
  /// Whether it is ongoing, or its result is being written to its partitions.
  public var isOpen: Bool { isOngoing || state.hasPrefix("Prepare") }

  package init(_ row: DescribeTransactionsResponse.TransactionState, coordinator: Int32) {
    (id, state, self.coordinator) = (row.transactionalId, row.transactionState, coordinator)
    (producerID, producerEpoch, timeoutMilliseconds) = (row.producerId, row.producerEpoch, row.transactionTimeoutMs)
    partitions = row.topics.flatMap { topic in topic.partitions.map { TopicPartition(topic.topic, PartitionID($0)) } }
    partitions.sort()
    if isOpen, row.transactionStartTimeMs >= 0 { startedAt = row.transactionStartTimeMs }
  }
}

extension Admin {
  /// The topic in which the coordinators keep their transactions.
  package static let transactionsTopic = "__transaction_state"

  /// The transactional ids of all brokers, as far as the user may see them. `skipping` is called for brokers that do not
  /// answer; their ids are missing.
  ///
  /// - Parameter producers: only the ids of these producers. Empty for all.
  public func transactions(
    ofProducers producers: [Int64] = [], timeout: Duration = .seconds(30),
    skipping: (Int32, BrokerError) -> Void = { _, _ in }
  ) async throws(BrokerError) -> [TransactionDescription] {
    var request = ListTransactionsRequest()
    request.producerIdFilters = producers
    var result: [TransactionDescription] = []
    let members = try await broker.clusterState(ofTopics: [], timeout: timeout).brokers
    for (member, answer) in await broker.ask(members, request, timeout: timeout) {
      do throws(BrokerError) {
        let listed = try answer.get()
        try BrokerError.check(listed.errorCode, nil)
        guard !listed.transactionStates.isEmpty else { continue }
        let coordinator = try await broker.connect(to: member.address)
        // Brokers limit the size of requests.
        for first in stride(from: 0, to: listed.transactionStates.count, by: 1_000) {
          var describe = DescribeTransactionsRequest()
          describe.transactionalIds = listed.transactionStates[first...].prefix(1_000).map(\.transactionalId)
          for row in try await coordinator.send(describe, timeout: timeout).transactionStates
          where row.errorCode != ErrorCode.transactionalIdNotFound.rawValue {
            try BrokerError.check(row.errorCode, row.transactionalId)
            result.append(TransactionDescription(row, coordinator: member.id))
          }
        }
      } catch {
        skipping(member.id, error)
      }
    }
    return result.sorted { $0.id < $1.id }
  }

  /// Throws TRANSACTIONAL_ID_NOT_FOUND for an unknown id.
  public func transaction(
    _ id: String, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> TransactionDescription {
    // Asking for a coordinator would create the topic.
    let topic = try await broker.clusterState(ofTopics: [Self.transactionsTopic], timeout: timeout).topics.first
    if topic?.error == .unknownTopicOrPartition { throw .refused(code: .transactionalIdNotFound, message: id) }
    var request = DescribeTransactionsRequest()
    request.transactionalIds = [id]
    let deadline = ContinuousClock.now + timeout / 2
    while true {
      do throws(BrokerError) {
        let coordinator = try await coordinator(ofTransactionalID: id, timeout: timeout)
        let response = try await broker.connect(to: coordinator.address).send(request, timeout: timeout)
        guard let row = response.transactionStates.first else {
          throw .refused(code: .transactionalIdNotFound, message: id)
        }
        try BrokerError.check(row.errorCode, id)
        return TransactionDescription(row, coordinator: coordinator.id)
      } catch {
        guard error.maySoonPass, .now < deadline else { throw error }
        try? await Task.sleep(for: .milliseconds(50))
      }
    }
  }

  /// Aborts the ongoing transaction of an id, and fences its producer. Returns when its partitions have the result.
  /// False if no transaction was ongoing; then nothing changes.
  @discardableResult
  public func abortTransaction(_ id: String, timeout: Duration = .seconds(30)) async throws(BrokerError) -> Bool {
    let deadline = ContinuousClock.now + timeout
    let before = try await transaction(id, timeout: timeout)
    guard before.isOngoing else { return false }
    var request = InitProducerIdRequest()
    (request.transactionalId, request.transactionTimeoutMs) = (id, before.timeoutMilliseconds)
    var now = before
    while now.isOpen, now.startedAt == before.startedAt {
      guard .now < deadline else {
        throw .refused(code: .requestTimedOut, message: "the transaction of \(id) is still \(now.state)")
      }
      // Once the epoch has risen, another request would fence the producer's successor.
      if now.isOngoing, now.producerEpoch == before.producerEpoch {
        let address = try await coordinator(ofTransactionalID: id, timeout: timeout).address
        let code = try await broker.connect(to: address).send(request, upTo: 4, timeout: timeout).errorCode
        guard let error = ErrorCode(failure: code) else { break }
        guard error == .concurrentTransactions || error.isRetriable else { throw .refused(code: error, message: id) }
      }
      try? await Task.sleep(for: .milliseconds(50))
      now = try await transaction(id, timeout: timeout)
    }
    // The producer may have been quicker.
    return now.state != "CompleteCommit"
  }

  /// The broker that coordinates a transactional id.
  public func coordinator(
    ofTransactionalID id: String, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> (id: Int32, address: ServerAddress) {
    try await coordinator(of: id, keyType: 1, timeout: timeout)
  }
}
