// Written by scripts/generate-messages. Change that script, not this file.

public struct OffsetForLeaderEpochRequest: RequestMessage {
  public typealias Response = OffsetForLeaderEpochResponse
  public static let apiKey = ApiKey.offsetForLeaderEpoch
  public static let versions = Versions(2...4, flexibleFrom: 4)

  public var replicaId: Int32 = -2
  public var topics: [OffsetForLeaderTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version >= 3 { try c.int32(&replicaId) }
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct OffsetForLeaderTopic: WireStruct {
    public var topic: String = ""
    public var partitions: [OffsetForLeaderPartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topic)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct OffsetForLeaderPartition: WireStruct {
    public var partition: Int32 = 0
    public var currentLeaderEpoch: Int32 = -1
    public var leaderEpoch: Int32 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partition)
      try c.int32(&currentLeaderEpoch)
      try c.int32(&leaderEpoch)
      try c.tags(&unknownTags)
    }
  }
}

public struct OffsetForLeaderEpochResponse: ThrottledResponse {
  public typealias Request = OffsetForLeaderEpochRequest

  public var throttleTimeMs: Int32 = 0
  public var topics: [OffsetForLeaderTopicResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct OffsetForLeaderTopicResult: WireStruct {
    public var topic: String = ""
    public var partitions: [EpochEndOffset] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topic)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct EpochEndOffset: WireStruct {
    public var errorCode: Int16 = 0
    public var partition: Int32 = 0
    public var leaderEpoch: Int32 = -1
    public var endOffset: Int64 = -1
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.int32(&partition)
      try c.int32(&leaderEpoch)
      try c.int64(&endOffset)
      try c.tags(&unknownTags)
    }
  }
}
