// Written by scripts/generate-messages. Change that script, not this file.

public struct DeleteRecordsRequest: RequestMessage {
  public typealias Response = DeleteRecordsResponse
  public static let apiKey = ApiKey.deleteRecords
  public static let versions = Versions(0...2, flexibleFrom: 2)

  public var topics: [DeleteRecordsTopic] = []
  public var timeoutMs: Int32 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&topics)
    try c.int32(&timeoutMs)
    try c.tags(&unknownTags)
  }

  public struct DeleteRecordsTopic: WireStruct {
    public var name: String = ""
    public var partitions: [DeleteRecordsPartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct DeleteRecordsPartition: WireStruct {
    public var partitionIndex: Int32 = 0
    public var offset: Int64 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.int64(&offset)
      try c.tags(&unknownTags)
    }
  }
}

public struct DeleteRecordsResponse: ThrottledResponse {
  public typealias Request = DeleteRecordsRequest

  public var throttleTimeMs: Int32 = 0
  public var topics: [DeleteRecordsTopicResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct DeleteRecordsTopicResult: WireStruct {
    public var name: String = ""
    public var partitions: [DeleteRecordsPartitionResult] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct DeleteRecordsPartitionResult: WireStruct {
    public var partitionIndex: Int32 = 0
    public var lowWatermark: Int64 = 0
    public var errorCode: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.int64(&lowWatermark)
      try c.errorCode(&errorCode)
      try c.tags(&unknownTags)
    }
  }
}
