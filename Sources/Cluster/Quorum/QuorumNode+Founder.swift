import Consensus
import Peers
import Primitives
import Wire

/// Keeps a single founder that has lost its disk from leading a second cluster. `RaftNode+Founding` has the rules.
///
/// The founder's settings name no other node. So the controllers introduce the voters to it: they send an inquiry with
/// the voters' addresses in a tagged field.
extension QuorumNode {
  /// Whether the voters are in the log, and may therefore differ from those in a node's settings.
  package var hasStoredVoters: Bool { metadataLog.voters != nil }

  func introduceVoters(on channel: PeerChannel) {
    guard members.isController, hasStoredVoters, !raft.isIncomplete else { return }
    let inquiry = Consensus.FetchRequest(
      clusterID: members.clusterID, replica: ReplicaKey(id: .none), currentLeaderEpoch: raft.epoch,
      fetchOffset: metadataLog.endOffset, lastFetchedEpoch: metadataLog.lastEpoch, maxWait: .zero, maxBytes: 0)
    var request = QuorumWire.wire(inquiry)
    request.unknownTags[IntroducedVoter.tag] = raft.voterAddresses.map { IntroducedVoter($0) }
    channel.send(request, version: QuorumWire.fetchVersion, timeout: raft.configuration.requestTimeout) { _ in }
  }

  /// Call it with each Fetch on the controllers' listener, before it is answered.
  package func noteCall(_ request: Wire.FetchRequest) {
    guard raft.isOnlyVoter, let clusterID = request.clusterId, let fetch = QuorumWire.core(request) else { return }
    let named: [IntroducedVoter] = request.unknownTags[IntroducedVoter.tag]
    let others = named.prefix(IntroducedVoter.most).filter { $0.id >= 0 && $0.id != members.nodeID.rawValue }
      .map { QuorumVoter(id: BrokerID($0.id), host: $0.host, port: $0.port, listener: members.listener) }
    let hasLostAll = metadataLog.endOffset == .zero && fetch.fetchOffset > .zero
    if clusterID != members.clusterID {
      // Without cluster.id in its settings, a founder has made up a new one.
      guard hasLostAll, !members.statesClusterID else { return }
      waitForCluster([], next: "mount its disk; or stop it, empty log.dirs, and set cluster.id=\(clusterID.prefix(64))")
    } else if raft.isAboutToFound {
      guard hasLostAll || !others.isEmpty else { return }
      waitForCluster(others, next: "it copies the metadata from other voters. If there are none, see guides/repair.md")
    } else if !others.isEmpty, !hasStoredVoters {
      fail(
        "this node has founded a second cluster with the id of an existing one, whose voters include "
          + "\(others.map(\.id)). Move its log.dirs aside, and start it with its old disk or an empty one")
    }
  }

  private func waitForCluster(_ voters: [QuorumVoter], next: String) {
    if !raft.hasCompany {
      log.warn("founds no cluster, because nodes of an existing one call it", "next=\"\(next)\"")
    }
    raft.meetCluster(voters: voters, log: metadataLog)
    step(.timer)
  }
}

private struct IntroducedVoter: WireStruct {
  static let tag: UInt32 = 10_000
  static let most = 32

  var id: Int32 = 0
  var host = ""
  var port: UInt16 = 0
  private var laterFields = UnknownTags()

  init() {}

  init(_ voter: QuorumVoter) { (id, host, port) = (voter.id.rawValue, voter.host, voter.port) }

  mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&id)
    try c.string(&host)
    try c.uint16(&port)
    try c.tags(&laterFields)
  }
}
