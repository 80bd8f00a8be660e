import Primitives
import Security
import Wire

/// An administrator who grants and revokes ACLs, and a client that keeps trying what it may not do.
///
/// - A1: no broker takes a forbidden write, not even just after its start with an empty disk.
/// - A2: in the end, every node has each acknowledged grant, and none whose revocation was acknowledged.
final class RightsWorkload: Workload {
  private enum State { case inDoubt, granted, revoked }

  static let settings = [
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
  ]
  private static let vault = TopicPartition("vault", PartitionID(0))

  private unowned let storm: NodeStorm
  private let channels: ClientChannels
  private var random: RandomSource
  private var counters = RightsCounters()
  private var rights: [(entry: AccessControlEntry, state: State)] = []

  init(_ storm: NodeStorm) {
    self.storm = storm
    channels = ClientChannels(storm.cluster, clientID: "unlimited")
    random = RandomSource(seed: storm.seed).stream("rights")
  }

  func begin() {
    let region = Region(storm, client: "guard")
    let vault = ResourcePattern(.topic, Self.vault.topic)
    let ban = AccessControlEntry(vault, principal: "User:*", operation: .write, permission: .deny)
    region.create(topic: Self.vault.topic)
    region.grant(AccessControlEntry(vault, principal: "User:*", operation: .all, permission: .allow))
    region.grant(ban)
    storm.run(for: .seconds(10)) { rightsOfNodes.allSatisfy { $0.contains(ban) } }
    actLater()
  }

  private var rightsOfNodes: [Set<AccessControlEntry>] {
    storm.present.compactMap { storm.cluster.nodes[$0] }.map { Set($0.metadata.image.security.acls.entries.values) }
  }

  private func actLater() {
    storm.clients.after(.milliseconds(40 * storm.clients.slowness)) { [weak self] in
      guard let self, !storm.isCalm else { return }
      trespass(at: storm.clients.anyNode)
      if random.chance(0.1) { grant() }
      if random.chance(0.07) { revoke() }
      actLater()
    }
  }

  private func trespass(at node: Int) {
    let request = RegionWriter.request("loot", to: Self.vault, by: ProducerIdentity(.none, epoch: -1), sequence: -1)
    channels[node].send(request, version: 11, timeout: .seconds(1)) { [weak self] result in
      guard let self, let row = (try? result.get())?.responses.first?.partitionResponses.first else { return }
      if row.errorCode == ErrorCode.topicAuthorizationFailed.rawValue { counters.refusedWrites += 1 }
      storm.invariants.require(row.errorCode != 0, "A1: node \(node + 1) has taken a forbidden write")
    }
  }

  private func grant() {
    let number = rights.count
    rights.append((RegionPair.right(on: ResourcePattern(.group, "crew-\(number)")), .inDoubt))
    var request = CreateAclsRequest()
    request.creations = [CreateAclsRequest.AclCreation(rights[number].entry)]
    channels[storm.clients.anyNode].send(request, version: 3, timeout: .seconds(1)) { [weak self] result in
      guard let self, (try? result.get())?.results.first?.errorCode == 0 else { return }
      rights[number].state = .granted
      counters.grants += 1
    }
  }

  private func revoke() {
    guard let number = rights.firstIndex(where: { $0.state == .granted }) else { return }
    rights[number].state = .inDoubt
    var request = DeleteAclsRequest()
    request.filters = [DeleteAclsRequest.DeleteAclsFilter(AccessControlFilter(rights[number].entry))]
    channels[storm.clients.anyNode].send(request, version: 3, timeout: .seconds(1)) { [weak self] result in
      guard let self, (try? result.get())?.filterResults.first?.errorCode == 0 else { return }
      rights[number].state = .revoked
      counters.revocations += 1
    }
  }

  func conclude() {
    for held in rightsOfNodes {
      for (entry, state) in rights where state != .inDoubt {
        storm.invariants.require(
          held.contains(entry) == (state == .granted), "A2: a node does not know that “\(entry.summary)” is \(state)")
      }
    }
  }

  func count(into counters: inout WorldCounters) { counters.rights = self.counters }
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct RightsCounters: SimulationCounters {
  package var grants = 0
  package var revocations = 0
  package var refusedWrites = 0

  package init() {}
}
