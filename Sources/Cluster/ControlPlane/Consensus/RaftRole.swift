import Primitives

/// A node's current role in the quorum, with Kafka's names. An observer is always unattached or a follower.
public enum RaftRole: String, Hashable, Sendable {
  case unattached = "Unattached"
  case prospective = "Prospective"
  case candidate = "Candidate"
  case leader = "Leader"
  case follower = "Follower"
  case resigned = "Resigned"
}

/// What the leader knows about one replica: the `ReplicaState` of DescribeQuorum.
public struct ReplicaProgress: Hashable, Sendable {
  public var replica: ReplicaKey
  /// The end of the replica's log on disk, from its last Fetch. `Offset.none` before its first Fetch in this epoch.
  public var endOffset: Offset = .none
  public var lastFetch: Instant?
  /// When the replica last had everything that the leader had.
  public var lastCaughtUp: Instant?
  var leaderEndAtLastFetch: Offset = .none

  init(replica: ReplicaKey) { self.replica = replica }
}

/// A role with its own state.
enum RoleState: Sendable {
  case unattached(Unattached)
  case prospective(Ballot)
  case candidate(Ballot)
  case leader(Leadership)
  case follower(Following)
  case resigned(deadline: Instant)
}

/// No leader is known. The node searches for one, and starts an election after a timeout.
struct Unattached: Sendable {
  var electionDeadline: Instant
  var search: FetchSchedule
}

/// An election or a pre-vote in progress.
struct Ballot: Sendable {
  var deadline: Instant
  /// Voters that have not answered yet.
  var undecided: [BrokerID]
  var granted: [ReplicaKey]
}

/// When the next Fetch is due. `due` is nil while a Fetch is in flight.
struct FetchSchedule: Sendable {
  var due: Instant?
  var inFlight: RequestID?
}

struct Following: Sendable {
  var leaderID: BrokerID
  /// A voter without a successful fetch until then starts an election.
  var fetchDeadline: Instant
  var fetch: FetchSchedule
  /// Whether a fetch from this leader has succeeded. If so, this node rejects other voters' pre-votes.
  var hasFetched = false
  /// The leader resigned or its process is gone. This node grants pre-votes again.
  var leaderIsGone = false
  /// How long this voter waits before it starts an election, according to the list that the leader sent when it stepped
  /// down.
  var succession: TimeSpan?
  /// For an incomplete voter: the end of the leader's log when this node first had all of it.
  var caughtUpAt: Offset?
  var download: SnapshotDownload?
}

struct SnapshotDownload: Sendable {
  var id: SnapshotID
  var position: Int64
}

struct Leadership: Sendable {
  var epochStartOffset: Offset
  var electedAt: Instant
  /// The other voters, sorted by id.
  var voters: [ReplicaProgress]
  var observers: [ReplicaProgress] = []
  var parked: [ParkedFetch] = []
  var announceAt: Instant
  /// The leader does not resign before this time, because it stood still itself.
  var excusedUntil = Instant.zero
}

/// A Fetch whose response is delayed until there is news.
struct ParkedFetch: Sendable {
  var token: RequestToken
  var request: FetchRequest
  var deadline: Instant
}

/// A sent request without a response yet.
struct InFlight: Sendable {
  var id: RequestID
  var to: BrokerID
  var deadline: Instant
}
