import Primitives

/// Rules for a node that believes that it is the only voter, and has a new or restored disk.
///
/// It may be about to found a cluster. Or it founded one long ago, which has grown since, and its settings still name
/// nobody else. It would then lead a second cluster with the same id. So it first listens for `foundingWait`. The nodes
/// of an existing cluster call it several times a second.
extension RaftNode {
  public var isOnlyVoter: Bool { isVoter && voters.count == 1 }

  /// Whether this node would lead without having heard any other.
  public var isAboutToFound: Bool { isOnlyVoter && isIncomplete }

  var wouldFoundSecondCluster: Bool { isAboutToFound && hasCompany }

  /// A node of an existing cluster has called, and may have named its voters. They are asked at the next `.timer`.
  public mutating func meetCluster(voters named: [QuorumVoter], log: some RaftLog) {
    guard isAboutToFound, case .unattached(var unattached) = state else { return }
    hasCompany = true
    note(voters: named, from: .none, logEnd: nil, log)
    if unattached.search.inFlight == nil { unattached.search.due = unattached.search.due ?? now }
    state = .unattached(unattached)
  }
}
