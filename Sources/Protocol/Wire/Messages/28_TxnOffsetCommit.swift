// Written by scripts/generate-messages. Change that script, not this file.

public struct TxnOffsetCommitRequest: RequestMessage {
  public typealias Response = TxnOffsetCommitResponse
  public static let apiKey = ApiKey.txnOffsetCommit
  public static let versions = Versions(0...5, flexibleFrom: 3)

  public var transactionalId: String = ""
  public var groupId: String = ""
  public var producerId: Int64 = 0
  public var producerEpoch: Int16 = 0
  public var generationId: Int32 = -1
  public var memberId: String = ""
  public var groupInstanceId: String? = nil
  public var topics: [TxnOffsetCommitRequestTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&transactionalId)
    try c.string(&groupId)
    try c.int64(&producerId)
    try c.int16(&producerEpoch)
    if c.version >= 3 { try c.int32(&generationId) }
    if c.version >= 3 { try c.string(&memberId) }
    if c.version >= 3 { try c.nullableString(&groupInstanceId) }
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct TxnOffsetCommitRequestTopic: WireStruct {
    public var name: String = ""
    public var partitions: [TxnOffsetCommitRequestPartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct TxnOffsetCommitRequestPartition: WireStruct {
    public var partitionIndex: Int32 = 0
    public var committedOffset: Int64 = 0
    public var committedLeaderEpoch: Int32 = -1
    public var committedMetadata: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.int64(&committedOffset)
      if c.version >= 2 { try c.int32(&committedLeaderEpoch) }
      try c.nullableString(&committedMetadata)
      try c.tags(&unknownTags)
    }
  }
}

public struct TxnOffsetCommitResponse: ThrottledResponse {
  public typealias Request = TxnOffsetCommitRequest

  public var throttleTimeMs: Int32 = 0
  public var topics: [TxnOffsetCommitResponseTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct TxnOffsetCommitResponseTopic: WireStruct {
    public var name: String = ""
    public var partitions: [TxnOffsetCommitResponsePartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct TxnOffsetCommitResponsePartition: WireStruct {
    public var partitionIndex: Int32 = 0
    public var errorCode: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      try c.tags(&unknownTags)
    }
  }
}
