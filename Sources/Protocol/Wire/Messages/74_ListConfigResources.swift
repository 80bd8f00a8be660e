// Written by scripts/generate-messages. Change that script, not this file.

public struct ListConfigResourcesRequest: RequestMessage {
  public typealias Response = ListConfigResourcesResponse
  public static let apiKey = ApiKey.listConfigResources
  public static let versions = Versions(0...1, flexibleFrom: 0)

  public var resourceTypes: [Int8] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version >= 1 { try c.int8s(&resourceTypes) }
    try c.tags(&unknownTags)
  }
}

public struct ListConfigResourcesResponse: ThrottledResponse {
  public typealias Request = ListConfigResourcesRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var configResources: [ConfigResource] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.structures(&configResources)
    try c.tags(&unknownTags)
  }

  public struct ConfigResource: WireStruct {
    public var resourceName: String = ""
    public var resourceType: Int8 = 16
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&resourceName)
      if c.version >= 1 { try c.int8(&resourceType) }
      try c.tags(&unknownTags)
    }
  }
}
