// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct DescribeQuorumRequest: RequestMessage {
  public typealias Response = DescribeQuorumResponse
  public static let apiKey = ApiKey.describeQuorum
  public static let versions = Versions(0...2, flexibleFrom: 0)

  public var topics: [TopicData] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&topics)
    try c.tags(&unknownTags)
  }

  public struct TopicData: WireStruct {
    public var topicName: String = ""
    public var partitions: [PartitionData] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topicName)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct PartitionData: WireStruct {
    public var partitionIndex: Int32 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.tags(&unknownTags)
    }
  }
}

public struct DescribeQuorumResponse: ResponseMessage {
  public typealias Request = DescribeQuorumRequest

  public var errorCode: Int16 = 0
  public var errorMessage: String? = ""
  public var topics: [TopicData] = []
  public var nodes: [Node] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.errorCode(&errorCode)
    if c.version >= 2 { try c.nullableString(&errorMessage) }
    try c.structures(&topics)
    if c.version >= 2 { try c.structures(&nodes) }
    try c.tags(&unknownTags)
  }

  public struct ReplicaState: WireStruct {
    public var replicaId: Int32 = 0
    public var replicaDirectoryId: UUID128 = .zero
    public var logEndOffset: Int64 = 0
    public var lastFetchTimestamp: Int64 = -1
    public var lastCaughtUpTimestamp: Int64 = -1
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&replicaId)
      if c.version >= 2 { try c.uuid(&replicaDirectoryId) }
      try c.int64(&logEndOffset)
      if c.version >= 1 { try c.int64(&lastFetchTimestamp) }
      if c.version >= 1 { try c.int64(&lastCaughtUpTimestamp) }
      try c.tags(&unknownTags)
    }
  }

  public struct TopicData: WireStruct {
    public var topicName: String = ""
    public var partitions: [PartitionData] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topicName)
      try c.structures(&partitions)
      try c.tags(&unknownTags)
    }
  }

  public struct PartitionData: WireStruct {
    public var partitionIndex: Int32 = 0
    public var errorCode: Int16 = 0
    public var errorMessage: String? = ""
    public var leaderId: Int32 = 0
    public var leaderEpoch: Int32 = 0
    public var highWatermark: Int64 = 0
    public var currentVoters: [ReplicaState] = []
    public var observers: [ReplicaState] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      if c.version >= 2 { try c.nullableString(&errorMessage) }
      try c.int32(&leaderId)
      try c.int32(&leaderEpoch)
      try c.int64(&highWatermark)
      try c.structures(&currentVoters)
      try c.structures(&observers)
      try c.tags(&unknownTags)
    }
  }

  public struct Node: WireStruct {
    public var nodeId: Int32 = 0
    public var listeners: [Listener] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&nodeId)
      try c.structures(&listeners)
      try c.tags(&unknownTags)
    }
  }

  public typealias Listener = BeginQuorumEpochRequest.LeaderEndpoint
}
