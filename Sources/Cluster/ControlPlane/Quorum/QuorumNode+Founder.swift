import Consensus
import Peers
import Primitives
import Wire

/// Keeps a single initial voter that has lost its disk from leading a second cluster. `RaftNode+Founding` has the
/// rules.
///
/// The initial voter's settings name no other node. So the controllers introduce the voters to it: they send an inquiry
/// with the voters' addresses in a tagged field. If they cannot reach it, it still has its `FounderNote`.
extension QuorumNode {
  /// Whether the voters are in the log, and may therefore differ from those in a node's settings.
  package var hasStoredVoters: Bool { metadataLog.voters != nil }

  func introduceVoters(on channel: PeerChannel) {
    guard knowsVoters else { return }
    let request = namingVoters(inquiry(at: metadataLog.endOffset, metadataLog.lastEpoch))
    channel.send(request, version: QuorumWire.fetchVersion, timeout: raft.configuration.requestTimeout) { _ in }
  }

  /// Each Fetch names them, too, because it may be the first request that a second cluster's leader gets.
  func namingVoters(_ fetch: Wire.FetchRequest) -> Wire.FetchRequest {
    var request = fetch
    if knowsVoters { request.unknownTags[IntroducedVoter.tag] = raft.voterAddresses.map { IntroducedVoter($0) } }
    return request
  }

  private var knowsVoters: Bool { members.isController && hasStoredVoters && !raft.isIncomplete }

  private func inquiry(at end: Offset, _ lastEpoch: LeaderEpoch) -> Wire.FetchRequest {
    QuorumWire.wire(
      Consensus.FetchRequest(
        clusterID: members.clusterID, replica: ReplicaKey(id: .none), currentLeaderEpoch: raft.epoch, fetchOffset: end,
        lastFetchedEpoch: lastEpoch, maxWait: .zero, maxBytes: 0))
  }

  /// Call it whenever `image` has changed.
  func noteGrowth() {
    guard let founderNote, image.brokers.count > 1 || image.controllers.count > 1 else { return }
    founderNote.store(FounderNote(clusterID: members.clusterID, voters: otherVoters(among: raft.voterAddresses)), log)
  }

  /// Call it at the start.
  func recallCluster() {
    guard let file = founderNote, let note = file.note, note.clusterID == members.clusterID, raft.isAboutToFound,
      metadataLog.endOffset == .zero
    else { return }
    log.warn(
      "founds no cluster, because its cluster has grown",
      "next=\"it fetches metadata from other voters. If there are none, see guides/repair.md. To begin a new cluster "
        + "instead, stop it, empty log.dirs, and delete \(file.path)\"")
    raft.meetCluster(voters: otherVoters(among: note.voters), log: metadataLog)
  }

  private func otherVoters(among voters: [QuorumVoter]) -> [QuorumVoter] {
    voters.filter { $0.id.rawValue >= 0 && $0.id != members.nodeID && !$0.host.isEmpty && $0.port > 0 }
  }

  /// Call it with each Fetch on the controllers' listener, before it is answered.
  ///
  /// - Returns: false if its connection must be closed. The caller may be a voter of another cluster with this id, and
  ///   would give up its own metadata for this node's.
  package func admitsCall(_ request: Wire.FetchRequest) -> Bool {
    guard raft.isOnlyVoter, let clusterID = request.clusterId, let fetch = QuorumWire.core(request) else { return true }
    let named: [IntroducedVoter] = request.unknownTags[IntroducedVoter.tag]
    let others = otherVoters(
      among: named.prefix(IntroducedVoter.most).map {
        QuorumVoter(id: BrokerID($0.id), host: $0.host, port: $0.port, listener: members.listener)
      })
    let hasLostAll = metadataLog.endOffset == .zero && fetch.fetchOffset > .zero
    if clusterID != members.clusterID {
      // Without cluster.id in its settings, an initial voter has made up a new one.
      guard hasLostAll, !members.statesClusterID else { return true }
      waitForCluster([], next: "mount its disk; or stop it, empty log.dirs, and set cluster.id=\(clusterID.prefix(64))")
    } else if raft.isAboutToFound {
      guard hasLostAll || !others.isEmpty else { return true }
      waitForCluster(others, next: "it fetches metadata from other voters. If there are none, see guides/repair.md")
    } else if !others.isEmpty, !hasStoredVoters {
      endIfConfirmed(by: others)
      return false
    }
    return true
  }

  /// A call alone proves nothing. One of the named nodes must answer that it is a voter of a cluster with this id.
  private func endIfConfirmed(by others: [QuorumVoter]) {
    inquirers.close(except: others.map(\.id))
    let request = inquiry(at: .zero, .zero)
    let timeout = raft.configuration.requestTimeout
    for voter in others {
      inquirers.channel(to: voter)?.send(request, version: QuorumWire.fetchVersion, timeout: timeout) { [weak self] in
        guard let self, case .success(let wire) = $0, self.raft.isOnlyVoter, !self.hasStoredVoters else { return }
        let response: Consensus.FetchResponse = QuorumWire.core(wire)
        guard response.error != .inconsistentClusterId, response.voters.contains(where: { $0.id == voter.id }) else {
          return
        }
        self.fail(
          "this node has founded a second cluster with the id of an existing one, whose voters include node "
            + "\(voter.id). Move its log.dirs aside, and start it with its old disk or an empty one")
      }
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
