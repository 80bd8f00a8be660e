// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct InitializeShareGroupStateRequest: RequestMessage {
  public typealias Response = InitializeShareGroupStateResponse
  public static let apiKey = ApiKey.initializeShareGroupState
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var groupId: String = ""
  public var topics: [InitializeStateData] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct InitializeStateData: WireStruct {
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
    public var startOffset: Int64 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partition)
      try c.int32(&stateEpoch)
      try c.int64(&startOffset)
      try c.tags(&unknownTags)
    }
  }
}

public struct InitializeShareGroupStateResponse: ResponseMessage {
  public typealias Request = InitializeShareGroupStateRequest

  public var results: [InitializeStateResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&results)
    try c.tags(&unknownTags)
  }

  public struct InitializeStateResult: WireStruct {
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

  public typealias PartitionResult = WriteShareGroupStateResponse.PartitionResult
}
