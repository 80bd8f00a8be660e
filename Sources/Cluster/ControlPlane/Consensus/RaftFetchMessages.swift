import Primitives

/// Asks for records from `fetchOffset` on. If a voter sends it, everything below this offset is on the voter's disk.
public struct FetchRequest: Hashable, Sendable {
  public var clusterID: String?
  public var replica: ReplicaKey
  public var currentLeaderEpoch: LeaderEpoch
  public var fetchOffset: Offset
  /// The epoch of the record before `fetchOffset`. Zero for an empty log.
  public var lastFetchedEpoch: LeaderEpoch
  public var maxWait: TimeSpan
  public var maxBytes: Int
  /// The sender's high watermark (version 18, KIP-1166), or −1 if it has none. Older versions have no such field; the
  /// default, the largest number, means that a new high watermark alone needs no response.
  public var highWatermark: Offset

  /// Whether this request only asks for the receiver's epoch, leader and log end. It needs a connection of its own: the
  /// receiver may delay responses to other requests until this node has answered it.
  public var isInquiry: Bool { maxBytes == 0 }

  public init(
    clusterID: String?, replica: ReplicaKey, currentLeaderEpoch: LeaderEpoch, fetchOffset: Offset,
    lastFetchedEpoch: LeaderEpoch, maxWait: TimeSpan, maxBytes: Int, highWatermark: Offset = Offset(Int64.max)
  ) {
    self.clusterID = clusterID
    self.replica = replica
    self.currentLeaderEpoch = currentLeaderEpoch
    self.fetchOffset = fetchOffset
    self.lastFetchedEpoch = lastFetchedEpoch
    self.maxWait = maxWait
    self.maxBytes = maxBytes
    self.highWatermark = highWatermark
  }
}

/// The response to a Fetch: records, or the offset where the logs diverge, or the snapshot to fetch instead.
public struct FetchResponse: Hashable, Sendable {
  public var error: ErrorCode
  /// `CurrentLeader`: the leader that the responding node knows.
  public var leaderID: BrokerID?
  public var epoch: LeaderEpoch
  /// −1 if unknown.
  public var highWatermark: Offset
  public var logStartOffset: Offset
  /// Set if the logs diverge: the largest epoch that both may contain, and its end in the leader's log.
  public var divergingEpoch: OffsetAndEpoch?
  /// Set if the requested records are only in a snapshot.
  public var snapshotID: SnapshotID?
  /// Whole record batches.
  public var records: [UInt8]
  /// With an error: the end of the responding node's log on disk.
  public var logEnd: OffsetAndEpoch?
  /// With an error, and for an inquiry: the voters according to the responding node.
  public var voters: [QuorumVoter] = []

  public init(
    error: ErrorCode, leaderID: BrokerID?, epoch: LeaderEpoch, highWatermark: Offset = .none,
    logStartOffset: Offset = .none, divergingEpoch: OffsetAndEpoch? = nil, snapshotID: SnapshotID? = nil,
    records: [UInt8] = [], logEnd: OffsetAndEpoch? = nil
  ) {
    self.error = error
    self.leaderID = leaderID
    self.epoch = epoch
    self.highWatermark = highWatermark
    self.logStartOffset = logStartOffset
    self.divergingEpoch = divergingEpoch
    self.snapshotID = snapshotID
    self.records = records
    self.logEnd = logEnd
  }
}

/// Requests a part of a snapshot.
public struct FetchSnapshotRequest: Hashable, Sendable {
  public var clusterID: String?
  public var replica: ReplicaKey
  public var currentLeaderEpoch: LeaderEpoch
  public var snapshotID: SnapshotID
  /// The first requested byte of the snapshot.
  public var position: Int64
  public var maxBytes: Int

  public init(
    clusterID: String?, replica: ReplicaKey, currentLeaderEpoch: LeaderEpoch, snapshotID: SnapshotID, position: Int64,
    maxBytes: Int
  ) {
    self.clusterID = clusterID
    self.replica = replica
    self.currentLeaderEpoch = currentLeaderEpoch
    self.snapshotID = snapshotID
    self.position = position
    self.maxBytes = maxBytes
  }
}

/// A part of a snapshot. `size`: the size of the whole snapshot in bytes.
public struct FetchSnapshotResponse: Hashable, Sendable {
  public var error: ErrorCode
  public var leaderID: BrokerID?
  public var epoch: LeaderEpoch
  public var snapshotID: SnapshotID
  public var size: Int64
  public var position: Int64
  public var bytes: [UInt8]

  public init(
    error: ErrorCode, leaderID: BrokerID?, epoch: LeaderEpoch, snapshotID: SnapshotID, size: Int64 = 0,
    position: Int64 = 0, bytes: [UInt8] = []
  ) {
    self.error = error
    self.leaderID = leaderID
    self.epoch = epoch
    self.snapshotID = snapshotID
    self.size = size
    self.position = position
    self.bytes = bytes
  }
}
