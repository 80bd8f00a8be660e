import Primitives
import Transactions
import Wire

/// InitProducerId, versions 0–5. Any broker gives an idempotent producer a new id. A transactional one gets its id
/// and a new epoch from its coordinator, which first aborts the transaction of the previous epoch.
extension TransactionsHandler {
  func initProducerId(_ context: RequestContext, _ request: InitProducerIdRequest) {
    func reply(_ result: TransactionResponse) {
      var response = InitProducerIdResponse()
      (response.errorCode, response.producerEpoch) = (result.errorCode(knowsFencing: context.version >= 4), -1)
      if case .done(let producer) = result {
        (response.producerId, response.producerEpoch) = (producer.id.rawValue, producer.epoch)
      }
      context.reply(response)
    }
    guard (request.producerId == -1) == (request.producerEpoch == -1) else { return reply(.failed(.invalidRequest)) }
    guard let id = request.transactionalId else {
      return producerIDs.allocate { id in
        reply(id.map { .done(ProducerIdentity($0, epoch: 0)) } ?? .failed(.coordinatorLoadInProgress))
      }
    }
    let current =
      request.producerId == -1 ? nil : ProducerIdentity(ProducerID(request.producerId), epoch: request.producerEpoch)
    let action = TransactionRequest.Action.initProducer(timeoutMs: request.transactionTimeoutMs, current: current)
    host.request(TransactionRequest(id, action), reply)
  }
}
