// Written by scripts/generate-messages. Change that script, not this file.

public struct HeartbeatRequest: RequestMessage {
  public typealias Response = HeartbeatResponse
  public static let apiKey = ApiKey.heartbeat
  public static let versions = Versions(0...4, flexibleFrom: 4)

  public var groupId: String = ""
  public var generationId: Int32 = 0
  public var memberId: String = ""
  public var groupInstanceId: String? = nil
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.int32(&generationId)
    try c.string(&memberId)
    if c.version >= 3 { try c.nullableString(&groupInstanceId) }
    try c.tags(&unknownTags)
  }
}

public struct HeartbeatResponse: ThrottledResponse {
  public typealias Request = HeartbeatRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version >= 1 { try c.int32(&throttleTimeMs) }
    try c.errorCode(&errorCode)
    try c.tags(&unknownTags)
  }
}
