import Primitives

/// A record that a share group has locked for one worker.
public struct LockedRecord: Sendable {
  public let record: ConsumedRecord
  /// 1 for the first attempt. After a leader's death, a number may come twice.
  public let deliveryCount: Int
  /// How long the lock lasts after the delivery, and after each renewal. Then another worker can get the record.
  public let lockDuration: Duration

  /// Whether its leader supports refunds of delivery attempts. Apache Kafka does not.
  package let isRefundable: Bool
  let lockedAt: ContinuousClock.Instant
  let partition: TopicIDPartition
  let session: ShareSession

  package var location: String { "\(record.topicPartition) offset \(record.offset)" }
}

/// What a worker says about a record that it holds.
public enum Acknowledgement: Int8, Sendable {
  /// The work is done.
  case accept = 1
  /// This attempt has failed. The record is delivered again, unless it has used all its attempts.
  case release
  /// No attempt can succeed. The group gives the record up, and writes a dead letter if it has a topic for them.
  case reject
  /// The work goes on, and the lock starts again (KIP-1222).
  case renew
}

/// Acknowledgements that no leader has confirmed, so their records may be delivered again. The worker can go on.
public struct AcknowledgementError: Error, CustomStringConvertible {
  /// The acknowledgements of all other records were confirmed.
  public var records: [LockedRecord]
  /// Why the first of them failed. INVALID_RECORD_STATE means that its lock had ended.
  public var cause: BrokerError

  public var description: String {
    "the acknowledgement of \(Text.list(records.map(\.location), limit: 3)) was not confirmed: \(cause)"
  }
}
