// Written by scripts/generate-messages. Change that script, not this file.

public struct ShareGroupHeartbeatRequest: RequestMessage {
  public typealias Response = ShareGroupHeartbeatResponse
  public static let apiKey = ApiKey.shareGroupHeartbeat
  public static let versions = Versions(1...1, flexibleFrom: 0)

  public var groupId: String = ""
  public var memberId: String = ""
  public var memberEpoch: Int32 = 0
  public var rackId: String? = nil
  public var subscribedTopicNames: [String]? = nil
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.string(&memberId)
    try c.int32(&memberEpoch)
    try c.nullableString(&rackId)
    try c.nullableStrings(&subscribedTopicNames)
    try c.tags(&unknownTags)
  }
}

public struct ShareGroupHeartbeatResponse: ThrottledResponse {
  public typealias Request = ShareGroupHeartbeatRequest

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

  public typealias Assignment = ConsumerGroupHeartbeatResponse.Assignment
}
