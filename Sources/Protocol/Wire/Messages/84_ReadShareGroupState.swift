// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct ReadShareGroupStateRequest: RequestMessage {
  public typealias Response = ReadShareGroupStateResponse
  public static let apiKey = ApiKey.readShareGroupState
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var groupId: String = ""
  public var topics: [ReadStateData] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct ReadStateData: WireStruct {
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
    public var partition: Int32 = 0
    public var leaderEpoch: Int32 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partition)
      try c.int32(&leaderEpoch)
      try c.tags(&unknownTags)
    }
  }
}

public struct ReadShareGroupStateResponse: ResponseMessage {
  public typealias Request = ReadShareGroupStateRequest

  public var results: [ReadStateResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&results)
    try c.tags(&unknownTags)
  }

  public struct ReadStateResult: WireStruct {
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
    public var startOffset: Int64 = 0
    public var stateBatches: [StateBatch] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partition)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.int32(&stateEpoch)
      try c.int64(&startOffset)
      try c.structures(&stateBatches)
      try c.tags(&unknownTags)
    }
  }

  public typealias StateBatch = WriteShareGroupStateRequest.StateBatch
}
