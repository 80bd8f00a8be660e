// Written by scripts/generate-messages. Change that script, not this file.

/// SaslHandshake request (API key 17), versions 0–1.
public struct SaslHandshakeRequest: RequestMessage {
  public typealias Response = SaslHandshakeResponse
  public static let name = "SaslHandshakeRequest"
  public static let apiKey = ApiKey.saslHandshake
  public static let validVersions: ClosedRange<Int16> = 0...1
  public static let firstFlexibleVersion: Int16? = nil

  public var mechanism: String = ""

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&mechanism)
  }
}

/// SaslHandshake response (API key 17), versions 0–1.
public struct SaslHandshakeResponse: ResponseMessage {
  public static let name = "SaslHandshakeResponse"
  public static let apiKey = ApiKey.saslHandshake
  public static let validVersions: ClosedRange<Int16> = 0...1
  public static let firstFlexibleVersion: Int16? = nil

  public var errorCode: Int16 = 0
  public var mechanisms: [String] = []

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.errorCode(&errorCode)
    try c.strings(&mechanisms)
  }
}
