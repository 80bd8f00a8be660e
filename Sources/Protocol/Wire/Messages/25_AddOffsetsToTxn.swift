// Written by scripts/generate-messages. Change that script, not this file.

public struct AddOffsetsToTxnRequest: RequestMessage {
  public typealias Response = AddOffsetsToTxnResponse
  public static let apiKey = ApiKey.addOffsetsToTxn
  public static let versions = Versions(0...4, flexibleFrom: 3)

  public var transactionalId: String = ""
  public var producerId: Int64 = 0
  public var producerEpoch: Int16 = 0
  public var groupId: String = ""
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&transactionalId)
    try c.int64(&producerId)
    try c.int16(&producerEpoch)
    try c.string(&groupId)
    try c.tags(&unknownTags)
  }
}

public struct AddOffsetsToTxnResponse: ThrottledResponse {
  public typealias Request = AddOffsetsToTxnRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.tags(&unknownTags)
  }
}
