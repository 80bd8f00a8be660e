import Partitions
import Peers
import Primitives
import Wire

/// This broker's connections to the brokers, for one purpose.
///
/// Each purpose has its own, because responses keep their order and one kind of request waits for the other.
final class BrokerChannels {
  private let data: DataLoop
  private let network: BrokerNetwork
  private let name: String
  private var channels: [BrokerID: (channel: PeerChannel, epoch: BrokerEpoch)] = [:]
  /// Longer than a broker lets any of these requests wait.
  private static let timeout = TimeSpan.seconds(5)

  init(_ data: DataLoop, _ network: BrokerNetwork, purpose: String) {
    self.data = data
    self.network = network
    name = "broker-\(data.cluster.nodeID)-\(purpose)"
  }

  /// `done` gets nil if there is no response. Then the request may have been carried out, or may still be.
  func send<Request: RequestMessage>(
    _ request: Request, to broker: BrokerID, _ done: @escaping (Request.Response?) -> Void
  ) {
    guard !data.isClosed, let channel = channel(to: broker) else { return done(nil) }
    channel.send(request, version: Request.validVersions.upperBound, timeout: Self.timeout) { done(try? $0.get()) }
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
    channels = [:]
    for (_, known) in open { known.channel.close() }
  }

  /// Forgets the requests, because they hold their clients' connections.
  func release() { channels = [:] }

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
