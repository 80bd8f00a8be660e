// Written by scripts/generate-messages. Change that script, not this file.

public struct AllocateProducerIdsRequest: RequestMessage {
  public typealias Response = AllocateProducerIdsResponse
  public static let apiKey = ApiKey.allocateProducerIds
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var brokerId: Int32 = 0
  public var brokerEpoch: Int64 = -1
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&brokerId)
    try c.int64(&brokerEpoch)
    try c.tags(&unknownTags)
  }
}

public struct AllocateProducerIdsResponse: ThrottledResponse {
  public typealias Request = AllocateProducerIdsRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var producerIdStart: Int64 = 0
  public var producerIdLen: Int32 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.int64(&producerIdStart)
    try c.int32(&producerIdLen)
    try c.tags(&unknownTags)
  }
}
