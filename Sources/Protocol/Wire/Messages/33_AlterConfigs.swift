// Written by scripts/generate-messages. Change that script, not this file.

public struct AlterConfigsRequest: RequestMessage {
  public typealias Response = AlterConfigsResponse
  public static let apiKey = ApiKey.alterConfigs
  public static let versions = Versions(0...2, flexibleFrom: 2)

  public var resources: [AlterConfigsResource] = []
  public var validateOnly: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&resources)
    try c.bool(&validateOnly)
    try c.tags(&unknownTags)
  }

  public struct AlterConfigsResource: WireStruct {
    public var resourceType: Int8 = 0
    public var resourceName: String = ""
    public var configs: [AlterableConfig] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int8(&resourceType)
      try c.string(&resourceName)
      try c.structures(&configs)
      try c.tags(&unknownTags)
    }
  }

  public struct AlterableConfig: WireStruct {
    public var name: String = ""
    public var value: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.nullableString(&value)
      try c.tags(&unknownTags)
    }
  }
}

public struct AlterConfigsResponse: ThrottledResponse {
  public typealias Request = AlterConfigsRequest

  public var throttleTimeMs: Int32 = 0
  public var responses: [AlterConfigsResourceResponse] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&responses)
    try c.tags(&unknownTags)
  }

  public struct AlterConfigsResourceResponse: WireStruct {
    public var errorCode: Int16 = 0
    public var errorMessage: String? = ""
    public var resourceType: Int8 = 0
    public var resourceName: String = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.int8(&resourceType)
      try c.string(&resourceName)
      try c.tags(&unknownTags)
    }
  }
}
