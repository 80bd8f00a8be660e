// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct DeleteTopicsRequest: RequestMessage {
  public typealias Response = DeleteTopicsResponse
  public static let apiKey = ApiKey.deleteTopics
  public static let versions = Versions(1...6, flexibleFrom: 4)

  public var topics: [DeleteTopicState] = []
  public var topicNames: [String] = []
  public var timeoutMs: Int32 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version >= 6 { try c.structures(&topics) }
    if c.version <= 5 { try c.strings(&topicNames) }
    try c.int32(&timeoutMs)
    try c.tags(&unknownTags)
  }

  public struct DeleteTopicState: WireStruct {
    public var name: String? = nil
    public var topicId: UUID128 = .zero
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.nullableString(&name)
      try c.uuid(&topicId)
      try c.tags(&unknownTags)
    }
  }
}

public struct DeleteTopicsResponse: ThrottledResponse {
  public typealias Request = DeleteTopicsRequest

  public var throttleTimeMs: Int32 = 0
  public var responses: [DeletableTopicResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&responses)
    try c.tags(&unknownTags)
  }

  public struct DeletableTopicResult: WireStruct {
    public var name: String? = ""
    public var topicId: UUID128 = .zero
    public var errorCode: Int16 = 0
    public var errorMessage: String? = nil
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      if c.version <= 5 { try c.string(orEmpty: &name) }
      if c.version >= 6 { try c.nullableString(&name) }
      if c.version >= 6 { try c.uuid(&topicId) }
      try c.errorCode(&errorCode)
      if c.version >= 5 { try c.nullableString(&errorMessage) }
      try c.tags(&unknownTags)
    }
  }
}
