// Written by scripts/generate-messages. Change that script, not this file.

public struct UnregisterBrokerRequest: RequestMessage {
  public typealias Response = UnregisterBrokerResponse
  public static let apiKey = ApiKey.unregisterBroker
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var brokerId: Int32 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&brokerId)
    try c.tags(&unknownTags)
  }
}

public struct UnregisterBrokerResponse: ThrottledResponse {
  public typealias Request = UnregisterBrokerRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = ""
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.tags(&unknownTags)
  }
}
