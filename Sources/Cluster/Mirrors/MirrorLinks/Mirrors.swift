import Metadata
import Partitions
import Peers
import Primitives
import Settings
import Wire

/// Runs the mirrors that the metadata names. Without one, it has no timer and no connection.
package final class Mirrors {
  private let host: any MirrorHost
  private let data: DataLoop
  /// All mirrors, sorted by name.
  private var running: [RunningMirror] = []
  /// Connections to the other brokers of this cluster, for their reports.
  private var peers: [BrokerID: (channel: PeerChannel, epoch: BrokerEpoch)] = [:]
  private var isTicking = false
  private var isPolling = false
  private var lastPoll = Instant.zero

  private static let interval = TimeSpan.milliseconds(50)

  package init(_ host: any MirrorHost) {
    self.host = host
    data = host.partitions.data
  }

  package var reports: [MirrorReport] { running.map(\.report) }
  /// The status of each mirror that copies.
  package var statuses: [MirrorStatus] { running.filter(\.definition.state.isCopying).compactMap(\.status) }

  package func metadataChanged() {
    let definitions = data.cluster.knowsThisStart && !data.isClosed ? data.cluster.image.mirrors : []
    guard !definitions.isEmpty || !running.isEmpty else { return }
    let before = running
    running = definitions.map { definition in
      let mirror =
        before.first { $0.definition.name == definition.name && $0.fits(definition) }
        ?? RunningMirror(definition, host)
      mirror.update(definition, host.partitions)
      return mirror
    }
    for mirror in before where !running.contains(where: { $0 === mirror }) { mirror.close() }
    closePeers { !data.cluster.isLive($0) || data.cluster.image.broker($0)?.epoch != peers[$0]?.epoch }
    host.setCopiedTopics(Set(running.flatMap(\.copiedTopics)))
    if !isTicking { tick() }
  }

  private func tick() {
    let states = running.map(\.definition.state).filter { $0 != .promoted }
    isTicking = !states.isEmpty && !data.isClosed
    guard isTicking else { return closePeers { _ in true } }
    let now = data.now
    data.deadlines.add(now + Self.interval) { [weak self] in self?.tick() }
    for mirror in running { mirror.tick(at: now) }
    // An operator waits for a switch, and consumers that move after it must find their last offsets.
    let pause: TimeSpan = states.contains(.switching) ? .zero : .milliseconds(states.contains(.switched) ? 150 : 1000)
    // The first complete moment is stored soon, because from then on an expired record is a lost one.
    let isNew = running.contains { $0.definition.state.isCopying && $0.definition.completeUntil == nil }
    if !isPolling, now - lastPoll >= (isNew ? min(pause, .milliseconds(300)) : pause) { poll(at: now) }
  }

  /// Collects the reports of all brokers.
  private func poll(at now: Instant) {
    isPolling = true
    lastPoll = now
    host.abortTransactionsInCopies()
    if data.cluster.topic(named: InternalTopics.offsets) == nil {
      host.createOffsetsTopic()
    }
    let countdown = Countdown()
    let askedAt = data.loop.wallClock
    var all = reports
    for broker in data.cluster.image.liveBrokers where broker.id != data.cluster.nodeID {
      countdown.expect()
      channel(to: broker).send(DescribeLogDirsRequest.forMirrors, version: 4, timeout: .seconds(5)) { result in
        all += (try? result.get())?.mirrors ?? []
        countdown.arrived()
      }
    }
    countdown.then { [weak self] in
      guard let self, !self.data.isClosed else { return }
      self.isPolling = false
      for status in MirrorStatus.all(all, askedAt: askedAt) {
        self.running.first { $0.definition.name == status.name }?.act(on: status, began: now)
      }
    }
  }

  private func channel(to broker: BrokerRegistration) -> PeerChannel {
    if let known = peers[broker.id] { return known.channel }
    let (name, port) = data.cluster.endpoint(of: broker, listener: host.network.listener)
    let channel = PeerChannel(
      data.loop, peer: broker.id, host: name, port: port, clientId: "broker-\(data.cluster.nodeID)-mirrors",
      security: host.network.security, log: data.log)
    peers[broker.id] = (channel, broker.epoch)
    return channel
  }

  private func closePeers(where isOver: (BrokerID) -> Bool) {
    for id in peers.keys.sorted().filter(isOver) { peers.removeValue(forKey: id)?.channel.close() }
  }

  package func close() {
    for mirror in running { mirror.close() }
    running = []
    closePeers { _ in true }
  }

  package func release() {
    running = []
    peers = [:]
  }
}
