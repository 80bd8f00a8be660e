import LogStore
import Metadata
import Primitives
import Redundancy
import Wire

/// Sends the loss ledger to each live broker whenever the ledger has changed or that broker has restarted. A cluster
/// that has never lost records sends nothing.
final class LossReplicator {
  private struct Delivery: Equatable {
    let revision: Int
    let epoch: BrokerEpoch
  }

  private let data: DataLoop
  private var delivered: [BrokerID: Delivery] = [:]
  private var nextAttempt: [BrokerID: Instant] = [:]

  init(_ data: DataLoop) { self.data = data }

  func tick(at now: Instant) {
    let ledger = data.storage.losses
    guard ledger.hasHistory else { return }
    if flaw("only one broker stores a loss") { return }
    for broker in data.cluster.image.liveBrokers where broker.id != data.cluster.nodeID {
      let delivery = Delivery(revision: ledger.revision, epoch: broker.epoch)
      guard delivered[broker.id] != delivery, now >= nextAttempt[broker.id] ?? .zero else { continue }
      var request = DescribeLogDirsRequest()
      request.replicatedLosses = ledger.replicated
      nextAttempt[broker.id] = .distantFuture
      data.askBroker?(request, broker.id) { [self] response in
        let isDelivered = response?.errorCode == 0
        if isDelivered { delivered[broker.id] = delivery }
        nextAttempt[broker.id] = isDelivered ? nil : data.now + .seconds(1)
      }
    }
  }
}
