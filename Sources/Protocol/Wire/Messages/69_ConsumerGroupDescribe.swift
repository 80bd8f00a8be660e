// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct ConsumerGroupDescribeRequest: RequestMessage {
  public typealias Response = ConsumerGroupDescribeResponse
  public static let apiKey = ApiKey.consumerGroupDescribe
  public static let versions = Versions(0...1, flexibleFrom: 0)

  public var groupIds: [String] = []
  public var includeAuthorizedOperations: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.strings(&groupIds)
    try c.bool(&includeAuthorizedOperations)
    try c.tags(&unknownTags)
  }
}

public struct ConsumerGroupDescribeResponse: ThrottledResponse {
  public typealias Request = ConsumerGroupDescribeRequest

  public var throttleTimeMs: Int32 = 0
  public var groups: [DescribedGroup] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&groups)
    try c.tags(&unknownTags)
  }

  public struct TopicPartitions: WireStruct {
    public var topicId: UUID128 = .zero
    public var topicName: String = ""
    public var partitions: [Int32] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.uuid(&topicId)
      try c.string(&topicName)
      try c.int32s(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct Assignment: WireStruct {
    public var topicPartitions: [TopicPartitions] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.structures(&topicPartitions)
      try c.tags(&unknownTags)
    }
  }

  public struct DescribedGroup: WireStruct {
    public var errorCode: Int16 = 0
    public var errorMessage: String? = nil
    public var groupId: String = ""
    public var groupState: String = ""
    public var groupEpoch: Int32 = 0
    public var assignmentEpoch: Int32 = 0
    public var assignorName: String = ""
    public var members: [Member] = []
    public var authorizedOperations: Int32 = -2_147_483_648
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.string(&groupId)
      try c.string(&groupState)
      try c.int32(&groupEpoch)
      try c.int32(&assignmentEpoch)
      try c.string(&assignorName)
      try c.structures(&members)
      try c.int32(&authorizedOperations)
      try c.tags(&unknownTags)
    }
  }

  public struct Member: WireStruct {
    public var memberId: String = ""
    public var instanceId: String? = nil
    public var rackId: String? = nil
    public var memberEpoch: Int32 = 0
    public var clientId: String = ""
    public var clientHost: String = ""
    public var subscribedTopicNames: [String] = []
    public var subscribedTopicRegex: String? = nil
    public var assignment = Assignment()
    public var targetAssignment = Assignment()
    public var memberType: Int8 = -1
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&memberId)
      try c.nullableString(&instanceId)
      try c.nullableString(&rackId)
      try c.int32(&memberEpoch)
      try c.string(&clientId)
      try c.string(&clientHost)
      try c.strings(&subscribedTopicNames)
      try c.nullableString(&subscribedTopicRegex)
      try c.structure(&assignment)
      try c.structure(&targetAssignment)
      if c.version >= 1 { try c.int8(&memberType) }
      try c.tags(&unknownTags)
    }
  }
}
