import Primitives
import Quorum
import Settings

/// The node, and the cluster that it belongs to.
extension StatedSettings {
  /// Nil after a problem.
  mutating func nodeID() -> BrokerID? {
    if Set(list(.processRoles)) != ["broker", "controller"] {
      refuse(.processRoles, "process.roles must be broker,controller; nodes with one role are not supported yet")
    }
    let (node, broker) = (value(.nodeID)?.number, value(.brokerID)?.number)
    if let node, let broker, node != broker {
      refuse(.brokerID, "broker.id=\(broker) differs from node.id=\(node); remove broker.id")
    }
    if node == nil, !isStated(.brokerID) { miss(.nodeID, "give every node its own number, e.g. node.id=1") }
    return (node ?? broker).map { BrokerID(Int32($0)) }
  }

  mutating func voters(of node: BrokerID?, _ listeners: Listeners?, hostName: () -> String) -> [QuorumVoter] {
    let setting = Setting.controllerQuorumVoters
    guard text(setting) != nil || isRefused(setting) else {
      return onlyVoter(node, listeners, hostName: hostName).map { [$0] } ?? []
    }
    var voters: [QuorumVoter] = []
    for text in list(setting) {
      let parts = text.split(separator: "@", maxSplits: 1)
      guard parts.count == 2, let id = Int32(parts[0]), id >= 0, let (host, port) = Endpoint.address(parts[1]),
        !host.isEmpty, port > 0
      else {
        refuse(setting, "\(setting): \(text) is not id@host:port")
        continue
      }
      if voters.contains(where: { $0.id.rawValue == id }) {
        refuse(setting, "\(setting): id \(id) occurs twice")
      } else if let other = voters.first(where: { $0.host == host && $0.port == port }) {
        refuse(setting, "\(setting): \(other.id) and \(id) have the same address")
      }
      voters.append(QuorumVoter(id: BrokerID(id), host: host, port: port))
    }
    if let node, !isRefused(setting), !voters.contains(where: { $0.id == node }) {
      refuse(setting, "\(setting) does not have node.id=\(node), which is a controller")
    }
    return voters
  }

  /// Kafka's own file has no voters, and names the node itself as the only bootstrap server. Any other server means
  /// that the node wants to join a quorum, so it must not found one.
  private mutating func onlyVoter(_ node: BrokerID?, _ listeners: Listeners?, hostName: () -> String) -> QuorumVoter? {
    let setting = Setting.controllerQuorumBootstrapServers
    let advice = "name all nodes, e.g. controller.quorum.voters=1@host-1:9093,2@host-2:9093,3@host-3:9093"
    let servers = list(setting)
    guard let first = servers.first else {
      if !isRefused(setting) { miss(.controllerQuorumVoters, advice) }
      return nil
    }
    guard let node, let listeners else { return nil }
    let own = [listeners.forControllers] + [listeners.advertisedForControllers].compactMap { $0 }
    if servers.count == 1, let (host, port) = Endpoint.address(first), own.contains(where: { $0.port == port }) {
      let server = Endpoint(name: "", host: host.lowercased(), port: port)
      let names = (own + listeners.advertised).map { $0.host.lowercased() }
      if server.isLoopback || server.isWildcard || names.contains(server.host)
        || hostName().lowercased().split(separator: ".").starts(with: server.host.split(separator: "."))
      {
        return QuorumVoter(id: node, host: host.isEmpty ? "localhost" : host, port: port)
      }
    }
    refuse(
      setting,
      "\(setting) must name only this node's own listener \(listeners.forControllers.name), because voters cannot be "
        + "added later. For several nodes, \(advice)")
    return nil
  }

  /// Every broker is a voter, so a topic cannot have more replicas than there are voters.
  mutating func fitReplication(toNodes count: Int) {
    guard count > 0 else { return }
    let effects: [(Setting, String)] = [
      (.defaultReplicationFactor, "producers cannot create topics"),
      (.offsetsTopicReplicationFactor, "consumer groups do not work"),
      (.transactionStateLogReplicationFactor, "transactions do not work"),
    ]
    for (setting, effect) in effects where integer(setting) > count {
      if values[setting.name] == nil {
        values[setting.name] = "\(count)"
      } else {
        warn(
          setting, "\(setting)=\(integer(setting)) is more than the number of nodes, so \(effect); set it to \(count)")
      }
    }
    if count == 1, !isStated(.minInsyncReplicas) { values[Setting.minInsyncReplicas.name] = "1" }
  }

  mutating func checkTimeouts() {
    func refuse(_ one: Setting, _ relation: String, _ other: Setting) {
      self.refuse(isStated(one) ? one : other, "\(one)=\(integer(one)) must \(relation) \(other)=\(integer(other))")
    }
    if integer(.brokerSessionTimeoutMs) <= integer(.brokerHeartbeatIntervalMs) {
      refuse(.brokerSessionTimeoutMs, "be longer than", .brokerHeartbeatIntervalMs)
    }
    if integer(.groupMinSessionTimeoutMs) > integer(.groupMaxSessionTimeoutMs) {
      refuse(.groupMinSessionTimeoutMs, "not be more than", .groupMaxSessionTimeoutMs)
    }
    // Kafka refuses this. A write may wait this long, and then the follower would not count as in sync.
    let (wait, lag) = (Setting.replicaFetchWaitMaxMs, integer(.replicaLagTimeMaxMs))
    if isStated(wait), integer(wait) > lag {
      warn(wait, "\(wait)=\(integer(wait)) is more than replica.lag.time.max.ms; \(lag) is used instead")
      values[wait.name] = "\(lag)"
    }
  }
}
