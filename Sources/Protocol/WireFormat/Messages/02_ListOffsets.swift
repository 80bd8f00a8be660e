// Written by scripts/generate-messages. Change that script, not this file.

public struct ListOffsetsRequest: RequestMessage {
  public typealias Response = ListOffsetsResponse
  public static let apiKey = ApiKey.listOffsets
  public static let versions = Versions(1...11, flexibleFrom: 6)

  public var replicaId: Int32 = 0
  public var isolationLevel: Int8 = 0
  public var topics: [ListOffsetsTopic] = []
  public var timeoutMs: Int32 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&replicaId)
    if c.version >= 2 { try c.int8(&isolationLevel) }
    try c.structures(&topics)
    if c.version >= 10 { try c.int32(&timeoutMs) }
    try c.tags(&unknownTags)
  }

  public struct ListOffsetsTopic: WireStruct {
    public var name: String = ""
    public var partitions: [ListOffsetsPartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct ListOffsetsPartition: WireStruct {
    public var partitionIndex: Int32 = 0
    public var currentLeaderEpoch: Int32 = -1
    public var timestamp: Int64 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      if c.version >= 4 { try c.int32(&currentLeaderEpoch) }
      try c.int64(&timestamp)
      try c.tags(&unknownTags)
    }
  }
}

public struct ListOffsetsResponse: ThrottledResponse {
  public typealias Request = ListOffsetsRequest

  public var throttleTimeMs: Int32 = 0
  public var topics: [ListOffsetsTopicResponse] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version >= 2 { try c.int32(&throttleTimeMs) }
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct ListOffsetsTopicResponse: WireStruct {
    public var name: String = ""
    public var partitions: [ListOffsetsPartitionResponse] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct ListOffsetsPartitionResponse: WireStruct {
    public var partitionIndex: Int32 = 0
    public var errorCode: Int16 = 0
    public var timestamp: Int64 = -1
    public var offset: Int64 = -1
    public var leaderEpoch: Int32 = -1
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      try c.int64(&timestamp)
      try c.int64(&offset)
      if c.version >= 4 { try c.int32(&leaderEpoch) }
      try c.tags(&unknownTags)
    }
  }
}
