import Primitives

/// A request about one transactional id.
package struct TransactionRequest: Sendable {
  package enum Action: Sendable {
    /// InitProducerId. A running producer that only wants a new epoch says who it is (KIP-360).
    case initProducer(timeoutMs: Int32, current: ProducerIdentity?)
    /// AddPartitionsToTxn or AddOffsetsToTxn. The partitions exist.
    case add([TopicPartition], ProducerIdentity, raisesEpoch: Bool)
    /// A leader asks whether the producer has added these partitions.
    case verify([TopicPartition], ProducerIdentity)
    /// EndTxn. From version 5 on, it raises the epoch.
    case end(isCommit: Bool, ProducerIdentity, raisesEpoch: Bool)
    /// The answer to `writeMarkers`: all of them are replicated.
    case markersWritten(coordinatorEpoch: LeaderEpoch)
    /// Aborts the transaction and fences its producer, if it is ongoing in one of `copiedTopics`.
    case abortInCopies
  }

  package let id: String
  package let action: Action
  /// Whether other producers' requests share its connection, and so would wait with it.
  package let isShared: Bool
  /// An id that no producer has had; see `needsProducerID`.
  package var unusedID: ProducerID?
  /// The topics that follow another cluster. Its promotion has aborted what was open in them, and they take no markers.
  package var copiedTopics: Set<String> = []

  package init(_ id: String, _ action: Action, isShared: Bool = false) {
    self.id = id
    self.action = action
    self.isShared = isShared
  }
}

package enum TransactionResponse: Equatable, Sendable {
  /// With the identity that the producer has from now on.
  case done(ProducerIdentity)
  case failed(ErrorCode)
  /// These of the partitions to verify are not in the transaction.
  case missing(Set<TopicPartition>)
  /// Nothing was done. Send the request again with an `unusedID`.
  case needsProducerID
  /// Not a response, but a job: write the markers, as often as it takes. Then send `markersWritten`.
  case writeMarkers(TransactionMarkers)
}

/// The decided end of a transaction.
package struct TransactionMarkers: Equatable, Sendable {
  package let id: String
  package let producer: ProducerIdentity
  package let isCommit: Bool
  package let raisesEpoch: Bool
  package let coordinatorEpoch: LeaderEpoch
  package let partitions: Set<TopicPartition>
}

/// The order is: `load`, any number of `replay`, `loaded`, then results of appends and timers. Requests may always come.
package enum TransactionEvent: Sendable {
  case load
  /// A stored record. A nil value is a tombstone.
  case replay(key: [UInt8], value: [UInt8]?)
  /// All replayed records are committed. Send it again while `isRestoring` is true.
  case loaded(LeaderEpoch)
  case unload
  case request(token: UInt64, TransactionRequest)
  /// Any error means that the record is not in the log, or that the leadership is lost.
  case appendResult(token: UInt64, ErrorCode)
  case timer
}

package enum TransactionEffect: Equatable, Sendable {
  /// Write the record with acks=all.
  case append(token: UInt64, key: [UInt8], value: [UInt8]?)
  /// Each request gets exactly one.
  case reply(token: UInt64, TransactionResponse)
  case writeMarkers(TransactionMarkers)
  case unreadableRecord(reason: String)
}

/// The clocks that a shard reads.
package struct TransactionTime: Sendable {
  let now: Instant
  /// Milliseconds since 1970.
  let wallClockMs: Int64
  /// The same for the expiry of ids. It does not jump ahead.
  let retentionClockMs: Int64

  package init(now: Instant, wallClockMs: Int64, retentionClockMs: Int64) {
    self.now = now
    self.wallClockMs = wallClockMs
    self.retentionClockMs = retentionClockMs
  }
}
