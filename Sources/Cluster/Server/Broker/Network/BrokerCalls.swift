import Partitions
import Primitives
import Wire

/// A request between brokers that has several items, and a result for each in the same order.
protocol BundledRequest: RequestMessage {
  associatedtype Item
  associatedtype Outcome

  init(_ items: [Item])
  static func outcomes(in response: Response) -> [Outcome]
  /// More than the item needs in a request. Bytes.
  static func size(of item: Item) -> Int
  /// Whether one request can have both.
  static func canBundle(_ a: Item, _ b: Item) -> Bool
}

extension BundledRequest {
  static func canBundle(_ a: Item, _ b: Item) -> Bool { true }
}

/// This broker's requests of one kind to other brokers. The items of one turn of the loop go out together.
final class BrokerCalls<Request: BundledRequest> {
  /// Gets nil if there is no response. Then the item may have been carried out, or may still be.
  typealias Reply = (Request.Outcome?) -> Void

  let channels: BrokerChannels
  private let data: DataLoop
  private var unsent: [BrokerID: [(item: Request.Item, reply: Reply)]] = [:]

  init(_ data: DataLoop, _ network: BrokerNetwork, purpose: String) {
    self.data = data
    channels = BrokerChannels(data, network, purpose: purpose)
  }

  func call(_ broker: BrokerID, _ item: Request.Item, _ reply: @escaping Reply) {
    if unsent.isEmpty { data.atEndOfTurn { [weak self] in self?.sendAll() } }
    unsent[broker, default: []].append((item, reply))
  }

  /// Forgets the calls, because they hold their clients' connections.
  func release() {
    channels.release()
    unsent = [:]
  }

  private func sendAll() {
    let all = unsent.sorted { $0.key < $1.key }
    unsent = [:]
    for (broker, calls) in all where !data.isClosed {
      var rest = calls[...]
      while let first = rest.first?.item {
        var bytes = 0
        let some = rest.prefix { call in
          defer { bytes += Request.size(of: call.item) }
          return bytes < RequestLimits.namingBytes / 4 && Request.canBundle(first, call.item)
        }
        rest = rest.dropFirst(some.count)
        send(some.map(\.item), to: broker, some.map(\.reply))
      }
    }
  }

  private func send(_ items: [Request.Item], to broker: BrokerID, _ replies: [Reply]) {
    channels.send(Request(items), to: broker) { response in
      let outcomes = response.map(Request.outcomes) ?? []
      for (index, reply) in replies.enumerated() { reply(outcomes.count == replies.count ? outcomes[index] : nil) }
    }
  }
}

extension DataLoop {
  /// Runs `work` after a pause that grows with the number of failures. A new leader is usually there after a few.
  func retry(after failures: Int, _ work: @escaping () -> Void) {
    guard !isClosed else { return }
    deadlines.add(now + .milliseconds(min(100, 5 * Int64(failures))), work)
  }
}
