// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A value in `__consumer_offsets`.
public struct ConsumerGroupTargetAssignmentMemberValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var topicPartitions: [TopicPartition] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&topicPartitions)
    try c.tags(&unknownTags)
  }

  public struct TopicPartition: WireStruct {
    public var topicId: UUID128 = .zero
    public var partitions: [Int32] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.uuid(&topicId)
      try c.int32s(&partitions)
      try c.tags(&unknownTags)
    }
  }
}
