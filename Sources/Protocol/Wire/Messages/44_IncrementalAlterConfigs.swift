// Written by scripts/generate-messages. Change that script, not this file.

public struct IncrementalAlterConfigsRequest: RequestMessage {
  public typealias Response = IncrementalAlterConfigsResponse
  public static let apiKey = ApiKey.incrementalAlterConfigs
  public static let versions = Versions(0...1, flexibleFrom: 1)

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
    public var configOperation: Int8 = 0
    public var value: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.int8(&configOperation)
      try c.nullableString(&value)
      try c.tags(&unknownTags)
    }
  }
}

public struct IncrementalAlterConfigsResponse: ThrottledResponse {
  public typealias Request = IncrementalAlterConfigsRequest

  public var throttleTimeMs: Int32 = 0
  public var responses: [AlterConfigsResourceResponse] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&responses)
    try c.tags(&unknownTags)
  }

  public typealias AlterConfigsResourceResponse = AlterConfigsResponse.AlterConfigsResourceResponse
}
