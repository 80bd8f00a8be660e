import Primitives
import Wire

/// DescribeTransactions, version 0. There are no transactions, so every transactional id is unknown.
enum TransactionsHandler {
  static func describeTransactions(_ context: RequestContext, _ request: DescribeTransactionsRequest) {
    var response = DescribeTransactionsResponse()
    context.each(request.transactionalIds.once { $0 }) { id in
      response.transactionStates.append(.init(id, failed: id.isEmpty ? .invalidRequest : .transactionalIdNotFound))
    } then: {
      context.reply(response, rows: response.transactionStates.count)
    }
  }
}

extension DescribeTransactionsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DescribeTransactionsResponse> {
    let denied = transactionalIds.withdraw { access.allows(.describe, .transactionalID, $0) }
    return .without(denied) { response, denied in
      response.transactionStates += denied.map { .init($0, failed: .transactionalIdAuthorizationFailed) }
    }
  }
}

extension DescribeTransactionsResponse.TransactionState {
  fileprivate init(_ transactionalID: String, failed error: ErrorCode) {
    self.init()
    transactionalId = transactionalID
    errorCode = error.rawValue
  }
}
