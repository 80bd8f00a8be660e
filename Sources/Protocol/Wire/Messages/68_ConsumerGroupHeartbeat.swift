// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct ConsumerGroupHeartbeatRequest: RequestMessage {
  public typealias Response = ConsumerGroupHeartbeatResponse
  public static let apiKey = ApiKey.consumerGroupHeartbeat
  public static let versions = Versions(0...1, flexibleFrom: 0)

  public var groupId: String = ""
  public var memberId: String = ""
  public var memberEpoch: Int32 = 0
  public var instanceId: String? = nil
  public var rackId: String? = nil
  public var rebalanceTimeoutMs: Int32 = -1
  public var subscribedTopicNames: [String]? = nil
  public var subscribedTopicRegex: String? = nil
  public var serverAssignor: String? = nil
  public var topicPartitions: [TopicPartitions]? = nil
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.string(&memberId)
    try c.int32(&memberEpoch)
    try c.nullableString(&instanceId)
    try c.nullableString(&rackId)
    try c.int32(&rebalanceTimeoutMs)
    try c.nullableStrings(&subscribedTopicNames)
    if c.version >= 1 { try c.nullableString(&subscribedTopicRegex) }
    try c.nullableString(&serverAssignor)
    try c.nullableStructures(&topicPartitions)
    try c.tags(&unknownTags)
  }

  public struct TopicPartitions: WireStruct {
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

public struct ConsumerGroupHeartbeatResponse: ThrottledResponse {
  public typealias Request = ConsumerGroupHeartbeatRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = nil
  public var memberId: String? = nil
  public var memberEpoch: Int32 = 0
  public var heartbeatIntervalMs: Int32 = 0
  public var assignment: Assignment? = nil
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.nullableString(&memberId)
    try c.int32(&memberEpoch)
    try c.int32(&heartbeatIntervalMs)
    try c.nullableStructure(&assignment)
    try c.tags(&unknownTags)
  }

  public typealias TopicPartitions = ConsumerGroupHeartbeatRequest.TopicPartitions

  public struct Assignment: WireStruct {
    public var topicPartitions: [TopicPartitions] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.structures(&topicPartitions)
      try c.tags(&unknownTags)
    }
  }
}
