// Written by scripts/generate-messages. Change that script, not this file.

public struct ShareGroupDescribeRequest: RequestMessage {
  public typealias Response = ShareGroupDescribeResponse
  public static let apiKey = ApiKey.shareGroupDescribe
  public static let versions = Versions(1...1, flexibleFrom: 0)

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

public struct ShareGroupDescribeResponse: ThrottledResponse {
  public typealias Request = ShareGroupDescribeRequest

  public var throttleTimeMs: Int32 = 0
  public var groups: [DescribedGroup] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&groups)
    try c.tags(&unknownTags)
  }

  public typealias TopicPartitions = ConsumerGroupDescribeResponse.TopicPartitions

  public typealias Assignment = ConsumerGroupDescribeResponse.Assignment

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
    public var rackId: String? = nil
    public var memberEpoch: Int32 = 0
    public var clientId: String = ""
    public var clientHost: String = ""
    public var subscribedTopicNames: [String] = []
    public var assignment = Assignment()
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&memberId)
      try c.nullableString(&rackId)
      try c.int32(&memberEpoch)
      try c.string(&clientId)
      try c.string(&clientHost)
      try c.strings(&subscribedTopicNames)
      try c.structure(&assignment)
      try c.tags(&unknownTags)
    }
  }
}
