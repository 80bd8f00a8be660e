import Partitions
import Primitives
import Wire

/// Ids that no producer has had. The controller gives this broker blocks of them.
final class ProducerIDs {
  private let cluster: ClusterView
  private let controller: ControllerCalls
  private var next: Int64 = 0
  private var end: Int64 = 0
  private var isAsking = false
  private var waiting: [(ProducerID?) -> Void] = []

  init(_ cluster: ClusterView, _ controller: ControllerCalls) {
    self.cluster = cluster
    self.controller = controller
  }

  /// Calls `done` with a new id, now or later, or with nil if there is none in time.
  func allocate(_ done: @escaping (ProducerID?) -> Void) {
    // The first mirror moves the cluster to another range, because the source's producers have these ids, too.
    if next >> 40 < cluster.image.nextProducerID.rawValue >> 40 { end = next }
    if next < end {
      next += 1
      return done(ProducerID(next - 1))
    }
    waiting.append(done)
    guard !isAsking else { return }
    isAsking = true
    var request = AllocateProducerIdsRequest()
    request.brokerId = cluster.nodeID.rawValue
    request.brokerEpoch = cluster.brokerEpoch.rawValue
    controller.call(request, timeout: .seconds(10)) { [weak self] in self?.received($0) }
  }

  private func received(_ response: AllocateProducerIdsResponse?) {
    isAsking = false
    if let response, response.errorCode == 0, response.producerIdLen > 0 {
      next = response.producerIdStart
      end = response.producerIdStart.adding(clamping: Int64(response.producerIdLen))
    }
    let answers = waiting
    waiting = []
    for done in answers {
      guard next < end else {
        done(nil)
        continue
      }
      next += 1
      done(ProducerID(next - 1))
    }
  }

  /// Forgets the requests that wait, because they hold their connections.
  func release() { waiting = [] }
}
