// Written by scripts/generate-messages. Change that script, not this file.

/// A value in `__transaction_state`.
public struct TransactionLogValue: Message {
  public static let versions = Versions(0...1, flexibleFrom: 1)

  public var producerId: Int64 = 0
  public var previousProducerId: Int64 = -1
  public var nextProducerId: Int64 = -1
  public var producerEpoch: Int16 = 0
  public var nextProducerEpoch: Int16 = -1
  public var transactionTimeoutMs: Int32 = 0
  public var transactionStatus: Int8 = 0
  public var transactionPartitions: [PartitionsSchema]? = []
  public var transactionLastUpdateTimestampMs: Int64 = 0
  public var transactionStartTimestampMs: Int64 = 0
  public var clientTransactionVersion: Int16 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int64(&producerId)
    try c.int16(&producerEpoch)
    try c.int32(&transactionTimeoutMs)
    try c.int8(&transactionStatus)
    try c.nullableStructures(&transactionPartitions)
    try c.int64(&transactionLastUpdateTimestampMs)
    try c.int64(&transactionStartTimestampMs)
    try c.beginTags()
    if c.tag(0, when: previousProducerId != -1) {
      try c.int64(&previousProducerId)
      try c.endTag()
    }
    if c.tag(1, when: nextProducerId != -1) {
      try c.int64(&nextProducerId)
      try c.endTag()
    }
    if c.tag(2, when: clientTransactionVersion != 0) {
      try c.int16(&clientTransactionVersion)
      try c.endTag()
    }
    if c.tag(3, when: nextProducerEpoch != -1) {
      try c.int16(&nextProducerEpoch)
      try c.endTag()
    }
    try c.endTags(&unknownTags)
  }

  public struct PartitionsSchema: WireStruct {
    public var topic: String = ""
    public var partitionIds: [Int32] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topic)
      try c.int32s(&partitionIds)
      try c.tags(&unknownTags)
    }
  }
}
