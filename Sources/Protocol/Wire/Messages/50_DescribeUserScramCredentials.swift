// Written by scripts/generate-messages. Change that script, not this file.

public struct DescribeUserScramCredentialsRequest: RequestMessage {
  public typealias Response = DescribeUserScramCredentialsResponse
  public static let apiKey = ApiKey.describeUserScramCredentials
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var users: [UserName]? = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableStructures(&users)
    try c.tags(&unknownTags)
  }

  public struct UserName: WireStruct {
    public var name: String = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.tags(&unknownTags)
    }
  }
}

public struct DescribeUserScramCredentialsResponse: ThrottledResponse {
  public typealias Request = DescribeUserScramCredentialsRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = ""
  public var results: [DescribeUserScramCredentialsResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.structures(&results)
    try c.tags(&unknownTags)
  }

  public struct DescribeUserScramCredentialsResult: WireStruct {
    public var user: String = ""
    public var errorCode: Int16 = 0
    public var errorMessage: String? = ""
    public var credentialInfos: [CredentialInfo] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&user)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.structures(&credentialInfos)
      try c.tags(&unknownTags)
    }
  }

  public struct CredentialInfo: WireStruct {
    public var mechanism: Int8 = 0
    public var iterations: Int32 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int8(&mechanism)
      try c.int32(&iterations)
      try c.tags(&unknownTags)
    }
  }
}
