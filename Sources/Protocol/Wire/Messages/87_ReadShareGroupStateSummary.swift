// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct ReadShareGroupStateSummaryRequest: RequestMessage {
  public typealias Response = ReadShareGroupStateSummaryResponse
  public static let apiKey = ApiKey.readShareGroupStateSummary
  public static let versions = Versions(0...1, flexibleFrom: 0)

  public var groupId: String = ""
  public var topics: [ReadStateSummaryData] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct ReadStateSummaryData: WireStruct {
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

  public typealias PartitionData = ReadShareGroupStateRequest.PartitionData
}

public struct ReadShareGroupStateSummaryResponse: ResponseMessage {
  public typealias Request = ReadShareGroupStateSummaryRequest

  public var results: [ReadStateSummaryResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&results)
    try c.tags(&unknownTags)
  }

  public struct ReadStateSummaryResult: WireStruct {
    public var topicId: UUID128 = .zero
    public var partitions: [PartitionResult] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.uuid(&topicId)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct PartitionResult: WireStruct {
    public var partition: Int32 = 0
    public var errorCode: Int16 = 0
    public var errorMessage: String? = nil
    public var stateEpoch: Int32 = 0
    public var leaderEpoch: Int32 = 0
    public var startOffset: Int64 = 0
    public var deliveryCompleteCount: Int32 = -1
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partition)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.int32(&stateEpoch)
      try c.int32(&leaderEpoch)
      try c.int64(&startOffset)
      if c.version >= 1 { try c.int32(&deliveryCompleteCount) }
      try c.tags(&unknownTags)
    }
  }
}
