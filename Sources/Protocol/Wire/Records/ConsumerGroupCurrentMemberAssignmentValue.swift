// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A value in `__consumer_offsets`.
public struct ConsumerGroupCurrentMemberAssignmentValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var memberEpoch: Int32 = 0
  public var previousMemberEpoch: Int32 = 0
  public var state: Int8 = 0
  public var assignedPartitions: [TopicPartitions] = []
  public var partitionsPendingRevocation: [TopicPartitions] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&memberEpoch)
    try c.int32(&previousMemberEpoch)
    try c.int8(&state)
    try c.structures(&assignedPartitions)
    try c.structures(&partitionsPendingRevocation)
    try c.tags(&unknownTags)
  }

  public struct TopicPartitions: WireStruct {
    public var topicId: UUID128 = .zero
    public var partitions: [Int32] = []
    public var assignmentEpochs: [Int32]? = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.uuid(&topicId)
      try c.int32s(&partitions)
      try c.beginTags()
      if c.tag(0, when: assignmentEpochs != []) {
        try c.nullableInt32s(&assignmentEpochs)
        try c.endTag()
      }
      try c.endTags(&unknownTags)
    }
  }
}
