import Partitions
import Peers
import Primitives
import Wire

/// Idle connections to the other brokers, so that this one hears at once when one dies; see `LostLeaders`.
///
/// Among three brokers, the fetchers' connections are enough. Among many, a broker follows only some of the leaders.
final class LeaderConnections {
  private let data: DataLoop
  private let network: BrokerNetwork
  private let leaders: LeaderAnswers
  private var channels: [BrokerID: (epoch: BrokerEpoch, channel: PeerChannel)] = [:]

  init(_ data: DataLoop, _ network: BrokerNetwork, _ leaders: LeaderAnswers) {
    (self.data, self.network, self.leaders) = (data, network, leaders)
  }

  func metadataChanged() {
    let cluster = data.cluster
    guard cluster.image.brokers.count > 3 || !channels.isEmpty, cluster.knowsThisStart, !data.isClosed else { return }
    let gone = channels.filter { !cluster.isLive($0.key) || cluster.image.brokers[$0.key]?.epoch != $0.value.epoch }
    for id in gone.keys.sorted() { channels.removeValue(forKey: id)?.channel.close() }
    let new = cluster.image.partitionsByMember.keys.filter { channels[$0] == nil && $0 != cluster.nodeID }
    for id in new.sorted() {
      guard let broker = cluster.image.broker(id), !broker.fenced else { continue }
      let (host, port) = cluster.endpoint(of: broker, listener: network.listener)
      let channel = PeerChannel(
        data.loop, peer: id, host: host, port: port, clientId: "broker-\(cluster.nodeID)-watch",
        security: network.security, log: data.log)
      channel.retryPause = .seconds(1)
      channel.unreachable = { [leaders] in leaders.lostConnection(to: id) }
      channel.connected = { [weak self, weak channel] in self?.introduce(on: channel) }
      channels[id] = (broker.epoch, channel)
      channel.keepConnected()
    }
  }

  /// An empty Fetch shows that this is a broker's connection, to which no limit for clients applies.
  private func introduce(on channel: PeerChannel?) {
    guard let channel else { return }
    var request = FetchRequest()
    (request.replicaState.replicaId, request.sessionEpoch) = (data.cluster.nodeID.rawValue, FetchEpoch.final)
    channel.send(request, version: 17, timeout: .seconds(10)) { [leaders, peer = channel.peer] result in
      if case .success = result { leaders.connected(to: peer) }
    }
  }

  func close() {
    for id in channels.keys.sorted() { channels.removeValue(forKey: id)?.channel.close() }
  }
}
