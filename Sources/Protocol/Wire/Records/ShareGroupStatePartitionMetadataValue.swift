// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A value in `__consumer_offsets`.
public struct ShareGroupStatePartitionMetadataValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var initializingTopics: [TopicPartitionsInfo] = []
  public var initializedTopics: [TopicPartitionsInfo] = []
  public var deletingTopics: [TopicInfo] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&initializingTopics)
    try c.structures(&initializedTopics)
    try c.structures(&deletingTopics)
    try c.tags(&unknownTags)
  }

  public typealias TopicPartitionsInfo = ConsumerGroupDescribeResponse.TopicPartitions

  public struct TopicInfo: WireStruct {
    public var topicId: UUID128 = .zero
    public var topicName: String = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.uuid(&topicId)
      try c.string(&topicName)
      try c.tags(&unknownTags)
    }
  }
}
