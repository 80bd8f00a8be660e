import Primitives

/// The topic, key and partition of an event. They depend only on the event, so a retry goes to the same partition as
/// the first copy.
///
/// | topic | key | partition |
/// |---|---|---|
/// | `user-actions` | the user's id | a number modulo partitions, or Kafka's own hash of a name |
/// | `content-interactions` | the post's id | Kafka's own hash of the key |
/// | `system-events` | none | Kafka's own hash of the event's id |
public struct Route: Sendable, Equatable {
  public var topic: SocialTopic
  /// Empty if the record has no key.
  public var key: [UInt8]
  public var partition: Int32

  public init(topic: SocialTopic, key: [UInt8], partition: Int32) {
    self.topic = topic
    self.key = key
    self.partition = partition
  }
}

/// The number of partitions of each topic. Read it from the cluster, because keys move when it changes.
public struct PartitionCounts: Sendable, Equatable {
  private var counts: [Int32]

  /// Smaller numbers than 1 count as 1.
  public init(userActions: Int32, contentInteractions: Int32, systemEvents: Int32) {
    counts = [userActions, contentInteractions, systemEvents].map { max(1, $0) }
  }

  /// The default numbers for new topics.
  public static let standard = PartitionCounts(
    userActions: SocialTopic.userActions.partitionCount,
    contentInteractions: SocialTopic.contentInteractions.partitionCount,
    systemEvents: SocialTopic.systemEvents.partitionCount)

  public subscript(topic: SocialTopic) -> Int32 { counts[topic.rawValue] }
}

extension Event {
  public var topic: SocialTopic { type.topic }

  public func route(_ counts: PartitionCounts) -> Route {
    let key: [UInt8] =
      switch action {
      case .view(let post, _), .click(let post), .save(let post), .react(let post, _): post.text
      case .system: []
      default: Array(user.description.utf8)
      }
    return Route(topic: topic, key: key, partition: partition(counts))
  }

  public func partition(_ counts: PartitionCounts) -> Int32 {
    let count = counts[topic]
    switch action {
    case .view(let post, _), .click(let post), .save(let post), .react(let post, _):
      return Murmur2.partition(of: post.text, count: count)
    case .system:
      var id: [UInt8] = []
      self.id.write(to: &id)
      return Murmur2.partition(of: id, count: count)
    default: return user.partition(of: count)
    }
  }
}
