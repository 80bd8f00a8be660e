// Written by scripts/generate-messages. Change that script, not this file.

public struct DescribeTransactionsRequest: RequestMessage {
  public typealias Response = DescribeTransactionsResponse
  public static let apiKey = ApiKey.describeTransactions
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var transactionalIds: [String] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.strings(&transactionalIds)
    try c.tags(&unknownTags)
  }
}

public struct DescribeTransactionsResponse: ThrottledResponse {
  public typealias Request = DescribeTransactionsRequest

  public var throttleTimeMs: Int32 = 0
  public var transactionStates: [TransactionState] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.structures(&transactionStates)
    try c.tags(&unknownTags)
  }

  public struct TransactionState: WireStruct {
    public var errorCode: Int16 = 0
    public var transactionalId: String = ""
    public var transactionState: String = ""
    public var transactionTimeoutMs: Int32 = 0
    public var transactionStartTimeMs: Int64 = 0
    public var producerId: Int64 = 0
    public var producerEpoch: Int16 = 0
    public var topics: [TopicData] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.errorCode(&errorCode)
      try c.string(&transactionalId)
      try c.string(&transactionState)
      try c.int32(&transactionTimeoutMs)
      try c.int64(&transactionStartTimeMs)
      try c.int64(&producerId)
      try c.int16(&producerEpoch)
      try c.structures(&topics)
      try c.tags(&unknownTags)
    }
  }

  public struct TopicData: WireStruct {
    public var topic: String = ""
    public var partitions: [Int32] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topic)
      try c.int32s(&partitions)
      try c.tags(&unknownTags)
    }
  }
}
