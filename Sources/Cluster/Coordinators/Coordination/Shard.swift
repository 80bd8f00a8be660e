import Primitives

/// A pure state machine that lives in one partition of an internal topic. Its state is a replay of the partition's
/// records. The partition's leader runs it in a `Coordinator`.
package protocol Shard: Sendable {
  associatedtype Request
  associatedtype Response

  /// The leader epoch in which it serves requests. Nil while it is loading.
  var servingEpoch: LeaderEpoch? { get }
  /// Whether it needs another `loaded` event, because there is too much to restore in one turn.
  var isRestoring: Bool { get }
  /// When it next needs a `timer` event. Nil if never. May be too early, but never too late.
  var nextDeadline: Instant? { get }
  /// An estimate of its memory.
  var heldBytes: Int { get }

  mutating func handle(_ event: ShardEvent<Request>, at time: ShardTime) -> [ShardEffect<Response>]
}

/// The order is: `load`, any number of `replay`, `loaded`, then the others. `unload` or `load` ends it.
package enum ShardEvent<Request> {
  /// The replica became leader. The shard discards its state.
  case load(LeaderEpoch)
  /// One stored record, in the order of the log. A nil value is a tombstone. With a `producer`, the record belongs to
  /// this producer's open transaction.
  case replay(key: [UInt8], value: [UInt8]?, timestamp: Int64, producer: ProducerID?)
  /// A marker in the shard's partition. It comes in the order of the log: among the replayed records, or among the
  /// results of appends.
  case transactionEnded(ProducerID, isCommit: Bool)
  /// All records were replayed, and all of them are committed.
  case loaded(LeaderEpoch)
  /// The replica no longer leads. The shard must answer all waiting requests.
  case unload
  /// It may also come while the shard is loading.
  case request(token: UInt64, Request, ShardRoom)
  /// Results come in the order of the appends.
  case appendResult(token: UInt64, ErrorCode)
  case topicsDeleted(Set<String>)
  case timer
}

package enum ShardEffect<Response> {
  /// Writes the records as one batch with acks=all. A nil value is a tombstone. With a `producer`, they belong to its
  /// transaction, whose coordinator must have confirmed the partition.
  case append(token: UInt64, [(key: [UInt8], value: [UInt8]?)], producer: ProducerIdentity? = nil)
  /// Each request gets exactly one.
  case reply(token: UInt64, Response)
  /// Work for the coordinator's owner that no request has asked for.
  case announce(Response)
  /// A stored record could not be read and was skipped.
  case skippedRecord(reason: String)
}

/// The clocks that a shard may read.
package struct ShardTime {
  package let now: Instant
  /// For stored records. Milliseconds since 1970.
  package let wallClockMs: Int64
  /// The same for deciding what has expired. It does not jump ahead.
  package let retentionClockMs: Int64
}

/// What limits a shard's growth.
package struct ShardRoom {
  /// The memory of all shards of the coordinator.
  package let heldBytes: Int
  /// The largest batch that the partition takes.
  package let batchBytes: Int
}
