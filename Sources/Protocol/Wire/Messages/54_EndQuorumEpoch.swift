// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct EndQuorumEpochRequest: RequestMessage {
  public typealias Response = EndQuorumEpochResponse
  public static let apiKey = ApiKey.endQuorumEpoch
  public static let versions = Versions(0...1, flexibleFrom: 1)

  public var clusterId: String? = nil
  public var topics: [TopicData] = []
  public var leaderEndpoints: [LeaderEndpoint] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableString(&clusterId)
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
    public var leaderId: Int32 = 0
    public var leaderEpoch: Int32 = 0
    public var preferredSuccessors: [Int32] = []
    public var preferredCandidates: [ReplicaInfo] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.int32(&leaderId)
      try c.int32(&leaderEpoch)
      if c.version <= 0 { try c.int32s(&preferredSuccessors) }
      if c.version >= 1 { try c.structures(&preferredCandidates) }
      try c.tags(&unknownTags)
    }
  }

  public struct ReplicaInfo: WireStruct {
    public var candidateId: Int32 = 0
    public var candidateDirectoryId: UUID128 = .zero
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&candidateId)
      try c.uuid(&candidateDirectoryId)
      try c.tags(&unknownTags)
    }
  }

  public typealias LeaderEndpoint = BeginQuorumEpochRequest.LeaderEndpoint
}

public struct EndQuorumEpochResponse: ResponseMessage {
  public typealias Request = EndQuorumEpochRequest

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

  public typealias TopicData = BeginQuorumEpochResponse.TopicData

  public typealias PartitionData = BeginQuorumEpochResponse.PartitionData

  public typealias NodeEndpoint = VoteResponse.NodeEndpoint
}
