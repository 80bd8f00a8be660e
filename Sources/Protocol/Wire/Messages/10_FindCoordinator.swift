// Written by scripts/generate-messages. Change that script, not this file.

public struct FindCoordinatorRequest: RequestMessage {
  public typealias Response = FindCoordinatorResponse
  public static let apiKey = ApiKey.findCoordinator
  public static let versions = Versions(0...6, flexibleFrom: 3)

  public var key: String = ""
  public var keyType: Int8 = 0
  public var coordinatorKeys: [String] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version <= 3 { try c.string(&key) }
    if c.version >= 1 { try c.int8(&keyType) }
    if c.version >= 4 { try c.strings(&coordinatorKeys) }
    try c.tags(&unknownTags)
  }
}

public struct FindCoordinatorResponse: ThrottledResponse {
  public typealias Request = FindCoordinatorRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = ""
  public var nodeId: Int32 = 0
  public var host: String = ""
  public var port: Int32 = 0
  public var coordinators: [Coordinator] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version >= 1 { try c.int32(&throttleTimeMs) }
    if c.version <= 3 { try c.errorCode(&errorCode) }
    if c.version >= 1, c.version <= 3 { try c.nullableString(&errorMessage) }
    if c.version <= 3 { try c.int32(&nodeId) }
    if c.version <= 3 { try c.string(&host) }
    if c.version <= 3 { try c.int32(&port) }
    if c.version >= 4 { try c.structures(&coordinators) }
    try c.tags(&unknownTags)
  }

  public struct Coordinator: WireStruct {
    public var key: String = ""
    public var nodeId: Int32 = 0
    public var host: String = ""
    public var port: Int32 = 0
    public var errorCode: Int16 = 0
    public var errorMessage: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&key)
      try c.int32(&nodeId)
      try c.string(&host)
      try c.int32(&port)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.tags(&unknownTags)
    }
  }
}
