// Written by scripts/generate-messages. Change that script, not this file.

public struct DescribeAclsRequest: RequestMessage {
  public typealias Response = DescribeAclsResponse
  public static let apiKey = ApiKey.describeAcls
  public static let versions = Versions(1...3, flexibleFrom: 2)

  public var resourceTypeFilter: Int8 = 0
  public var resourceNameFilter: String? = ""
  public var patternTypeFilter: Int8 = 3
  public var principalFilter: String? = ""
  public var hostFilter: String? = ""
  public var operation: Int8 = 0
  public var permissionType: Int8 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int8(&resourceTypeFilter)
    try c.nullableString(&resourceNameFilter)
    try c.int8(&patternTypeFilter)
    try c.nullableString(&principalFilter)
    try c.nullableString(&hostFilter)
    try c.int8(&operation)
    try c.int8(&permissionType)
    try c.tags(&unknownTags)
  }
}

public struct DescribeAclsResponse: ThrottledResponse {
  public typealias Request = DescribeAclsRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = ""
  public var resources: [DescribeAclsResource] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.structures(&resources)
    try c.tags(&unknownTags)
  }

  public struct DescribeAclsResource: WireStruct {
    public var resourceType: Int8 = 0
    public var resourceName: String = ""
    public var patternType: Int8 = 3
    public var acls: [AclDescription] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int8(&resourceType)
      try c.string(&resourceName)
      try c.int8(&patternType)
      try c.structures(&acls)
      try c.tags(&unknownTags)
    }
  }

  public struct AclDescription: WireStruct {
    public var principal: String = ""
    public var host: String = ""
    public var operation: Int8 = 0
    public var permissionType: Int8 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&principal)
      try c.string(&host)
      try c.int8(&operation)
      try c.int8(&permissionType)
      try c.tags(&unknownTags)
    }
  }
}
