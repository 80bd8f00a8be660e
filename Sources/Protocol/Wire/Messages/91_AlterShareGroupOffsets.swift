// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct AlterShareGroupOffsetsRequest: RequestMessage {
  public typealias Response = AlterShareGroupOffsetsResponse
  public static let apiKey = ApiKey.alterShareGroupOffsets
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var groupId: String = ""
  public var topics: [AlterShareGroupOffsetsRequestTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct AlterShareGroupOffsetsRequestTopic: WireStruct {
    public var topicName: String = ""
    public var partitions: [AlterShareGroupOffsetsRequestPartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topicName)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct AlterShareGroupOffsetsRequestPartition: WireStruct {
    public var partitionIndex: Int32 = 0
    public var startOffset: Int64 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.int64(&startOffset)
      try c.tags(&unknownTags)
    }
  }
}

public struct AlterShareGroupOffsetsResponse: ThrottledResponse {
  public typealias Request = AlterShareGroupOffsetsRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = nil
  public var responses: [AlterShareGroupOffsetsResponseTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.structures(&responses)
    try c.tags(&unknownTags)
  }

  public struct AlterShareGroupOffsetsResponseTopic: WireStruct {
    public var topicName: String = ""
    public var topicId: UUID128 = .zero
    public var partitions: [AlterShareGroupOffsetsResponsePartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topicName)
      try c.uuid(&topicId)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct AlterShareGroupOffsetsResponsePartition: WireStruct {
    public var partitionIndex: Int32 = 0
    public var errorCode: Int16 = 0
    public var errorMessage: String? = nil
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.tags(&unknownTags)
    }
  }
}
