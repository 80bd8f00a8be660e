// Written by scripts/generate-messages. Change that script, not this file.

public struct AlterUserScramCredentialsRequest: RequestMessage {
  public typealias Response = AlterUserScramCredentialsResponse
  public static let apiKey = ApiKey.alterUserScramCredentials
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var deletions: [ScramCredentialDeletion] = []
  public var upsertions: [ScramCredentialUpsertion] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&deletions)
    try c.structures(&upsertions)
    try c.tags(&unknownTags)
  }

  public struct ScramCredentialDeletion: WireStruct {
    public var name: String = ""
    public var mechanism: Int8 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.int8(&mechanism)
      try c.tags(&unknownTags)
    }
  }

  public struct ScramCredentialUpsertion: WireStruct {
    public var name: String = ""
    public var mechanism: Int8 = 0
    public var iterations: Int32 = 0
    public var salt: [UInt8] = []
    public var saltedPassword: [UInt8] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.int8(&mechanism)
      try c.int32(&iterations)
      try c.bytes(&salt)
      try c.bytes(&saltedPassword)
      try c.tags(&unknownTags)
    }
  }
}

public struct AlterUserScramCredentialsResponse: ThrottledResponse {
  public typealias Request = AlterUserScramCredentialsRequest

  public var throttleTimeMs: Int32 = 0
  public var results: [AlterUserScramCredentialsResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&results)
    try c.tags(&unknownTags)
  }

  public struct AlterUserScramCredentialsResult: WireStruct {
    public var user: String = ""
    public var errorCode: Int16 = 0
    public var errorMessage: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&user)
      try c.errorCode(&errorCode)
      try c.nullableString(&errorMessage)
      try c.tags(&unknownTags)
    }
  }
}
