// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A value in `__consumer_offsets`.
public struct ConsumerGroupPartitionMetadataValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var topics: [TopicMetadata] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct TopicMetadata: WireStruct {
    public var topicId: UUID128 = .zero
    public var topicName: String = ""
    public var numPartitions: Int32 = 0
    public var partitionMetadata: [PartitionMetadata] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.uuid(&topicId)
      try c.string(&topicName)
      try c.int32(&numPartitions)
      try c.structures(&partitionMetadata)
      try c.tags(&unknownTags)
    }
  }

  public struct PartitionMetadata: WireStruct {
    public var partition: Int32 = 0
    public var racks: [String] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partition)
      try c.strings(&racks)
      try c.tags(&unknownTags)
    }
  }
}
