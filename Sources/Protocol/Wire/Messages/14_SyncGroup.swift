// Written by scripts/generate-messages. Change that script, not this file.

public struct SyncGroupRequest: RequestMessage {
  public typealias Response = SyncGroupResponse
  public static let apiKey = ApiKey.syncGroup
  public static let versions = Versions(0...5, flexibleFrom: 4)

  public var groupId: String = ""
  public var generationId: Int32 = 0
  public var memberId: String = ""
  public var groupInstanceId: String? = nil
  public var protocolType: String? = nil
  public var protocolName: String? = nil
  public var assignments: [SyncGroupRequestAssignment] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.int32(&generationId)
    try c.string(&memberId)
    if c.version >= 3 { try c.nullableString(&groupInstanceId) }
    if c.version >= 5 { try c.nullableString(&protocolType) }
    if c.version >= 5 { try c.nullableString(&protocolName) }
    try c.structures(&assignments)
    try c.tags(&unknownTags)
  }

  public struct SyncGroupRequestAssignment: WireStruct {
    public var memberId: String = ""
    public var assignment: [UInt8] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&memberId)
      try c.bytes(&assignment)
      try c.tags(&unknownTags)
    }
  }
}

public struct SyncGroupResponse: ThrottledResponse {
  public typealias Request = SyncGroupRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var protocolType: String? = nil
  public var protocolName: String? = nil
  public var assignment: [UInt8] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version >= 1 { try c.int32(&throttleTimeMs) }
    try c.errorCode(&errorCode)
    if c.version >= 5 { try c.nullableString(&protocolType) }
    if c.version >= 5 { try c.nullableString(&protocolName) }
    try c.bytes(&assignment)
    try c.tags(&unknownTags)
  }
}
