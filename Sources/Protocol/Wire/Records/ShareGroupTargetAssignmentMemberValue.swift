// Written by scripts/generate-messages. Change that script, not this file.

/// A value in `__consumer_offsets`.
public struct ShareGroupTargetAssignmentMemberValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var topicPartitions: [TopicPartition] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&topicPartitions)
    try c.tags(&unknownTags)
  }

  public typealias TopicPartition = ConsumerGroupTargetAssignmentMemberValue.TopicPartition
}
