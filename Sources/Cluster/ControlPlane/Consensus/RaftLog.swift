import Primitives

/// An error of the log.
public enum RaftLogError: Error, Hashable, Sendable {
  /// The disk failed. The node stops taking part in the quorum, because it cannot guarantee anything.
  case storage(String)
  /// The fetched bytes are not whole, valid batches that continue the log. They are discarded and fetched again.
  case corrupt(String)
}

/// The replicated log, as `RaftNode` needs it. All calls are synchronous. One implementation uses a partition's log on
/// disk, another, for the simulator, is in memory. For Raft, record batches are opaque bytes; only the log reads them.
///
/// End offsets are exclusive. Everything that `flush()` covered must survive a power failure, and so must a `truncate`
/// that a `flush` followed. After a restart, nothing counts as flushed until `flush()` returns.
public protocol RaftLog {
  /// The first offset that can be read.
  var startOffset: Offset { get }
  /// The epoch of the record before `startOffset`: the last epoch of the snapshot that ends there. Zero at offset zero.
  var startEpoch: LeaderEpoch { get }
  /// The offset after the last record.
  var endOffset: Offset { get }
  /// Everything below this offset is on stable storage.
  var flushedOffset: Offset { get }
  /// The epoch of the last record. `startEpoch` if there are no records.
  var lastEpoch: LeaderEpoch { get }
  /// The largest epoch in the log that is not above `epoch`, and its end offset (KIP-279). `startEpoch` and
  /// `startOffset` if there is none.
  func endOffset(for epoch: LeaderEpoch) -> OffsetAndEpoch

  /// Appends one batch as the leader, after setting its base offset and epoch. Returns the new end offset.
  mutating func append(_ batch: ArraySlice<UInt8>, epoch: LeaderEpoch) throws(RaftLogError) -> Offset
  /// Appends the LeaderChange control batch that starts `epoch`. Returns the new end offset.
  mutating func appendLeaderChange(_ change: LeaderChange, epoch: LeaderEpoch) throws(RaftLogError) -> Offset
  /// The last set of voters in the log or its snapshot. Nil while the voters are those of the settings.
  var voters: VoterSet? { get }

  /// Appends a control batch with a new set of voters. Returns the new end offset.
  mutating func appendVoters(_ voters: [QuorumVoter], epoch: LeaderEpoch) throws(RaftLogError) -> Offset

  /// Appends whole batches as they were fetched. Throws `corrupt` if one does not continue the log at `endOffset`, or
  /// if its epoch is below `lastEpoch` or above `leaderEpoch`. That batch and all later ones are not appended.
  mutating func appendFetched(_ records: ArraySlice<UInt8>, leaderEpoch: LeaderEpoch) throws(RaftLogError)
  /// Removes everything from `offset` on, also from the epoch index.
  mutating func truncate(to offset: Offset) throws(RaftLogError)
  /// Returns once everything below `endOffset` is on stable storage.
  mutating func flush() throws(RaftLogError)
  /// Reads whole batches below `end`, beginning with the one that contains `offset`: at least one if there is any, then as many as
  /// fit into `maxBytes`.
  func read(from offset: Offset, upTo end: Offset, maxBytes: Int) throws(RaftLogError) -> [UInt8]

  /// The newest complete snapshot.
  var latestSnapshot: SnapshotID? { get }
  /// The size of a complete snapshot in bytes. Nil if there is none with this id.
  func snapshotSize(_ id: SnapshotID) -> Int64?
  /// Reads up to `maxBytes` of a snapshot, from byte `position` on.
  func readSnapshot(_ id: SnapshotID, position: Int64, maxBytes: Int) throws(RaftLogError) -> [UInt8]
  /// Writes a part of a snapshot that is being fetched. Position zero starts again.
  mutating func writeSnapshot(_ id: SnapshotID, position: Int64, bytes: ArraySlice<UInt8>) throws(RaftLogError)
  /// Syncs the fetched snapshot, marks it as complete and removes the whole log, which then starts at the snapshot's
  /// end. Throws `corrupt` if the snapshot is incomplete, and changes nothing then.
  mutating func installSnapshot(_ id: SnapshotID) throws(RaftLogError)
  /// May delete records below `offset`, which a complete snapshot contains.
  mutating func deletePrefix(before offset: Offset) throws(RaftLogError)
}

extension RaftLog {
  /// The end of the log, as votes compare it.
  public var end: OffsetAndEpoch { OffsetAndEpoch(offset: endOffset, epoch: lastEpoch) }

  public func read(from offset: Offset, maxBytes: Int) throws(RaftLogError) -> [UInt8] {
    try read(from: offset, upTo: endOffset, maxBytes: maxBytes)
  }
}

/// The content of the control record that starts an epoch (Kafka's `LeaderChangeMessage`).
public struct LeaderChange: Hashable, Sendable {
  public var leader: ReplicaKey
  public var voters: [Voter]
  public var grantingVoters: [ReplicaKey]

  public init(leader: ReplicaKey, voters: [Voter], grantingVoters: [ReplicaKey]) {
    self.leader = leader
    self.voters = voters
    self.grantingVoters = grantingVoters
  }
}
