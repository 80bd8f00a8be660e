// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct BeginQuorumEpochRequest: RequestMessage {
  public typealias Response = BeginQuorumEpochResponse
  public static let apiKey = ApiKey.beginQuorumEpoch
  public static let versions = Versions(0...1, flexibleFrom: 1)

  public var clusterId: String? = nil
  public var voterId: Int32 = -1
  public var topics: [TopicData] = []
  public var leaderEndpoints: [LeaderEndpoint] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableString(&clusterId)
    if c.version >= 1 { try c.int32(&voterId) }
    try c.structures(&topics)
    if c.version >= 1 { try c.structures(&leaderEndpoints) }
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
    public var voterDirectoryId: UUID128 = .zero
    public var leaderId: Int32 = 0
    public var leaderEpoch: Int32 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      if c.version >= 1 { try c.uuid(&voterDirectoryId) }
      try c.int32(&leaderId)
      try c.int32(&leaderEpoch)
      try c.tags(&unknownTags)
    }
  }

  public struct LeaderEndpoint: WireStruct {
    public var name: String = ""
    public var host: String = ""
    public var port: UInt16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.string(&host)
      try c.uint16(&port)
      try c.tags(&unknownTags)
    }
  }
}

public struct BeginQuorumEpochResponse: ResponseMessage {
  public typealias Request = BeginQuorumEpochRequest

  public var errorCode: Int16 = 0
  public var topics: [TopicData] = []
  public var nodeEndpoints: [NodeEndpoint] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.errorCode(&errorCode)
    try c.structures(&topics)
    try c.beginTags()
    if c.tag(0, when: !nodeEndpoints.isEmpty) {
      try c.structures(&nodeEndpoints)
      try c.endTag()
    }
    try c.endTags(&unknownTags)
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
    public var leaderId: Int32 = 0
    public var leaderEpoch: Int32 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      try c.int32(&leaderId)
      try c.int32(&leaderEpoch)
      try c.tags(&unknownTags)
    }
  }

  public typealias NodeEndpoint = VoteResponse.NodeEndpoint
}
