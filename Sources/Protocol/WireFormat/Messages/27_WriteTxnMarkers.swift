// Written by scripts/generate-messages. Change that script, not this file.

public struct WriteTxnMarkersRequest: RequestMessage {
  public typealias Response = WriteTxnMarkersResponse
  public static let apiKey = ApiKey.writeTxnMarkers
  public static let versions = Versions(1...2, flexibleFrom: 1)

  public var markers: [WritableTxnMarker] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&markers)
    try c.tags(&unknownTags)
  }

  public struct WritableTxnMarker: WireStruct {
    public var producerId: Int64 = 0
    public var producerEpoch: Int16 = 0
    public var transactionResult: Bool = false
    public var topics: [WritableTxnMarkerTopic] = []
    public var coordinatorEpoch: Int32 = 0
    public var transactionVersion: Int8 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int64(&producerId)
      try c.int16(&producerEpoch)
      try c.bool(&transactionResult)
      try c.structures(&topics)
      try c.int32(&coordinatorEpoch)
      if c.version >= 2 { try c.int8(&transactionVersion) }
      try c.tags(&unknownTags)
    }
  }

  public struct WritableTxnMarkerTopic: WireStruct {
    public var name: String = ""
    public var partitionIndexes: [Int32] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.int32s(&partitionIndexes)
      try c.tags(&unknownTags)
    }
  }
}

public struct WriteTxnMarkersResponse: ResponseMessage {
  public typealias Request = WriteTxnMarkersRequest

  public var markers: [WritableTxnMarkerResult] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&markers)
    try c.tags(&unknownTags)
  }

  public struct WritableTxnMarkerResult: WireStruct {
    public var producerId: Int64 = 0
    public var topics: [WritableTxnMarkerTopicResult] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int64(&producerId)
      try c.structures(&topics)
      try c.tags(&unknownTags)
    }
  }

  public struct WritableTxnMarkerTopicResult: WireStruct {
    public var name: String = ""
    public var partitions: [WritableTxnMarkerPartitionResult] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct WritableTxnMarkerPartitionResult: WireStruct {
    public var partitionIndex: Int32 = 0
    public var errorCode: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      try c.tags(&unknownTags)
    }
  }
}
