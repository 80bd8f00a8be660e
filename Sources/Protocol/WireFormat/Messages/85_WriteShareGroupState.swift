// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct WriteShareGroupStateRequest: RequestMessage {
  public typealias Response = WriteShareGroupStateResponse
  public static let apiKey = ApiKey.writeShareGroupState
  public static let versions = Versions(0...1, flexibleFrom: 0)

  public var groupId: String = ""
  public var topics: [WriteStateData] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct WriteStateData: WireStruct {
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
    public var stateEpoch: Int32 = 0
    public var leaderEpoch: Int32 = 0
    public var startOffset: Int64 = 0
    public var deliveryCompleteCount: Int32 = -1
    public var stateBatches: [StateBatch] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partition)
      try c.int32(&stateEpoch)
      try c.int32(&leaderEpoch)
      try c.int64(&startOffset)
      if c.version >= 1 { try c.int32(&deliveryCompleteCount) }
      try c.structures(&stateBatches)
      try c.tags(&unknownTags)
    }
  }

  public struct StateBatch: WireStruct {
    public var firstOffset: Int64 = 0
    public var lastOffset: Int64 = 0
    public var deliveryState: Int8 = 0
    public var deliveryCount: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int64(&firstOffset)
      try c.int64(&lastOffset)
      try c.int8(&deliveryState)
      try c.int16(&deliveryCount)
      try c.tags(&unknownTags)
    }
  }
}

public struct WriteShareGroupStateResponse: ResponseMessage {
  public typealias Request = WriteShareGroupStateRequest

  public var results: [WriteStateResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&results)
    try c.tags(&unknownTags)
  }

  public struct WriteStateResult: WireStruct {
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
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partition)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.tags(&unknownTags)
    }
  }
}
