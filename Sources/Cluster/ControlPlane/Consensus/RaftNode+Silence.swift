import Primitives

/// A leader that stopped answering, although its connections did not break: it is frozen, cut off or without power.
public struct SilentLeader: Hashable, Sendable {
  public var id: BrokerID
  /// When it last answered.
  public var since: Instant
}

/// How a voter judges silence. None of this concerns safety; it only decides when elections happen.
extension RaftNode {
  /// The fetch timeout has passed.
  mutating func noteSilence(of following: Following) {
    guard !following.leaderIsGone, silentLeader?.id != following.leaderID else { return }
    silentLeader = SilentLeader(id: following.leaderID, since: following.fetchDeadline - configuration.fetchTimeout)
  }

  /// After a split vote, only the silent leader could still decide the election. It gets little time for that.
  func stopWaitingForSilentLeader(_ ballot: inout Ballot) {
    guard let silentLeader, ballot.undecided == [silentLeader.id] else { return }
    ballot.deadline = min(ballot.deadline, now + configuration.electionTimeout / 10)
  }

  /// While this node stood still, it could hear nobody. Often the others stood still, too, on the same busy machine.
  mutating func excuseSilence(for span: TimeSpan) {
    switch state {
    case .follower(var following) where !following.leaderIsGone:
      let latest = max(following.fetchDeadline, now + configuration.fetchTimeout)
      following.fetchDeadline = min(following.fetchDeadline + span, latest)
      state = .follower(following)
    case .leader(var leadership):
      leadership.excusedUntil = min(checkQuorumDeadline(leadership) + span, now + configuration.fetchTimeout * 3 / 2)
      state = .leader(leadership)
    default: break
    }
  }
}
