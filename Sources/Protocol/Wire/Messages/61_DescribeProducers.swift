// Written by scripts/generate-messages. Change that script, not this file.

public struct DescribeProducersRequest: RequestMessage {
  public typealias Response = DescribeProducersResponse
  public static let apiKey = ApiKey.describeProducers
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var topics: [TopicRequest] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct TopicRequest: WireStruct {
    public var name: String = ""
    public var partitionIndexes: [Int32] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.int32s(&partitionIndexes)
      try c.tags(&unknownTags)
    }
  }
}

public struct DescribeProducersResponse: ThrottledResponse {
  public typealias Request = DescribeProducersRequest

  public var throttleTimeMs: Int32 = 0
  public var topics: [TopicResponse] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct TopicResponse: WireStruct {
    public var name: String = ""
    public var partitions: [PartitionResponse] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct PartitionResponse: WireStruct {
    public var partitionIndex: Int32 = 0
    public var errorCode: Int16 = 0
    public var errorMessage: String? = nil
    public var activeProducers: [ProducerState] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.structures(&activeProducers)
      try c.tags(&unknownTags)
    }
  }

  public struct ProducerState: WireStruct {
    public var producerId: Int64 = 0
    public var producerEpoch: Int32 = 0
    public var lastSequence: Int32 = -1
    public var lastTimestamp: Int64 = -1
    public var coordinatorEpoch: Int32 = 0
    public var currentTxnStartOffset: Int64 = -1
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int64(&producerId)
      try c.int32(&producerEpoch)
      try c.int32(&lastSequence)
      try c.int64(&lastTimestamp)
      try c.int32(&coordinatorEpoch)
      try c.int64(&currentTxnStartOffset)
      try c.tags(&unknownTags)
    }
  }
}
