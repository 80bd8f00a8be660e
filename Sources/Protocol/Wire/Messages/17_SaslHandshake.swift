// Written by scripts/generate-messages. Change that script, not this file.

public struct SaslHandshakeRequest: RequestMessage {
  public typealias Response = SaslHandshakeResponse
  public static let apiKey = ApiKey.saslHandshake
  public static let versions = Versions(0...1, flexibleFrom: nil)

  public var mechanism: String = ""

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&mechanism)
  }
}

public struct SaslHandshakeResponse: ResponseMessage {
  public typealias Request = SaslHandshakeRequest

  public var errorCode: Int16 = 0
  public var mechanisms: [String] = []

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.errorCode(&errorCode)
    try c.strings(&mechanisms)
  }
}
