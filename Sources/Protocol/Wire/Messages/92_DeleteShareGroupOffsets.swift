// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct DeleteShareGroupOffsetsRequest: RequestMessage {
  public typealias Response = DeleteShareGroupOffsetsResponse
  public static let apiKey = ApiKey.deleteShareGroupOffsets
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var groupId: String = ""
  public var topics: [DeleteShareGroupOffsetsRequestTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct DeleteShareGroupOffsetsRequestTopic: WireStruct {
    public var topicName: String = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topicName)
      try c.tags(&unknownTags)
    }
  }
}

public struct DeleteShareGroupOffsetsResponse: ThrottledResponse {
  public typealias Request = DeleteShareGroupOffsetsRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = nil
  public var responses: [DeleteShareGroupOffsetsResponseTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.structures(&responses)
    try c.tags(&unknownTags)
  }

  public struct DeleteShareGroupOffsetsResponseTopic: WireStruct {
    public var topicName: String = ""
    public var topicId: UUID128 = .zero
    public var errorCode: Int16 = 0
    public var errorMessage: String? = nil
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topicName)
      try c.uuid(&topicId)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.tags(&unknownTags)
    }
  }
}
