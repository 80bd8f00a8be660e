import Primitives
import Wire

/// Identifies a waiting request. Chosen by the shell and returned in `GroupEffect.reply`.
public typealias RequestToken = UInt64
/// Identifies a batch that is being appended. Chosen by the shard; always increases. Each leader epoch has its own
/// range, so a late result from an earlier epoch is ignored.
public typealias AppendToken = UInt64

/// An event for a group shard.
///
/// The order is: `load`, any number of `replay`, `loaded`, then requests and results of appends. `unload` follows when
/// the partition gets another leader. A new shard is in the loading state.
public enum GroupEvent: Sendable {
  /// The replica became leader and starts to read its partition. The shard discards its state.
  case load(epoch: LeaderEpoch)
  /// One stored record, in the order of the log. A nil value is a tombstone. With a `producer`, the record belongs to
  /// this producer's open transaction.
  case replay(key: [UInt8], value: [UInt8]?, timestamp: Int64, producer: ProducerID? = nil)
  /// A marker, in the order of the log: among the replayed records, or among the results of appends.
  case transactionEnded(ProducerID, isCommit: Bool)
  /// All records up to the high watermark at the start of the epoch have been replayed. The shard now serves requests,
  /// unless ``GroupShard/isRestoring`` is true. Then the shell sends the event again in another turn.
  case loaded(epoch: LeaderEpoch)
  /// The replica is no longer leader. All waiting requests get NOT_COORDINATOR, and the shard discards its state.
  case unload
  /// A request. The shell has already checked its version and authorization.
  case request(token: RequestToken, GroupRequest, GroupRequestContext)
  /// The result of an append. Results come in the order of the appends.
  ///
  /// - `none`: the batch is replicated, and so are all earlier ones whose result was unknown.
  /// - `requestTimedOut`, `notEnoughReplicasAfterAppend`: the batch is in the log, but may not be replicated yet.
  ///   Waiting requests fail, but the append stays open: the shell reports again when the high watermark has passed this
  ///   batch or a later one. The shard itself does the same when an append takes longer than `offsetsCommitTimeoutMs`.
  /// - `notLeaderOrFollower`, `kafkaStorageError`: the replica lost its leadership. Same as `unload`.
  /// - any other code: the batch is not in the log and never will be.
  case appendResult(AppendToken, ErrorCode)
  /// These topics were deleted. Their committed offsets are deleted too.
  case topicsDeleted(Set<String>)
  /// `nextDeadline` has been reached.
  case timer
}

/// Facts about a request's version and sender.
public struct GroupRequestContext: Sendable, Equatable {
  /// The request's API version.
  public var version: Int16
  public var clientID: String
  /// The client's address in Kafka's form: `/127.0.0.1`.
  public var clientHost: String
  /// Another cluster has accepted these offsets, so `offset.metadata.max.bytes` does not apply.
  package var isFromMirror = false

  public init(version: Int16, clientID: String, clientHost: String) {
    self.version = version
    self.clientID = clientID
    self.clientHost = clientHost
  }
}

/// A request for one shard.
///
/// The shell sends each request to the shard that `coordinatorPartition` names. It splits DescribeGroups and
/// DeleteGroups into single groups, and OffsetFetch (from version 8) by shard. It sends ListGroups to every shard, each
/// time with some of the shard's `groupIDs`, and joins and sorts the responses.
///
/// Topics in OffsetCommit and OffsetFetch have a name *and* an id. The shell adds what the request's version does not
/// contain (`UUID128.zero` if it knows no id), and answers requests for unknown ids itself.
public enum GroupRequest: Sendable, Equatable {
  case joinGroup(JoinGroupRequest)
  case syncGroup(SyncGroupRequest)
  case heartbeat(HeartbeatRequest)
  case leaveGroup(LeaveGroupRequest)
  /// The shell has checked its regular expression, and adds the topics of an `outdatedExpression`.
  case consumerHeartbeat(ConsumerGroupHeartbeatRequest, matched: MatchedTopics? = nil)
  case describeConsumerGroup(String)
  case share(ShareRequest)
  /// With a `producer`, it stands for a TxnOffsetCommit that the transaction's coordinator has confirmed.
  case offsetCommit(OffsetCommitRequest, producer: ProducerIdentity? = nil)
  case offsetFetch(OffsetFetchRequest)
  case describeGroup(String)
  case deleteGroup(String)
  case offsetDelete(OffsetDeleteRequest)
  case listGroups(ListGroupsRequest, among: [String])
}
