import Primitives

/// The brokers' own form of `FetchResponse`, with the same bytes. It has no snapshot id, and drops unknown fields.
///
/// A client without a fetch session gets a row for each of its partitions, hundreds of times a second. A generated row
/// holds six references, and counting them takes longer than writing it. This one holds a single reference.
public struct LeanFetchResponse: ThrottledResponse {
  public typealias Request = FetchRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var sessionId: Int32 = 0
  public var topics: [Topic] = []
  public var nodeEndpoints: [FetchResponse.NodeEndpoint] = []

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    if c.version >= 7 {
      try c.errorCode(&errorCode)
      try c.int32(&sessionId)
    }
    try c.structures(&topics)
    try c.beginTags()
    if c.version >= 16, c.tag(0, when: !nodeEndpoints.isEmpty) {
      try c.structures(&nodeEndpoints)
      try c.endTag()
    }
    try c.endTagsWithoutUnknown()
  }

  public struct Topic: WireStruct {
    public var topic = ""
    public var topicId = UUID128.zero
    public var rows: [Row] = []

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      if c.version <= 12 { try c.string(&topic) } else { try c.uuid(&topicId) }
      try c.structures(&rows)
      try c.beginTags()
      try c.endTagsWithoutUnknown()
    }
  }

  public struct Row: WireStruct {
    public var partitionIndex: Int32 = 0
    public var errorCode: Int16 = 0
    public var highWatermark: Int64 = 0
    public var lastStableOffset: Int64 = -1
    public var logStartOffset: Int64 = -1
    public var abortedTransactions: [FetchResponse.AbortedTransaction]? = []
    public var preferredReadReplica: Int32 = -1
    /// After reading: where the records are in the frame. For writing, only its length counts: it becomes a gap.
    public var records = 0..<0
    public var divergingEpoch: Int32 = -1
    public var divergingEndOffset: Int64 = -1
    public var leaderId: Int32 = -1
    public var leaderEpoch: Int32 = -1

    @inlinable public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&partitionIndex)
      try c.errorCode(&errorCode)
      try c.int64(&highWatermark)
      try c.int64(&lastStableOffset)
      if c.version >= 5 { try c.int64(&logStartOffset) }
      try c.nullableStructures(&abortedTransactions)
      if c.version >= 11 { try c.int32(&preferredReadReplica) }
      try c.records(range: &records)
      try c.beginTags()
      if c.tag(0, when: divergingEpoch != -1 || divergingEndOffset != -1) {
        try c.int32(&divergingEpoch)
        try c.int64(&divergingEndOffset)
        try c.endTaggedStructure()
      }
      if c.tag(1, when: leaderId != -1 || leaderEpoch != -1) {
        try c.int32(&leaderId)
        try c.int32(&leaderEpoch)
        try c.endTaggedStructure()
      }
      try c.endTagsWithoutUnknown()
    }
  }
}

extension Coder {
  @inline(__always) fileprivate mutating func endTagsWithoutUnknown() throws(DecodeError) {
    var unknown = UnknownTags()
    try endTags(&unknown)
  }

  fileprivate mutating func endTaggedStructure() throws(DecodeError) {
    try beginTags()
    try endTagsWithoutUnknown()
    try endTag()
  }
}
