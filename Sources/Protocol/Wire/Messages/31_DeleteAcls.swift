// Written by scripts/generate-messages. Change that script, not this file.

public struct DeleteAclsRequest: RequestMessage {
  public typealias Response = DeleteAclsResponse
  public static let apiKey = ApiKey.deleteAcls
  public static let versions = Versions(1...3, flexibleFrom: 2)

  public var filters: [DeleteAclsFilter] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&filters)
    try c.tags(&unknownTags)
  }

  public struct DeleteAclsFilter: WireStruct {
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
}

public struct DeleteAclsResponse: ThrottledResponse {
  public typealias Request = DeleteAclsRequest

  public var throttleTimeMs: Int32 = 0
  public var filterResults: [DeleteAclsFilterResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&filterResults)
    try c.tags(&unknownTags)
  }

  public struct DeleteAclsFilterResult: WireStruct {
    public var errorCode: Int16 = 0
    public var errorMessage: String? = ""
    public var matchingAcls: [DeleteAclsMatchingAcl] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.structures(&matchingAcls)
      try c.tags(&unknownTags)
    }
  }

  public struct DeleteAclsMatchingAcl: WireStruct {
    public var errorCode: Int16 = 0
    public var errorMessage: String? = ""
    public var resourceType: Int8 = 0
    public var resourceName: String = ""
    public var patternType: Int8 = 3
    public var principal: String = ""
    public var host: String = ""
    public var operation: Int8 = 0
    public var permissionType: Int8 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.int8(&resourceType)
      try c.string(&resourceName)
      try c.int8(&patternType)
      try c.string(&principal)
      try c.string(&host)
      try c.int8(&operation)
      try c.int8(&permissionType)
      try c.tags(&unknownTags)
    }
  }
}
