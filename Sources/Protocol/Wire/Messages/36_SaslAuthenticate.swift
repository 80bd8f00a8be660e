// Written by scripts/generate-messages. Change that script, not this file.

/// SaslAuthenticate request (API key 36), versions 0–2, flexible from 2.
public struct SaslAuthenticateRequest: RequestMessage {
  public typealias Response = SaslAuthenticateResponse
  public static let name = "SaslAuthenticateRequest"
  public static let apiKey = ApiKey.saslAuthenticate
  public static let validVersions: ClosedRange<Int16> = 0...2
  public static let firstFlexibleVersion: Int16? = 2

  public var authBytes: [UInt8] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.bytes(&authBytes)
    try c.beginTags()
    try c.endTags(&unknownTags)
  }
}

/// SaslAuthenticate response (API key 36), versions 0–2, flexible from 2.
public struct SaslAuthenticateResponse: ResponseMessage {
  public static let name = "SaslAuthenticateResponse"
  public static let apiKey = ApiKey.saslAuthenticate
  public static let validVersions: ClosedRange<Int16> = 0...2
  public static let firstFlexibleVersion: Int16? = 2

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
    try c.beginTags()
    try c.endTags(&unknownTags)
  }
}
