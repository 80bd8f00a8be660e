// Written by scripts/generate-messages. Change that script, not this file.

public struct CreateAclsRequest: RequestMessage {
  public typealias Response = CreateAclsResponse
  public static let apiKey = ApiKey.createAcls
  public static let versions = Versions(1...3, flexibleFrom: 2)

  public var creations: [AclCreation] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&creations)
    try c.tags(&unknownTags)
  }

  public struct AclCreation: WireStruct {
    public var resourceType: Int8 = 0
    public var resourceName: String = ""
    public var resourcePatternType: Int8 = 3
    public var principal: String = ""
    public var host: String = ""
    public var operation: Int8 = 0
    public var permissionType: Int8 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int8(&resourceType)
      try c.string(&resourceName)
      try c.int8(&resourcePatternType)
      try c.string(&principal)
      try c.string(&host)
      try c.int8(&operation)
      try c.int8(&permissionType)
      try c.tags(&unknownTags)
    }
  }
}

public struct CreateAclsResponse: ThrottledResponse {
  public typealias Request = CreateAclsRequest

  public var throttleTimeMs: Int32 = 0
  public var results: [AclCreationResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&results)
    try c.tags(&unknownTags)
  }

  public struct AclCreationResult: WireStruct {
    public var errorCode: Int16 = 0
    public var errorMessage: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.tags(&unknownTags)
    }
  }
}
