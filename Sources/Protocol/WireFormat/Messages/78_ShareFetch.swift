// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct ShareFetchRequest: RequestMessage {
  public typealias Response = ShareFetchResponse
  public static let apiKey = ApiKey.shareFetch
  public static let versions = Versions(1...2, flexibleFrom: 0)

  public var groupId: String? = nil
  public var memberId: String? = ""
  public var shareSessionEpoch: Int32 = 0
  public var maxWaitMs: Int32 = 0
  public var minBytes: Int32 = 0
  public var maxBytes: Int32 = 2_147_483_647
  public var maxRecords: Int32 = 0
  public var batchSize: Int32 = 0
  public var shareAcquireMode: Int8 = 0
  public var isRenewAck: Bool = false
  public var topics: [FetchTopic] = []
  public var forgottenTopicsData: [ForgottenTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableString(&groupId)
    try c.nullableString(&memberId)
    try c.int32(&shareSessionEpoch)
    try c.int32(&maxWaitMs)
    try c.int32(&minBytes)
    try c.int32(&maxBytes)
    try c.int32(&maxRecords)
    try c.int32(&batchSize)
    if c.version >= 2 { try c.int8(&shareAcquireMode) }
    if c.version >= 2 { try c.bool(&isRenewAck) }
    try c.structures(&topics)
    try c.structures(&forgottenTopicsData)
    try c.tags(&unknownTags)
  }

  public struct FetchTopic: WireStruct {
    public var topicId: UUID128 = .zero
    public var partitions: [FetchPartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.uuid(&topicId)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct FetchPartition: WireStruct {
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

  public struct AcknowledgementBatch: WireStruct {
    public var firstOffset: Int64 = 0
    public var lastOffset: Int64 = 0
    public var acknowledgeTypes: [Int8] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int64(&firstOffset)
      try c.int64(&lastOffset)
      try c.int8s(&acknowledgeTypes)
      try c.tags(&unknownTags)
    }
  }

  public struct ForgottenTopic: WireStruct {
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

public struct ShareFetchResponse: ThrottledResponse {
  public typealias Request = ShareFetchRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = nil
  public var acquisitionLockTimeoutMs: Int32 = 0
  public var responses: [ShareFetchableTopicResponse] = []
  public var nodeEndpoints: [NodeEndpoint] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.int32(&acquisitionLockTimeoutMs)
    try c.structures(&responses)
    try c.structures(&nodeEndpoints)
    try c.tags(&unknownTags)
  }

  public struct ShareFetchableTopicResponse: WireStruct {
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
    public var acknowledgeErrorCode: Int16 = 0
    public var acknowledgeErrorMessage: String? = nil
    public var currentLeader = LeaderIdAndEpoch()
    public var records: RecordBytes = .null
    public var acquiredRecords: [AcquiredRecords] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.errorCode(&acknowledgeErrorCode)
      try c.nullableString(&acknowledgeErrorMessage)
      try c.structure(&currentLeader)
      try c.records(&records)
      try c.structures(&acquiredRecords)
      try c.tags(&unknownTags)
    }
  }

  public struct LeaderIdAndEpoch: WireStruct {
    public var leaderId: Int32 = 0
    public var leaderEpoch: Int32 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&leaderId)
      try c.int32(&leaderEpoch)
      try c.tags(&unknownTags)
    }
  }

  public struct AcquiredRecords: WireStruct {
    public var firstOffset: Int64 = 0
    public var lastOffset: Int64 = 0
    public var deliveryCount: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int64(&firstOffset)
      try c.int64(&lastOffset)
      try c.int16(&deliveryCount)
      try c.tags(&unknownTags)
    }
  }

  public typealias NodeEndpoint = ProduceResponse.NodeEndpoint
}
