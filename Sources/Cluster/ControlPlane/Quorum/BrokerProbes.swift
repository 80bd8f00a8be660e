import Machine
import Metadata
import Primitives

/// Finds out at once whether a broker without a vote has died. Voters watch each other's connections instead.
///
/// When the connection of a broker's heartbeats ends, the active controller connects to the broker's port. If that is
/// refused, the process is gone. A dying process closes its sockets one by one, which can take most of a second on a busy
/// machine. So there are many attempts.
final class BrokerProbes {
  private let loop: any Loop
  private let delays: Delays
  /// The name of the listener that brokers use for each other.
  private let listener: String
  private var probed: Set<BrokerID> = []
  private static let pauses: [Int64] = [1, 2, 5] + repeatElement(10, count: 20) + repeatElement(25, count: 40)

  init(_ loop: any Loop, listener: String) {
    self.loop = loop
    self.listener = listener
    delays = Delays(loop)
  }

  func probe(_ broker: BrokerRegistration, ifGone gone: @escaping () -> Void) {
    guard let address = broker.listener(listener) ?? broker.listeners.first, probed.insert(broker.id).inserted else {
      return
    }
    attempt(broker.id, address, pauses: Self.pauses[...], gone)
  }

  private func attempt(
    _ id: BrokerID, _ address: NodeListener, pauses: ArraySlice<Int64>, _ gone: @escaping () -> Void
  ) {
    loop.connect(address.host, address.port) { [weak self] result in
      if case .success(let connection) = result { connection.close() }
      guard let self else { return }
      if case .failure(let error) = result, error.kind == .refused {
        gone()
      } else if let pause = pauses.first {
        return self.delays.after(.milliseconds(pause)) { self.attempt(id, address, pauses: pauses.dropFirst(), gone) }
      }
      self.probed.remove(id)
    }
  }

  func release() { delays.release() }
}
