import Partitions
import Peers
import Primitives
import Wire

/// A request between brokers that has items for several transactions, and a result for each in the same order.
protocol BundledRequest: RequestMessage {
  associatedtype Item
  associatedtype Outcome

  init(_ items: [Item])
  static func outcomes(in response: Response) -> [Outcome]
  /// More than the item needs in a request. Bytes.
  static func size(of item: Item) -> Int
}

/// This broker's requests of one kind to other brokers. The items of one turn of the loop go out together.
///
/// Each kind has its own connections, because responses keep their order and one kind waits for the other.
final class BrokerCalls<Request: BundledRequest> {
  /// Gets nil if there is no response. Then the item may have been carried out, or may still be.
  typealias Reply = (Request.Outcome?) -> Void

  private let data: DataLoop
  private let network: BrokerNetwork
  private let name: String
  private var channels: [BrokerID: (channel: PeerChannel, epoch: BrokerEpoch)] = [:]
  private var unsent: [BrokerID: [(item: Request.Item, reply: Reply)]] = [:]
  /// Longer than a broker lets any of these requests wait.
  private static var timeout: TimeSpan { .seconds(5) }

  init(_ data: DataLoop, _ network: BrokerNetwork, purpose: String) {
    (self.data, self.network) = (data, network)
    name = "broker-\(data.cluster.nodeID)-\(purpose)"
  }

  func call(_ broker: BrokerID, _ item: Request.Item, _ reply: @escaping Reply) {
    if unsent.isEmpty { data.atEndOfTurn { [weak self] in self?.sendAll() } }
    unsent[broker, default: []].append((item, reply))
  }

  /// Gives up on brokers that were fenced or have started again. A silent one would keep requests waiting.
  func metadataChanged() {
    for (id, known) in channels.sorted(by: { $0.key < $1.key })
    where !data.cluster.isLive(id) || data.cluster.image.broker(id)?.epoch != known.epoch {
      channels[id] = nil
      known.channel.close()
    }
  }

  func close() {
    let open = channels.sorted { $0.key < $1.key }
    (channels, unsent) = ([:], [:])
    for (_, known) in open { known.channel.close() }
  }

  /// Forgets the calls, because they hold their clients' connections.
  func release() { (channels, unsent) = ([:], [:]) }

  private func sendAll() {
    let all = unsent.sorted { $0.key < $1.key }
    unsent = [:]
    for (broker, calls) in all where !data.isClosed {
      var rest = calls[...]
      while !rest.isEmpty {
        var bytes = 0
        let some = rest.prefix { call in
          defer { bytes += Request.size(of: call.item) }
          return bytes < RequestLimits.namingBytes / 4
        }
        rest = rest.dropFirst(some.count)
        send(some.map(\.item), to: broker, some.map(\.reply))
      }
    }
  }

  private func send(_ items: [Request.Item], to broker: BrokerID, _ replies: [Reply]) {
    guard let channel = channel(to: broker) else {
      for reply in replies { reply(nil) }
      return
    }
    channel.send(Request(items), version: Request.validVersions.upperBound, timeout: Self.timeout) { result in
      let outcomes = (try? result.get()).map(Request.outcomes) ?? []
      for (index, reply) in replies.enumerated() { reply(outcomes.count == replies.count ? outcomes[index] : nil) }
    }
  }

  private func channel(to id: BrokerID) -> PeerChannel? {
    if let known = channels[id] { return known.channel }
    guard let broker = data.cluster.image.broker(id), !broker.fenced else { return nil }
    let (host, port) = data.cluster.endpoint(of: broker, listener: network.listener)
    let channel = PeerChannel(
      data.loop, peer: id, host: host, port: port, clientId: name, security: network.security, log: data.log)
    channels[id] = (channel, broker.epoch)
    return channel
  }
}

extension DataLoop {
  /// Runs `work` after a pause that grows with the number of failures. A new leader is usually there after a few.
  func retry(after failures: Int, _ work: @escaping () -> Void) {
    guard !isClosed else { return }
    deadlines.add(now + .milliseconds(min(100, 5 * Int64(failures))), work)
  }
}
