// Written by scripts/generate-messages. Change that script, not this file.

/// DescribeUserScramCredentials request (API key 50), versions 0, flexible from 0.
public struct DescribeUserScramCredentialsRequest: RequestMessage {
  public typealias Response = DescribeUserScramCredentialsResponse
  public static let name = "DescribeUserScramCredentialsRequest"
  public static let apiKey = ApiKey.describeUserScramCredentials
  public static let validVersions: ClosedRange<Int16> = 0...0
  public static let firstFlexibleVersion: Int16? = 0

  public var users: [UserName]? = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableStructures(&users)
    try c.beginTags()
    try c.endTags(&unknownTags)
  }

  public struct UserName: WireStruct {
    public var name: String = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.beginTags()
      try c.endTags(&unknownTags)
    }
  }
}

/// DescribeUserScramCredentials response (API key 50), versions 0, flexible from 0.
public struct DescribeUserScramCredentialsResponse: ThrottledResponse {
  public static let name = "DescribeUserScramCredentialsResponse"
  public static let apiKey = ApiKey.describeUserScramCredentials
  public static let validVersions: ClosedRange<Int16> = 0...0
  public static let firstFlexibleVersion: Int16? = 0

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
    try c.beginTags()
    try c.endTags(&unknownTags)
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
      try c.beginTags()
      try c.endTags(&unknownTags)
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
      try c.beginTags()
      try c.endTags(&unknownTags)
    }
  }
}
