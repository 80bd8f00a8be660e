import Primitives
import Transactions
import Wire

/// DescribeTransactions, version 0.
extension TransactionsHandler {
  func describeTransactions(_ context: RequestContext, _ request: DescribeTransactionsRequest) {
    var response = DescribeTransactionsResponse()
    context.each(request.transactionalIds.once { $0 }) { [unowned self] id in
      switch self.host.record(of: id) {
      case .failure(let code): response.transactionStates.append(.init(id, failed: code))
      case .success(let record): response.transactionStates.append(Self.row(id, record, context.access))
      }
    } then: {
      context.reply(response, rows: response.transactionStates.reduce(0) { $0 + 1 + $1.topics.count })
    }
  }

  /// Leaves out topics that the client may not see.
  private static func row(
    _ id: String, _ record: TransactionRecord, _ access: Access?
  ) -> DescribeTransactionsResponse.TransactionState {
    var row = DescribeTransactionsResponse.TransactionState(id, failed: .none)
    (row.producerId, row.producerEpoch) = (record.producer.id.rawValue, record.producer.epoch)
    (row.transactionTimeoutMs, row.transactionStartTimeMs) = (record.timeoutMs, record.startedMs)
    row.transactionState = record.state.name
    row.topics = record.partitions.byTopic { name, indexes in
      var topic = DescribeTransactionsResponse.TopicData()
      (topic.topic, topic.partitions) = (name, indexes)
      return topic
    }
    row.topics.removeAll { access?.allows(.describe, topic: $0.topic, quietly: true) == false }
    return row
  }
}

extension DescribeTransactionsResponse.TransactionState {
  init(_ transactionalID: String, failed error: ErrorCode) {
    self.init()
    transactionalId = transactionalID
    errorCode = error.rawValue
  }
}
