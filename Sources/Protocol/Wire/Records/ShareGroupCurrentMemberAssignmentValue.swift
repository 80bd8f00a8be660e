// Written by scripts/generate-messages. Change that script, not this file.

/// A value in `__consumer_offsets`.
public struct ShareGroupCurrentMemberAssignmentValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var memberEpoch: Int32 = 0
  public var previousMemberEpoch: Int32 = 0
  public var state: Int8 = 0
  public var assignedPartitions: [TopicPartitions] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&memberEpoch)
    try c.int32(&previousMemberEpoch)
    try c.int8(&state)
    try c.structures(&assignedPartitions)
    try c.tags(&unknownTags)
  }

  public typealias TopicPartitions = ConsumerGroupHeartbeatRequest.TopicPartitions
}
