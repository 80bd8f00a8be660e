import BackupRounds
import Consensus
import Metadata
import Primitives
import Settings

/// The brokers and voters of the restored cluster.
package struct NewNodes: Equatable, Sendable {
  package var brokers: [BrokerID] = []
  package var voters: [QuorumVoter] = []
  /// Whether the metadata must name the voters, because the nodes' files name only those that founded the old cluster.
  var storesVoters = false

  package var ids: [BrokerID] { Set(brokers + voters.map(\.id)).sorted() }
}

extension Restoration {
  /// The nodes whose files the command has; or else the old cluster's, if this node has its old file; or else the
  /// voters in its file.
  ///
  /// - Parameter isInPlace: false for a copy, which must never call the old controllers.
  func newNodes(for backup: StoredCatalog, files: [BrokerID: StoredSettings], isInPlace: Bool) throws -> NewNodes {
    var nodes = NewNodes(voters: configuration.voters)
    if !allNodes.isEmpty {
      nodes.brokers = allNodes.filter(\.roles.isBroker).map(\.nodeID)
      nodes.voters = allNodes.compactMap(\.asVoter)
    } else if isInPlace, let old = oldNodes(in: backup, files) {
      nodes = old
      if !brokers.isEmpty { nodes.voters.removeAll { old.brokers.contains($0.id) && isLeftOut($0.id) } }
    } else if configuration.roles.isBroker, configuration.roles.isController {
      nodes.brokers = nodes.voters.map(\.id)
    }
    nodes.brokers = Set(brokers.isEmpty ? nodes.brokers : brokers).sorted()
    nodes.voters.sort { $0.id < $1.id }
    nodes.storesVoters = nodes.voters.map(\.id) != configuration.voters.map(\.id).sorted()
    let votes = nodes.voters.contains { $0.id == configuration.nodeID }
    guard !nodes.voters.isEmpty, votes || !configuration.roles.isController else {
      throw RestoreRefusal.unknownVoters(configuration.nodeID)
    }
    guard !nodes.brokers.isEmpty else { throw RestoreRefusal.unknownBrokers }
    return nodes
  }

  private func isLeftOut(_ id: BrokerID) -> Bool {
    !brokers.contains(id) && !configuration.voters.contains { $0.id == id }
  }

  /// Nil unless this node has the place that it had in the old cluster.
  private func oldNodes(in backup: StoredCatalog, _ files: [BrokerID: StoredSettings]) -> NewNodes? {
    let old = backup.findings?.nodes ?? registeredNodes(in: backup.image, files)
    let named = configuration.asVoter.map { [$0] } ?? configuration.voters + configuration.bootstrapServers
    let hasOldAddress = named.contains { own in old.voters.contains { $0.host == own.host && $0.port == own.port } }
    guard hasOldAddress, old.ids.contains(configuration.nodeID) else { return nil }
    if configuration.voters.isEmpty || Set(configuration.voters) == Set(old.voters) { return old }
    guard configuration.voters.allSatisfy({ old.voters.contains($0) || backup.image.isRetiring($0.id) }) else {
      return nil
    }
    // The file names other voters. Either they have founded the old cluster, or the new one is to have another size.
    let founders = Setting.controllerQuorumVoters.name
    guard !files.isEmpty else {
      let hasGrown = old.storesVoters || !backup.image.standings.isEmpty
      return hasGrown ? old : nil
    }
    return files.values.contains { $0.values[founders] == configuration.values[founders] } ? old : nil
  }

  private func registeredNodes(in image: MetadataImage, _ files: [BrokerID: StoredSettings]) -> NewNodes {
    var nodes = NewNodes()
    nodes.brokers = image.brokers.keys.filter { !image.isRetiring($0) }
    for controller in image.sortedControllers where !image.isRetiring(controller.id) {
      let roles = files[controller.id]?.values[Setting.processRoles.name].map(SettingValue.items)
      guard roles != ["broker"], let listener = controller.listeners.first else { continue }
      nodes.voters.append(
        QuorumVoter(id: controller.id, host: listener.host, port: listener.port, listener: listener.name))
    }
    return nodes
  }
}
