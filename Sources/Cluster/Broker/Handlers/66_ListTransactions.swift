import Wire

/// ListTransactions, versions 0–2. The list is empty, because there are no transactions. Some of Kafka's tools ask for
/// it.
extension TransactionsHandler {
  static func listTransactions(_ context: RequestContext, _ request: ListTransactionsRequest) {
    var response = ListTransactionsResponse()
    response.unknownStateFilters = request.stateFilters.once { $0 }.filter { !Self.transactionStates.contains($0) }
    context.reply(response)
  }

  private static let transactionStates: Set = [
    "Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence",
  ]
}
