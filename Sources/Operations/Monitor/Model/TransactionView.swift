import KafkaClient

/// A transaction that holds readers back.
public struct TransactionView: Codable, Sendable, Equatable {
  /// The transactional id. Absent if no coordinator has named it.
  public var id: String?
  public var producerID: Int64
  /// Kafka's name of the state, or `Hanging` if no coordinator knows the transaction. Absent if one did not answer.
  public var state: String?
  /// When it began. Without a coordinator's word, when the monitor first saw it.
  public var since: Int64
  /// When its coordinator will abort it.
  public var timesOutAt: Int64?
  /// The first partition in which readers wait, and where.
  public var topic: String
  public var partition: Int32
  public var firstOffset: Int64
  /// The number of partitions in which readers wait. A transaction without an id is listed once for each.
  public var partitions = 1

  static let hanging = "Hanging"

  /// The words after `streamsocial` that end it, or else show more about it.
  public var command: String {
    if state == Self.hanging { return AbortCommand.words(for: TopicPartition(topic, PartitionID(partition))) }
    guard let id, state == "Ongoing" else { return "status" }
    return AbortCommand.words(for: Phrase.clean(id))
  }
}

/// The words after `streamsocial` that abort a transaction.
package enum AbortCommand {
  package static func words(for id: String) -> String {
    "transactions abort \(id.hasPrefix("-") ? "--transactional-id=" : "")\(Phrase.word(id))"
  }

  package static func words(for place: TopicPartition) -> String {
    "transactions abort --topic=\(Phrase.word(Phrase.clean(place.topic))) --partition=\(place.partition)"
  }
}
