import Consensus
import Primitives
import Settings

/// `process.roles`.
package struct Roles: Sendable {
  package let isBroker: Bool
  package let isController: Bool
}

/// The node, and the cluster that it belongs to.
extension StatedSettings {
  var roles: Roles {
    let names = list(.processRoles)
    return Roles(isBroker: names != ["controller"], isController: names != ["broker"])
  }

  /// Nil after a problem.
  mutating func nodeID() -> BrokerID? {
    if list(.processRoles).isEmpty { refuse(.processRoles, "process.roles must be broker, controller or both") }
    let (node, broker) = (value(.nodeID)?.number, value(.brokerID)?.number)
    if let node, let broker, node != broker {
      refuse(.brokerID, "broker.id=\(broker) differs from node.id=\(node); remove broker.id")
    }
    if node == nil, !isStated(.brokerID) { miss(.nodeID, "give every node its own number, e.g. node.id=1") }
    return (node ?? broker).map { BrokerID(Int32($0)) }
  }

  /// The voters that found the cluster, and the servers to ask for the quorum. One of both may be empty.
  mutating func quorum(
    of node: BrokerID?, _ listeners: Listeners?, hostName: () -> String
  ) -> (voters: [QuorumVoter], bootstrapServers: [QuorumVoter]) {
    let name = listeners?.forControllers.name ?? ""
    var (voters, servers) = (voters(of: node, listener: name), bootstrapServers())
    let setting = Setting.controllerQuorumVoters
    if voters.isEmpty, servers.isEmpty, !isRefused(.controllerQuorumBootstrapServers) {
      miss(
        setting,
        "name the first nodes, e.g. \(setting)=1@host-1:9093,2@host-2:9093,3@host-3:9093. A node that joins a cluster "
          + "needs controller.quorum.bootstrap.servers instead")
    }
    // Kafka's own file has no voters, and names the node itself as the only bootstrap server. Any other server means
    // that the node wants to join a quorum, so it must not found one.
    if voters.isEmpty, servers.count == 1, roles.isController, let node, let listeners,
      isOwn(servers[0], listeners, hostName: hostName)
    {
      let own = servers.removeFirst()
      voters = [QuorumVoter(id: node, host: own.host.isEmpty ? "localhost" : own.host, port: own.port, listener: name)]
    }
    return (voters, servers)
  }

  private mutating func voters(of node: BrokerID?, listener: String) -> [QuorumVoter] {
    let setting = Setting.controllerQuorumVoters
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
      voters.append(QuorumVoter(id: BrokerID(id), host: host, port: port, listener: listener))
    }
    guard let node, !voters.isEmpty, !isRefused(setting),
      voters.contains(where: { $0.id == node }) != roles.isController
    else { return voters }
    if !roles.isController {
      refuse(setting, "\(setting) has node.id=\(node), but process.roles does not have controller")
    } else if text(.controllerQuorumBootstrapServers) == nil {
      refuse(
        setting,
        "\(setting) does not have node.id=\(node), which is a controller. To join a cluster, set "
          + "controller.quorum.bootstrap.servers instead")
    }
    return voters
  }

  /// Their ids are not known, so they get negative ones.
  private mutating func bootstrapServers() -> [QuorumVoter] {
    let setting = Setting.controllerQuorumBootstrapServers
    return list(setting).enumerated().compactMap { index, text in
      guard let (host, port) = Endpoint.address(text), port > 0 else {
        refuse(setting, "\(setting): \(text) is not host:port")
        return nil
      }
      return QuorumVoter(id: BrokerID(-2 - Int32(index)), host: host, port: port)
    }
  }

  private func isOwn(_ server: QuorumVoter, _ listeners: Listeners, hostName: () -> String) -> Bool {
    let own = [listeners.forControllers] + [listeners.advertisedForControllers].compactMap { $0 }
    guard own.contains(where: { $0.port == server.port }) else { return false }
    let address = Endpoint(name: "", host: server.host.lowercased(), port: server.port)
    return address.isLoopback || address.isWildcard
      || (own + listeners.advertised).contains { $0.host.lowercased() == address.host }
      || hostName().lowercased().split(separator: ".").starts(with: address.host.split(separator: "."))
  }

  /// Most files say nothing of share groups. Whatever suits their other internal topics suits this one, too.
  mutating func shapeShareStateLikeOtherInternalTopics() {
    let models: [(Setting, Setting)] = [
      (.shareStateTopicNumPartitions, .offsetsTopicNumPartitions),
      (.shareStateTopicReplicationFactor, .offsetsTopicReplicationFactor),
      (.shareStateTopicMinISR, .transactionStateLogMinISR),
    ]
    for (setting, model) in models where values[setting.name] == nil && integer(model) != integer(setting) {
      values[setting.name] = "\(integer(model))"
    }
  }

  /// A cluster that is founded with fewer than three voters may have no more brokers than that.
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
        guard roles.isBroker, roles.isController else { continue }
        warn(
          setting,
          "\(setting)=\(integer(setting)) is more than the number of nodes, so \(effect); set it to \(count), or let "
            + "more brokers join")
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
