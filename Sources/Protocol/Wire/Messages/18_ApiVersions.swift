// Written by scripts/generate-messages. Change that script, not this file.

public struct ApiVersionsRequest: RequestMessage {
  public typealias Response = ApiVersionsResponse
  public static let apiKey = ApiKey.apiVersions
  public static let versions = Versions(0...4, flexibleFrom: 3)

  public var clientSoftwareName: String = ""
  public var clientSoftwareVersion: String = ""
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version >= 3 { try c.string(&clientSoftwareName) }
    if c.version >= 3 { try c.string(&clientSoftwareVersion) }
    try c.tags(&unknownTags)
  }
}

public struct ApiVersionsResponse: ThrottledResponse {
  public typealias Request = ApiVersionsRequest

  public var errorCode: Int16 = 0
  public var apiKeys: [ApiVersion] = []
  public var throttleTimeMs: Int32 = 0
  public var supportedFeatures: [SupportedFeatureKey] = []
  public var finalizedFeaturesEpoch: Int64 = -1
  public var finalizedFeatures: [FinalizedFeatureKey] = []
  public var zkMigrationReady: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.errorCode(&errorCode)
    try c.structures(&apiKeys)
    if c.version >= 1 { try c.int32(&throttleTimeMs) }
    try c.beginTags()
    if c.tag(0, when: !supportedFeatures.isEmpty) {
      try c.structures(&supportedFeatures)
      try c.endTag()
    }
    if c.tag(1, when: finalizedFeaturesEpoch != -1) {
      try c.int64(&finalizedFeaturesEpoch)
      try c.endTag()
    }
    if c.tag(2, when: !finalizedFeatures.isEmpty) {
      try c.structures(&finalizedFeatures)
      try c.endTag()
    }
    if c.tag(3, when: zkMigrationReady) {
      try c.bool(&zkMigrationReady)
      try c.endTag()
    }
    try c.endTags(&unknownTags)
  }

  public struct ApiVersion: WireStruct {
    public var apiKey: Int16 = 0
    public var minVersion: Int16 = 0
    public var maxVersion: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int16(&apiKey)
      try c.int16(&minVersion)
      try c.int16(&maxVersion)
      try c.tags(&unknownTags)
    }
  }

  public struct SupportedFeatureKey: WireStruct {
    public var name: String = ""
    public var minVersion: Int16 = 0
    public var maxVersion: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.int16(&minVersion)
      try c.int16(&maxVersion)
      try c.tags(&unknownTags)
    }
  }

  public struct FinalizedFeatureKey: WireStruct {
    public var name: String = ""
    public var maxVersionLevel: Int16 = 0
    public var minVersionLevel: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.int16(&maxVersionLevel)
      try c.int16(&minVersionLevel)
      try c.tags(&unknownTags)
    }
  }
}
