// Written by scripts/generate-messages. Change that script, not this file.

public struct AddPartitionsToTxnRequest: RequestMessage {
  public typealias Response = AddPartitionsToTxnResponse
  public static let apiKey = ApiKey.addPartitionsToTxn
  public static let versions = Versions(0...5, flexibleFrom: 3)

  public var transactions: [AddPartitionsToTxnTransaction] = []
  public var v3AndBelowTransactionalId: String = ""
  public var v3AndBelowProducerId: Int64 = 0
  public var v3AndBelowProducerEpoch: Int16 = 0
  public var v3AndBelowTopics: [AddPartitionsToTxnTopic] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    if c.version >= 4 { try c.structures(&transactions) }
    if c.version <= 3 { try c.string(&v3AndBelowTransactionalId) }
    if c.version <= 3 { try c.int64(&v3AndBelowProducerId) }
    if c.version <= 3 { try c.int16(&v3AndBelowProducerEpoch) }
    if c.version <= 3 { try c.structures(&v3AndBelowTopics) }
    try c.tags(&unknownTags)
  }

  public struct AddPartitionsToTxnTopic: WireStruct {
    public var name: String = ""
    public var partitions: [Int32] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.int32s(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct AddPartitionsToTxnTransaction: WireStruct {
    public var transactionalId: String = ""
    public var producerId: Int64 = 0
    public var producerEpoch: Int16 = 0
    public var verifyOnly: Bool = false
    public var topics: [AddPartitionsToTxnTopic] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&transactionalId)
      try c.int64(&producerId)
      try c.int16(&producerEpoch)
      try c.bool(&verifyOnly)
      try c.structures(&topics)
      try c.tags(&unknownTags)
    }
  }
}

public struct AddPartitionsToTxnResponse: ThrottledResponse {
  public typealias Request = AddPartitionsToTxnRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var resultsByTransaction: [AddPartitionsToTxnResult] = []
  public var resultsByTopicV3AndBelow: [AddPartitionsToTxnTopicResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    if c.version >= 4 { try c.errorCode(&errorCode) }
    if c.version >= 4 { try c.structures(&resultsByTransaction) }
    if c.version <= 3 { try c.structures(&resultsByTopicV3AndBelow) }
    try c.tags(&unknownTags)
  }

  public struct AddPartitionsToTxnTopicResult: WireStruct {
    public var name: String = ""
    public var resultsByPartition: [AddPartitionsToTxnPartitionResult] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.structures(&resultsByPartition)
      try c.tags(&unknownTags)
    }
  }

  public struct AddPartitionsToTxnPartitionResult: WireStruct {
    public var partitionIndex: Int32 = 0
    public var partitionErrorCode: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&partitionErrorCode)
      try c.tags(&unknownTags)
    }
  }

  public struct AddPartitionsToTxnResult: WireStruct {
    public var transactionalId: String = ""
    public var topicResults: [AddPartitionsToTxnTopicResult] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&transactionalId)
      try c.structures(&topicResults)
      try c.tags(&unknownTags)
    }
  }
}
