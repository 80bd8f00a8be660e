import Groups
import Metadata
import Partitions
import Primitives
import Transactions
import Wire

/// AddPartitionsToTxn (24), versions 0–5, and AddOffsetsToTxn (25), versions 0–4. Producers send the first up to
/// version 3. Later versions come from brokers, and may only ask whether the partitions were added.
final class AddPartitionsHandler {
  typealias Transaction = AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction
  typealias Outcome = AddPartitionsToTxnResponse.AddPartitionsToTxnResult

  private let cluster: ClusterView
  private let host: TransactionHost

  init(_ cluster: ClusterView, _ host: TransactionHost) { (self.cluster, self.host) = (cluster, host) }

  func addPartitionsToTxn(_ context: RequestContext, _ request: AddPartitionsToTxnRequest) {
    guard context.version >= 4 else { return addForProducer(context, request) }
    context.session.connections.belongsToBroker(context.session)
    let answers = OrderedAnswers<Outcome> { rows in
      var response = AddPartitionsToTxnResponse()
      response.resultsByTransaction = rows
      context.reply(response, rows: rows.count)
    }
    context.each(request.transactions) { [unowned self] transaction in
      let place = answers.expect()
      self.add(transaction, isShared: true) { answers.take($0, place) }
    } then: {
      answers.allAsked()
    }
  }

  /// Adds or verifies partitions for their leader.
  func add(_ transaction: Transaction, isShared: Bool, _ done: @escaping (Outcome) -> Void) {
    func reply(_ error: (TopicPartition) -> ErrorCode) {
      var outcome = Outcome()
      (outcome.transactionalId, outcome.topicResults) = (transaction.transactionalId, transaction.topics.results(error))
      done(outcome)
    }
    let partitions = transaction.topics.partitions
    guard partitions.allSatisfy({ cluster.partition($0) != nil }) else {
      return reply { cluster.partition($0) == nil ? .unknownTopicOrPartition : .operationNotAttempted }
    }
    let producer = ProducerIdentity(ProducerID(transaction.producerId), epoch: transaction.producerEpoch)
    let action: TransactionRequest.Action =
      transaction.verifyOnly ? .verify(partitions, producer) : .add(partitions, producer, raisesEpoch: true)
    host.request(TransactionRequest(transaction.transactionalId, action, isShared: isShared)) { response in
      guard case .missing(let missing) = response else { return reply { _ in response.error } }
      reply { missing.contains($0) ? .transactionAbortable : .none }
    }
  }

  /// One bad partition fails them all.
  private func addForProducer(_ context: RequestContext, _ request: AddPartitionsToTxnRequest) {
    let partitions = request.v3AndBelowTopics.partitions
    func reply(_ error: (TopicPartition) -> ErrorCode) {
      context.reply(request.producersResponse(error), rows: partitions.count)
    }
    func problem(_ partition: TopicPartition) -> ErrorCode? {
      if InternalTopics.contains(partition.topic) { return .topicAuthorizationFailed }
      return cluster.partition(partition) == nil ? .unknownTopicOrPartition : nil
    }
    guard partitions.allSatisfy({ problem($0) == nil }) else { return reply { problem($0) ?? .operationNotAttempted } }
    let producer = ProducerIdentity(ProducerID(request.v3AndBelowProducerId), epoch: request.v3AndBelowProducerEpoch)
    host.request(TransactionRequest(request.v3AndBelowTransactionalId, .add(partitions, producer, raisesEpoch: false)))
    {
      response in
      reply { _ in response.error == .producerFenced && context.version < 2 ? .invalidProducerEpoch : response.error }
    }
  }

  func addOffsetsToTxn(_ context: RequestContext, _ request: AddOffsetsToTxnRequest) {
    // The topic may not exist until the producer looks for the group's coordinator.
    let index =
      cluster.offsetsPartition(of: request.groupId)?.partition
      ?? coordinatorPartition(for: request.groupId, count: Int32(cluster.file.integer(.offsetsTopicNumPartitions)))
    let producer = ProducerIdentity(ProducerID(request.producerId), epoch: request.producerEpoch)
    let action = TransactionRequest.Action.add(
      [TopicPartition(InternalTopics.offsets, index)], producer, raisesEpoch: false)
    host.request(TransactionRequest(request.transactionalId, action)) { result in
      var response = AddOffsetsToTxnResponse()
      response.errorCode = result.errorCode(knowsFencing: context.version >= 2)
      context.reply(response)
    }
  }
}

extension AddPartitionsToTxnRequest {
  /// The response up to version 3.
  func producersResponse(_ error: (TopicPartition) -> ErrorCode) -> Response {
    var response = Response()
    response.resultsByTopicV3AndBelow = v3AndBelowTopics.results(error)
    return response
  }
}

extension [AddPartitionsToTxnRequest.AddPartitionsToTxnTopic] {
  fileprivate var partitions: [TopicPartition] {
    flatMap { topic in topic.partitions.map { TopicPartition(topic.name, PartitionID($0)) } }
  }

  fileprivate func results(
    _ error: (TopicPartition) -> ErrorCode
  ) -> [AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult] {
    map { topic in
      var result = AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult()
      result.name = topic.name
      result.resultsByPartition = topic.partitions.map { index in
        var row = AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult()
        (row.partitionIndex, row.partitionErrorCode) = (
          index, error(TopicPartition(topic.name, PartitionID(index))).rawValue
        )
        return row
      }
      return result
    }
  }
}
