import Patterns
import Primitives
import Transactions
import Wire

/// ListTransactions, versions 0–2: the transactional ids that this broker coordinates, and that the client may see.
extension TransactionsHandler {
  private static let states = Set(TransactionState.allCases.map(\.name) + ["Dead", "PrepareEpochFence"])

  func listTransactions(_ context: RequestContext, _ request: ListTransactionsRequest) {
    let coordinator = host.coordinator
    guard coordinator.partitions.allSatisfy({ coordinator.read($0) { $0.servingEpoch != nil } == true }) else {
      return context.reply(ListTransactionsResponse(.coordinatorLoadInProgress))
    }
    let expression = request.transactionalIdPattern ?? ""
    guard let pattern = try? Pattern(expression) else {
      return context.reply(ListTransactionsResponse(.invalidRegularExpression))
    }
    var response = ListTransactionsResponse()
    response.unknownStateFilters = request.stateFilters.once { $0 }.filter { !Self.states.contains($0) }
    let (states, producers) = (Set(request.stateFilters), Set(request.producerIdFilters))
    let latestStart =
      request.durationFilter < 0 ? .max : context.session.loop.wallClock.subtracting(clamping: request.durationFilter)
    let ids = coordinator.partitions.flatMap { coordinator.read($0, \.transactionalIDs) ?? [] }
    context.each(ids) { [unowned self] id in
      guard case .success(let record) = self.host.record(of: id), record.startedMs < latestStart,
        states.isEmpty || states.contains(record.state.name),
        producers.isEmpty || producers.contains(record.producer.id.rawValue),
        context.access?.allows(.describe, .transactionalID, id, quietly: true) != false
      else { return }
      var row = ListTransactionsResponse.TransactionState()
      (row.transactionalId, row.producerId, row.transactionState) = (id, record.producer.id.rawValue, record.state.name)
      response.transactionStates.append(row)
    } then: {
      context.reply(of: response) { response in
        var response = response
        if !expression.isEmpty {
          guard let matching = try? pattern.filter(response.transactionStates, by: \.transactionalId) else {
            return ListTransactionsResponse(.invalidRegularExpression)
          }
          response.transactionStates = matching
        }
        response.transactionStates.sort { $0.transactionalId < $1.transactionalId }
        return response
      }
    }
  }
}
