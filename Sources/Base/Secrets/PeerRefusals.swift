import Primitives
import Synchronization

/// The newest reason why another node has refused this one's certificate or login. Both loops of a node share it.
package final class PeerRefusals: Sendable {
  private struct Refusal {
    let address: String
    let reason: String
    let time: Instant
  }

  private let newest = Mutex<Refusal?>(nil)

  /// A node that is still needed is tried again much sooner.
  private static let lifetime = TimeSpan.seconds(30)

  package init() {}

  package func reason(at now: Instant) -> String? {
    guard let refusal = newest.withLock({ $0 }), now - refusal.time < Self.lifetime else { return nil }
    return "\(refusal.address): \(refusal.reason)"
  }

  package func note(_ reason: String, from address: String, at now: Instant) {
    newest.withLock { $0 = Refusal(address: address, reason: reason, time: now) }
  }

  package func noteAnswer(from address: String) {
    newest.withLock { if $0?.address == address { $0 = nil } }
  }
}
