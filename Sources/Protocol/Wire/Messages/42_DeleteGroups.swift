// Written by scripts/generate-messages. Change that script, not this file.

public struct DeleteGroupsRequest: RequestMessage {
  public typealias Response = DeleteGroupsResponse
  public static let apiKey = ApiKey.deleteGroups
  public static let versions = Versions(0...2, flexibleFrom: 2)

  public var groupsNames: [String] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.strings(&groupsNames)
    try c.tags(&unknownTags)
  }
}

public struct DeleteGroupsResponse: ThrottledResponse {
  public typealias Request = DeleteGroupsRequest

  public var throttleTimeMs: Int32 = 0
  public var results: [DeletableGroupResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&results)
    try c.tags(&unknownTags)
  }

  public struct DeletableGroupResult: WireStruct {
    public var groupId: String = ""
    public var errorCode: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&groupId)
      try c.errorCode(&errorCode)
      try c.tags(&unknownTags)
    }
  }
}
