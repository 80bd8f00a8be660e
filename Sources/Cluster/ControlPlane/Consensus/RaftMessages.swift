import Primitives

/// A request between quorum members. The shell sends it as Kafka's message of the same name.
public enum RaftRequest: Hashable, Sendable {
  case vote(VoteRequest)
  case beginQuorumEpoch(BeginQuorumEpochRequest)
  case endQuorumEpoch(EndQuorumEpochRequest)
  case fetch(FetchRequest)
  case fetchSnapshot(FetchSnapshotRequest)
}

/// The response to the `RaftRequest` of the same case.
public enum RaftResponse: Hashable, Sendable {
  case vote(VoteResponse)
  case beginQuorumEpoch(QuorumEpochResponse)
  case endQuorumEpoch(QuorumEpochResponse)
  case fetch(FetchResponse)
  case fetchSnapshot(FetchSnapshotResponse)

  var error: ErrorCode {
    switch self {
    case .vote(let response): response.error
    case .beginQuorumEpoch(let response), .endQuorumEpoch(let response): response.error
    case .fetch(let response): response.error
    case .fetchSnapshot(let response): response.error
    }
  }
}

/// Asks for a vote, or whether a vote would be granted (a pre-vote, KIP-996).
public struct VoteRequest: Hashable, Sendable {
  /// Nil if the sender does not name its cluster. Otherwise it must be the receiver's.
  public var clusterID: String?
  /// The intended receiver (`VoterId`, `VoterDirectoryId`).
  public var target: ReplicaKey
  public var candidate: ReplicaKey
  /// The epoch to vote in. For a pre-vote, the candidate's current epoch (`ReplicaEpoch`).
  public var epoch: LeaderEpoch
  /// The candidate's last epoch and end offset.
  public var logEnd: OffsetAndEpoch
  public var isPreVote: Bool

  public init(
    clusterID: String?, target: ReplicaKey, candidate: ReplicaKey, epoch: LeaderEpoch, logEnd: OffsetAndEpoch,
    isPreVote: Bool
  ) {
    self.clusterID = clusterID
    self.target = target
    self.candidate = candidate
    self.epoch = epoch
    self.logEnd = logEnd
    self.isPreVote = isPreVote
  }
}

/// The response to a vote request. `leaderID` and `epoch` are those that the responding node knows.
public struct VoteResponse: Hashable, Sendable {
  public var error: ErrorCode
  public var leaderID: BrokerID?
  public var epoch: LeaderEpoch
  public var isGranted: Bool

  public init(error: ErrorCode, leaderID: BrokerID?, epoch: LeaderEpoch, isGranted: Bool) {
    self.error = error
    self.leaderID = leaderID
    self.epoch = epoch
    self.isGranted = isGranted
  }
}

/// Announces a new leader.
public struct BeginQuorumEpochRequest: Hashable, Sendable {
  public var clusterID: String?
  /// The intended receiver (`VoterId`, `VoterDirectoryId`).
  public var target: ReplicaKey
  public var leaderID: BrokerID
  public var epoch: LeaderEpoch

  public init(clusterID: String?, target: ReplicaKey, leaderID: BrokerID, epoch: LeaderEpoch) {
    self.clusterID = clusterID
    self.target = target
    self.leaderID = leaderID
    self.epoch = epoch
  }
}

/// Announces that a leader steps down. `preferredCandidates` begins with the best successor.
public struct EndQuorumEpochRequest: Hashable, Sendable {
  public var clusterID: String?
  public var leaderID: BrokerID
  public var epoch: LeaderEpoch
  public var preferredCandidates: [ReplicaKey]

  public init(clusterID: String?, leaderID: BrokerID, epoch: LeaderEpoch, preferredCandidates: [ReplicaKey]) {
    self.clusterID = clusterID
    self.leaderID = leaderID
    self.epoch = epoch
    self.preferredCandidates = preferredCandidates
  }
}

/// The response to BeginQuorumEpoch and EndQuorumEpoch.
public struct QuorumEpochResponse: Hashable, Sendable {
  public var error: ErrorCode
  public var leaderID: BrokerID?
  public var epoch: LeaderEpoch

  public init(error: ErrorCode, leaderID: BrokerID?, epoch: LeaderEpoch) {
    self.error = error
    self.leaderID = leaderID
    self.epoch = epoch
  }
}
