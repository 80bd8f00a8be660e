// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct DeleteShareGroupStateRequest: RequestMessage {
  public typealias Response = DeleteShareGroupStateResponse
  public static let apiKey = ApiKey.deleteShareGroupState
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var groupId: String = ""
  public var topics: [DeleteStateData] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct DeleteStateData: WireStruct {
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
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partition)
      try c.tags(&unknownTags)
    }
  }
}

public struct DeleteShareGroupStateResponse: ResponseMessage {
  public typealias Request = DeleteShareGroupStateRequest

  public var results: [DeleteStateResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&results)
    try c.tags(&unknownTags)
  }

  public struct DeleteStateResult: WireStruct {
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
