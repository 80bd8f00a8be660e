// Written by scripts/generate-messages. Change that script, not this file.

public struct EnvelopeRequest: RequestMessage {
  public typealias Response = EnvelopeResponse
  public static let apiKey = ApiKey.envelope
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var requestData: [UInt8] = []
  public var requestPrincipal: [UInt8]? = []
  public var clientHostAddress: [UInt8] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.bytes(&requestData)
    try c.nullableBytes(&requestPrincipal)
    try c.bytes(&clientHostAddress)
    try c.tags(&unknownTags)
  }
}

public struct EnvelopeResponse: ResponseMessage {
  public typealias Request = EnvelopeRequest

  public var responseData: [UInt8]? = nil
  public var errorCode: Int16 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableBytes(&responseData)
    try c.errorCode(&errorCode)
    try c.tags(&unknownTags)
  }
}
