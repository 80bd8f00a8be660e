// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct DescribeShareGroupOffsetsRequest: RequestMessage {
  public typealias Response = DescribeShareGroupOffsetsResponse
  public static let apiKey = ApiKey.describeShareGroupOffsets
  public static let versions = Versions(0...1, flexibleFrom: 0)

  public var groups: [DescribeShareGroupOffsetsRequestGroup] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&groups)
    try c.tags(&unknownTags)
  }

  public struct DescribeShareGroupOffsetsRequestGroup: WireStruct {
    public var groupId: String = ""
    public var topics: [DescribeShareGroupOffsetsRequestTopic]? = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&groupId)
      try c.nullableStructures(&topics)
      try c.tags(&unknownTags)
    }
  }

  public struct DescribeShareGroupOffsetsRequestTopic: WireStruct {
    public var topicName: String = ""
    public var partitions: [Int32] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topicName)
      try c.int32s(&partitions)
      try c.tags(&unknownTags)
    }
  }
}

public struct DescribeShareGroupOffsetsResponse: ThrottledResponse {
  public typealias Request = DescribeShareGroupOffsetsRequest

  public var throttleTimeMs: Int32 = 0
  public var groups: [DescribeShareGroupOffsetsResponseGroup] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&groups)
    try c.tags(&unknownTags)
  }

  public struct DescribeShareGroupOffsetsResponseGroup: WireStruct {
    public var groupId: String = ""
    public var topics: [DescribeShareGroupOffsetsResponseTopic] = []
    public var errorCode: Int16 = 0
    public var errorMessage: String? = nil
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&groupId)
      try c.structures(&topics)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.tags(&unknownTags)
    }
  }

  public struct DescribeShareGroupOffsetsResponseTopic: WireStruct {
    public var topicName: String = ""
    public var topicId: UUID128 = .zero
    public var partitions: [DescribeShareGroupOffsetsResponsePartition] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topicName)
      try c.uuid(&topicId)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct DescribeShareGroupOffsetsResponsePartition: WireStruct {
    public var partitionIndex: Int32 = 0
    public var startOffset: Int64 = 0
    public var leaderEpoch: Int32 = 0
    public var lag: Int64 = -1
    public var errorCode: Int16 = 0
    public var errorMessage: String? = nil
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.int64(&startOffset)
      try c.int32(&leaderEpoch)
      if c.version >= 1 { try c.int64(&lag) }
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.tags(&unknownTags)
    }
  }
}
