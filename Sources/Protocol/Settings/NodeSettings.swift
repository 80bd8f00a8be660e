/// The place of a node in its cluster. A node without one is active once it has registered.
package enum NodeStanding: String, Sendable, CaseIterable {
  /// Its id is reserved. It stays so until the node has got its share of the replicas.
  case joining
  case active
  /// It hands over its replicas and its vote, and then stops.
  case draining
  /// No node may register with this id, until an operator readmits it.
  case removed
}

/// Orders for nodes. They are settings for all brokers, because Apache Kafka keeps such settings without
/// knowing them.
package enum NodeSettings {
  private static let prefix = "streamsocial.node."

  /// The node with this incarnation restarts. The controller accepts a value only if the cluster can spare the node.
  package static let restart = Setting("streamsocial.restart", .string, nil, .anyTime)
  /// After the incarnation: somebody else restarts the node. The order only keeps other nodes from restarting meanwhile.
  package static let isExternal = ",external"
  /// At the end: partitions and a quorum that can never spare the node do not count.
  package static let allowsOutage = ",outage"

  /// New topics, also internal ones, get at least so many replicas by default. A cluster that has grown needs this,
  /// because Kafka's settings for it can be changed only in every node's file.
  package static let replicationFactor = Setting(
    "streamsocial.replication.factor", .int(1...Int64(Int16.max)), nil, .anyTime)

  /// The name of the setting with a node's `NodeStanding`.
  package static func standing(of node: Int32) -> String { "\(prefix)\(node)" }

  /// An order in the place of a standing: the id of a removed node is reserved again. It is stored as `joining`. With a
  /// word of its own, a late `joining` cannot undo a removal.
  package static let readmitted = "readmitted"

  /// The node whose standing has this name.
  package static func node(named name: String) -> Int32? {
    guard name.hasPrefix(prefix), let id = Int32(name.dropFirst(prefix.count)), id >= 0 else { return nil }
    return standing(of: id) == name ? id : nil
  }

  package static func setting(_ name: String) -> Setting? {
    if name == restart.name { return restart }
    if name == replicationFactor.name { return replicationFactor }
    let orders = NodeStanding.allCases.map(\.rawValue) + [readmitted]
    return node(named: name).map { _ in Setting(name, .oneOf(orders), nil, .anyTime) }
  }
}
