import Primitives

/// A voter and the address of its listener for controllers. A negative id stands for a bootstrap server, whose id is
/// not known.
public struct QuorumVoter: Hashable, Sendable {
  public var id: BrokerID
  public var host: String
  public var port: UInt16
  public var listener: String

  public init(id: BrokerID, host: String, port: UInt16, listener: String = "CONTROLLER") {
    (self.id, self.host, self.port, self.listener) = (id, host, port, listener)
  }
}

/// The voters according to a record of the log (KIP-853).
public struct VoterSet: Hashable, Sendable {
  /// Sorted by id.
  public var voters: [QuorumVoter]
  /// The offset of the record, or the last offset of the snapshot that contains it.
  public var offset: Offset

  public init(_ voters: [QuorumVoter], at offset: Offset) {
    self.voters = voters.sorted { $0.id < $1.id }
    self.offset = offset
  }
}

/// The sets of voters in a log and its snapshot, the oldest first.
public struct VoterHistory: Sendable {
  private var sets: [VoterSet]

  /// `first` comes from the snapshot at the log's start.
  public init(_ first: VoterSet? = nil) { sets = first.map { [$0] } ?? [] }

  public var latest: VoterSet? { sets.last }

  /// The set for a snapshot that ends at `end`.
  public func latest(below end: Offset) -> VoterSet? { sets.last { $0.offset < end } }

  public mutating func append(_ set: VoterSet) { sets.append(set) }

  public mutating func truncate(to end: Offset) {
    if flaw("truncated voters stay") { return }
    sets.removeAll { $0.offset >= end }
  }
}

/// A change of the voters. Only one voter joins or leaves, so every majority of the old set shares a voter with every
/// majority of the new one.
public enum VoterChange: Hashable, Sendable {
  /// Writes the configured voters to the log. From then on the setting does not count.
  case store
  case add(QuorumVoter)
  case remove(BrokerID)
  /// A voter has a new address.
  case move(QuorumVoter)
}

/// Why the voters cannot change.
public enum VoterRefusal: Hashable, Sendable {
  /// The last change, or the first record of the leader's epoch, is not committed yet.
  case changeUnderWay
  case alreadyVoter
  case notVoter
  case lastVoter
  /// The new voter does not follow the leader, or lacks records.
  case notInSync
  /// Too few of the resulting voters follow the leader, so nothing could be committed any more.
  case noMajority
}
