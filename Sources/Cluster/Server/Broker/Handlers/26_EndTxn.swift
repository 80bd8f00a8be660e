import Primitives
import Transactions
import Wire

/// The requests of producers and operators to the transaction coordinator.
final class TransactionsHandler {
  let host: TransactionHost
  let producerIDs: ProducerIDs

  init(_ host: TransactionHost, _ producerIDs: ProducerIDs) { (self.host, self.producerIDs) = (host, producerIDs) }

  /// EndTxn, versions 0–5. It is answered when the result is replicated, before the markers are written.
  func endTxn(_ context: RequestContext, _ request: EndTxnRequest) {
    let producer = ProducerIdentity(ProducerID(request.producerId), epoch: request.producerEpoch)
    let action = TransactionRequest.Action.end(isCommit: request.committed, producer, raisesEpoch: context.version >= 5)
    host.request(TransactionRequest(request.transactionalId, action)) { result in
      var response = EndTxnResponse()
      response.errorCode = result.errorCode(knowsFencing: context.version >= 2)
      if case .done(let next) = result {
        (response.producerId, response.producerEpoch) = (next.id.rawValue, next.epoch)
      }
      context.reply(response)
    }
  }
}
