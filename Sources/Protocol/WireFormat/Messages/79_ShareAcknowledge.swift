// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct ShareAcknowledgeRequest: RequestMessage {
  public typealias Response = ShareAcknowledgeResponse
  public static let apiKey = ApiKey.shareAcknowledge
  public static let versions = Versions(1...2, flexibleFrom: 0)

  public var groupId: String? = nil
  public var memberId: String? = ""
  public var shareSessionEpoch: Int32 = 0
  public var isRenewAck: Bool = false
  public var topics: [AcknowledgeTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableString(&groupId)
    try c.nullableString(&memberId)
    try c.int32(&shareSessionEpoch)
    if c.version >= 2 { try c.bool(&isRenewAck) }
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct AcknowledgeTopic: WireStruct {
    public var topicId: UUID128 = .zero
    public var partitions: [AcknowledgePartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.uuid(&topicId)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct AcknowledgePartition: WireStruct {
    public var partitionIndex: Int32 = 0
    public var acknowledgementBatches: [AcknowledgementBatch] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.structures(&acknowledgementBatches)
      try c.tags(&unknownTags)
    }
  }

  public typealias AcknowledgementBatch = ShareFetchRequest.AcknowledgementBatch
}

public struct ShareAcknowledgeResponse: ThrottledResponse {
  public typealias Request = ShareAcknowledgeRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = nil
  public var acquisitionLockTimeoutMs: Int32 = 0
  public var responses: [ShareAcknowledgeTopicResponse] = []
  public var nodeEndpoints: [NodeEndpoint] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    if c.version >= 2 { try c.int32(&acquisitionLockTimeoutMs) }
    try c.structures(&responses)
    try c.structures(&nodeEndpoints)
    try c.tags(&unknownTags)
  }

  public struct ShareAcknowledgeTopicResponse: WireStruct {
    public var topicId: UUID128 = .zero
    public var partitions: [PartitionData] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.uuid(&topicId)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct PartitionData: WireStruct {
    public var partitionIndex: Int32 = 0
    public var errorCode: Int16 = 0
    public var errorMessage: String? = nil
    public var currentLeader = LeaderIdAndEpoch()
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.structure(&currentLeader)
      try c.tags(&unknownTags)
    }
  }

  public typealias LeaderIdAndEpoch = ShareFetchResponse.LeaderIdAndEpoch

  public typealias NodeEndpoint = ProduceResponse.NodeEndpoint
}
