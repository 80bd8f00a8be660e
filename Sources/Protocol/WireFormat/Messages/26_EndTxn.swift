// Written by scripts/generate-messages. Change that script, not this file.

public struct EndTxnRequest: RequestMessage {
  public typealias Response = EndTxnResponse
  public static let apiKey = ApiKey.endTxn
  public static let versions = Versions(0...5, flexibleFrom: 3)

  public var transactionalId: String = ""
  public var producerId: Int64 = 0
  public var producerEpoch: Int16 = 0
  public var committed: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&transactionalId)
    try c.int64(&producerId)
    try c.int16(&producerEpoch)
    try c.bool(&committed)
    try c.tags(&unknownTags)
  }
}

public struct EndTxnResponse: ThrottledResponse {
  public typealias Request = EndTxnRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var producerId: Int64 = -1
  public var producerEpoch: Int16 = -1
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    if c.version >= 5 { try c.int64(&producerId) }
    if c.version >= 5 { try c.int16(&producerEpoch) }
    try c.tags(&unknownTags)
  }
}
