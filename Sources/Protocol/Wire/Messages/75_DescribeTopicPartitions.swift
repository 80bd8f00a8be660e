// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct DescribeTopicPartitionsRequest: RequestMessage {
  public typealias Response = DescribeTopicPartitionsResponse
  public static let apiKey = ApiKey.describeTopicPartitions
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var topics: [TopicRequest] = []
  public var responsePartitionLimit: Int32 = 2000
  public var cursor: Cursor? = nil
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&topics)
    try c.int32(&responsePartitionLimit)
    try c.nullableStructure(&cursor)
    try c.tags(&unknownTags)
  }

  public struct TopicRequest: WireStruct {
    public var name: String = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.tags(&unknownTags)
    }
  }

  public struct Cursor: WireStruct {
    public var topicName: String = ""
    public var partitionIndex: Int32 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topicName)
      try c.int32(&partitionIndex)
      try c.tags(&unknownTags)
    }
  }
}

public struct DescribeTopicPartitionsResponse: ThrottledResponse {
  public typealias Request = DescribeTopicPartitionsRequest

  public var throttleTimeMs: Int32 = 0
  public var topics: [DescribeTopicPartitionsResponseTopic] = []
  public var nextCursor: Cursor? = nil
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&topics)
    try c.nullableStructure(&nextCursor)
    try c.tags(&unknownTags)
  }

  public struct DescribeTopicPartitionsResponseTopic: WireStruct {
    public var errorCode: Int16 = 0
    public var name: String? = ""
    public var topicId: UUID128 = .zero
    public var isInternal: Bool = false
    public var partitions: [DescribeTopicPartitionsResponsePartition] = []
    public var topicAuthorizedOperations: Int32 = -2_147_483_648
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.nullableString(&name)
      try c.uuid(&topicId)
      try c.bool(&isInternal)
      try c.structures(&partitions)
      try c.int32(&topicAuthorizedOperations)
      try c.tags(&unknownTags)
    }
  }

  public struct DescribeTopicPartitionsResponsePartition: WireStruct {
    public var errorCode: Int16 = 0
    public var partitionIndex: Int32 = 0
    public var leaderId: Int32 = 0
    public var leaderEpoch: Int32 = -1
    public var replicaNodes: [Int32] = []
    public var isrNodes: [Int32] = []
    public var eligibleLeaderReplicas: [Int32]? = nil
    public var lastKnownElr: [Int32]? = nil
    public var offlineReplicas: [Int32] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.int32(&partitionIndex)
      try c.int32(&leaderId)
      try c.int32(&leaderEpoch)
      try c.int32s(&replicaNodes)
      try c.int32s(&isrNodes)
      try c.nullableInt32s(&eligibleLeaderReplicas)
      try c.nullableInt32s(&lastKnownElr)
      try c.int32s(&offlineReplicas)
      try c.tags(&unknownTags)
    }
  }

  public typealias Cursor = DescribeTopicPartitionsRequest.Cursor
}
