import Database
import Social

/// The reason why results cannot be written.
public enum SinkError: Error, Equatable, CustomStringConvertible {
  case database(DatabaseError)
  /// The topic's number of partitions has changed since the results were created, so keys have moved.
  case partitionsChanged(topic: String, was: Int64, now: Int64)
  case logStartIsGone
  case otherCluster(was: String, now: String)
  case newerTables

  /// Nil if no topic's number of partitions has changed.
  public init?(change before: PartitionCounts, to now: PartitionCounts) {
    guard let topic = SocialTopic.allCases.first(where: { before[$0] != now[$0] }) else { return nil }
    self = .partitionsChanged(topic: topic.name, was: Int64(before[topic]), now: Int64(now[topic]))
  }

  public var description: String {
    switch self {
    case .database(let error): error.description
    case .partitionsChanged(let topic, let was, let now):
      "\(topic) had \(was) partitions when the results were made and has \(now) now, so users and posts have moved to "
        + "other partitions. `streamsocial repartition` copies the events to new topics with the number that you want."
    case .logStartIsGone:
      "user-actions no longer has its first records or is compacted, so new results would lack old posts and follows. "
        + "To accept this: --partial-log"
    case .otherCluster(let was, let now):
      "the database has the results of the Kafka cluster \(was), but the brokers belong to \(now). Use its brokers, or "
        + "another database"
    case .newerTables: "a newer release has made the database's tables. Upgrade this machine"
    }
  }
}
