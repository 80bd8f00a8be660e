import Primitives
import Settings

/// Nodes that join, restart and leave. `NodeSettings` has the settings behind this.
extension MetadataImage {
  /// Whether the node hands over its replicas, or has done so.
  package func isRetiring(_ id: BrokerID) -> Bool { standings[id] == .draining || standings[id] == .removed }

  /// Whether the broker may get new replicas: it stays, and is not cordoned (KIP-1066).
  package func takesReplicas(_ id: BrokerID) -> Bool {
    !isRetiring(id) && configs[.broker(id)]?[Setting.cordonedLogDirs.name]?.trimmedAsInJava.isEmpty != false
  }

  /// Whether the node is draining and has no replica left.
  package func isDrained(_ id: BrokerID) -> Bool { standings[id] == .draining && partitionsByBroker[id] == nil }

  /// The broker's replicas that are missing in an ISR. Writes do not depend on a replica that a move is still adding,
  /// and a partition without a leader takes none.
  package func countReplicasBehind(on id: BrokerID) -> Int {
    partitionsByBroker[id]?.count { place in
      guard let partition = partition(place) else { return false }
      return partition.hasLeader && !partition.isr.contains(id) && !partition.addingReplicas.contains(id)
    } ?? 0
  }

  /// Identifies the node's last start. Nil if it has never registered.
  package func incarnation(of id: BrokerID) -> UUID128? {
    guard let broker = brokers[id], !broker.fenced else {
      return controllers[id]?.incarnation ?? brokers[id]?.incarnation
    }
    return broker.incarnation
  }

  /// The deleted topics whose objects must go. A list without its record of deletion does not count.
  package var topicsDeletedInBucket: [TopicID] {
    SettingValue.items(configs[.clusterDefault]?[Setting.streamsocialRemoteDeleted.name] ?? "")
      .compactMap { TopicID($0) }.filter { topics[$0] == nil }
  }

  /// The incarnation that was told to restart.
  package var restarting: UUID128? {
    configs[.clusterDefault]?[NodeSettings.restart.name].flatMap { UUID128(String($0.prefix { $0 != "," })) }
  }

  package var isRestartExternal: Bool {
    configs[.clusterDefault]?[NodeSettings.restart.name]?.firstRange(of: NodeSettings.isExternal) != nil
  }

  /// Whether the node is a controller now. The registration of a former one stays in the metadata.
  package func isController(_ id: BrokerID) -> Bool {
    guard let controller = controllers[id] else { return false }
    return brokers[id].map { $0.fenced || $0.incarnation == controller.incarnation } ?? true
  }
}
