import Primitives

/// Identifies a replica of the quorum's log: the node's id and the id of the directory with the log (KIP-853). A node
/// that lost its disk returns with another directory id, as a different replica.
///
/// `UUID128.zero` means that the directory is not named, as in Kafka's protocol and in a static
/// `controller.quorum.voters`.
public struct ReplicaKey: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var id: BrokerID
  public var directoryID: UUID128

  public init(id: BrokerID, directoryID: UUID128 = .zero) {
    self.id = id
    self.directoryID = directoryID
  }

  public static func < (a: ReplicaKey, b: ReplicaKey) -> Bool { (a.id, a.directoryID) < (b.id, b.directoryID) }

  /// Whether both can be the same replica: the node ids are equal, and so are the directory ids if both are named.
  public func matches(_ other: ReplicaKey) -> Bool {
    id == other.id && (directoryID.isZero || other.directoryID.isZero || directoryID == other.directoryID)
  }

  public var description: String { directoryID.isZero ? "\(id)" : "\(id)/\(directoryID)" }
}

/// A voter. Its directory id is zero if the static configuration does not name it.
public typealias Voter = ReplicaKey

/// An end offset (exclusive) and the epoch of the last record before it.
public struct OffsetAndEpoch: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var offset: Offset
  public var epoch: LeaderEpoch

  public init(offset: Offset, epoch: LeaderEpoch) {
    self.offset = offset
    self.epoch = epoch
  }

  public static let zero = OffsetAndEpoch(offset: .zero, epoch: .zero)

  /// Votes compare logs in this order: first the last epoch, then the length (Raft §5.4.1).
  public static func < (a: OffsetAndEpoch, b: OffsetAndEpoch) -> Bool { (a.epoch, a.offset) < (b.epoch, b.offset) }

  public var description: String { "\(offset)@\(epoch)" }
}

/// Identifies a snapshot by the offset and epoch where it ends (KIP-630).
public typealias SnapshotID = OffsetAndEpoch

/// The state that a node must never forget. It is written to `quorum-state` and synced before any message that depends
/// on it is sent.
public struct QuorumState: Hashable, Sendable {
  public var epoch: LeaderEpoch
  /// The leader of `epoch`, once known.
  public var leaderID: BrokerID?
  /// Whom this node voted for in `epoch`.
  public var votedFor: ReplicaKey?
  /// The node may have forgotten votes or acknowledged records, because its disk is new or was damaged. As a voter it
  /// does not count until it has copied the quorum's data again.
  public var isIncomplete: Bool

  public init(
    epoch: LeaderEpoch = .zero, leaderID: BrokerID? = nil, votedFor: ReplicaKey? = nil, isIncomplete: Bool = false
  ) {
    self.epoch = epoch
    self.leaderID = leaderID
    self.votedFor = votedFor
    self.isIncomplete = isIncomplete
  }
}
