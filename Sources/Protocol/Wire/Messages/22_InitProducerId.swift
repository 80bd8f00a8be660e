// Written by scripts/generate-messages. Change that script, not this file.

public struct InitProducerIdRequest: RequestMessage {
  public typealias Response = InitProducerIdResponse
  public static let apiKey = ApiKey.initProducerId
  public static let versions = Versions(0...6, flexibleFrom: 2)

  public var transactionalId: String? = ""
  public var transactionTimeoutMs: Int32 = 0
  public var producerId: Int64 = -1
  public var producerEpoch: Int16 = -1
  public var enable2Pc: Bool = false
  public var keepPreparedTxn: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableString(&transactionalId)
    try c.int32(&transactionTimeoutMs)
    if c.version >= 3 { try c.int64(&producerId) }
    if c.version >= 3 { try c.int16(&producerEpoch) }
    if c.version >= 6 { try c.bool(&enable2Pc) }
    if c.version >= 6 { try c.bool(&keepPreparedTxn) }
    try c.tags(&unknownTags)
  }
}

public struct InitProducerIdResponse: ThrottledResponse {
  public typealias Request = InitProducerIdRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var producerId: Int64 = -1
  public var producerEpoch: Int16 = 0
  public var ongoingTxnProducerId: Int64 = -1
  public var ongoingTxnProducerEpoch: Int16 = -1
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.int64(&producerId)
    try c.int16(&producerEpoch)
    if c.version >= 6 { try c.int64(&ongoingTxnProducerId) }
    if c.version >= 6 { try c.int16(&ongoingTxnProducerEpoch) }
    try c.tags(&unknownTags)
  }
}
