import Primitives

/// Identifies a received request, so that its response can be sent. Chosen by the shell.
public struct RequestToken: TypedNumber {
  public var rawValue: UInt64
  public init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// Identifies a sent request. Chosen by the core; unique during the life of one `RaftNode`.
public struct RequestID: TypedNumber {
  public var rawValue: UInt64
  public init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// Everything that can happen to a `RaftNode`.
public enum RaftEvent: Sendable {
  /// `nextDeadline` has been reached. Has no effect at any other time.
  case timer
  case request(RequestToken, RaftRequest)
  case response(from: BrokerID, RequestID, RaftResponse)
  /// The request will get no response: its connection broke or could not be opened.
  case requestFailed(to: BrokerID, RequestID)
  /// The peer's process is gone: the connection broke and a new one was refused. Only makes elections faster.
  case peerUnreachable(BrokerID)
  /// This node did not run for so long. That time does not count as the silence of others.
  case stalled(TimeSpan)
  /// Append these batches, if this node is the leader of `epoch`. Nil means of any epoch.
  case propose(RequestToken, epoch: LeaderEpoch?, batches: [[UInt8]])
  /// Append a new set of voters, if this node is the leader. It ends like a proposal.
  case changeVoters(RequestToken, VoterChange)
  /// The shell has written and synced a snapshot of committed state. The log below `deleteLogBefore` may be deleted.
  case snapshotCreated(SnapshotID, deleteLogBefore: Offset)
  /// Step down before a shutdown: stop leading and name successors.
  case resign
}

/// What the shell has to do, strictly in this order. Each effect may rely on all earlier ones being complete and
/// durable.
public enum RaftEffect: Hashable, Sendable {
  /// Write and sync `quorum-state` before the next effect.
  case persist(QuorumState)
  case send(to: BrokerID, RequestID, RaftRequest)
  case reply(RequestToken, RaftResponse)
  /// This node leads `epoch`. The LeaderChange record is at `epochStartOffset`, and the controller's first records
  /// follow it. The controller may act once it has applied everything below this offset.
  case becameLeader(epoch: LeaderEpoch, epochStartOffset: Offset)
  /// This node no longer leads `epoch`. Whether its uncommitted proposals will be committed is unknown.
  case lostLeadership(epoch: LeaderEpoch)
  /// Nil if the leader of `epoch` is not known.
  case leaderChanged(BrokerID?, epoch: LeaderEpoch)
  /// Everything below this offset is committed, and is in the log or a snapshot. Never decreases while the node runs.
  case committed(upTo: Offset)
  /// This snapshot replaced the log. Load the state from it.
  case snapshotInstalled(SnapshotID)
  /// Uncommitted records from this offset on were removed.
  case truncated(to: Offset)
  /// The batches are in the log and on this node's disk. They are committed once `committed` reaches `end`.
  case proposed(RequestToken, end: OffsetAndEpoch)
  /// Nothing was appended.
  case proposalRefused(RequestToken, ProposalRefusal)
  /// `voters` or their addresses have changed. The record that says so may not be committed yet.
  case votersChanged
  /// The node cannot continue safely and ignores all further events. The process should end.
  case failed(RaftFailure)
}

/// Why a proposal was not appended.
public enum ProposalRefusal: Error, Hashable, Sendable {
  /// Another node is the leader, or none is. Kafka's NOT_CONTROLLER.
  case notLeader(leaderID: BrokerID?, epoch: LeaderEpoch)
  /// The log rejected the batch.
  case invalid(String)
  case voters(VoterRefusal)
}

/// Why a node stopped taking part in the quorum.
public enum RaftFailure: Error, Hashable, Sendable {
  case storage(String)
  /// The leader's log contradicts records that this node knows to be committed, so data was lost somewhere.
  case truncationBelowHighWatermark(to: Offset, highWatermark: Offset)
}
