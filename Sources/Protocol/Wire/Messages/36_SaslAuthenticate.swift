// Written by scripts/generate-messages. Change that script, not this file.

public struct SaslAuthenticateRequest: RequestMessage {
  public typealias Response = SaslAuthenticateResponse
  public static let apiKey = ApiKey.saslAuthenticate
  public static let versions = Versions(0...2, flexibleFrom: 2)

  public var authBytes: [UInt8] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.bytes(&authBytes)
    try c.tags(&unknownTags)
  }
}

public struct SaslAuthenticateResponse: ResponseMessage {
  public typealias Request = SaslAuthenticateRequest

  public var errorCode: Int16 = 0
  public var errorMessage: String? = ""
  public var authBytes: [UInt8] = []
  public var sessionLifetimeMs: Int64 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.bytes(&authBytes)
    if c.version >= 1 { try c.int64(&sessionLifetimeMs) }
    try c.tags(&unknownTags)
  }
}
