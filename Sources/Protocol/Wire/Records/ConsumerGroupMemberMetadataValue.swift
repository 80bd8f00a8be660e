// Written by scripts/generate-messages. Change that script, not this file.

/// A value in `__consumer_offsets`.
public struct ConsumerGroupMemberMetadataValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var instanceId: String? = ""
  public var rackId: String? = ""
  public var clientId: String = ""
  public var clientHost: String = ""
  public var subscribedTopicNames: [String] = []
  public var subscribedTopicRegex: String? = ""
  public var rebalanceTimeoutMs: Int32 = -1
  public var serverAssignor: String? = ""
  public var classicMemberMetadata: ClassicMemberMetadata? = ClassicMemberMetadata()
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableString(&instanceId)
    try c.nullableString(&rackId)
    try c.string(&clientId)
    try c.string(&clientHost)
    try c.strings(&subscribedTopicNames)
    try c.nullableString(&subscribedTopicRegex)
    try c.int32(&rebalanceTimeoutMs)
    try c.nullableString(&serverAssignor)
    try c.beginTags()
    if c.tag(0, when: classicMemberMetadata != ClassicMemberMetadata()) {
      try c.taggedNullableStructure(&classicMemberMetadata)
      try c.endTag()
    }
    try c.endTags(&unknownTags)
  }

  public struct ClassicMemberMetadata: WireStruct {
    public var sessionTimeoutMs: Int32 = 0
    public var supportedProtocols: [ClassicProtocol] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&sessionTimeoutMs)
      try c.structures(&supportedProtocols)
      try c.tags(&unknownTags)
    }
  }

  public struct ClassicProtocol: WireStruct {
    public var name: String = ""
    public var metadata: [UInt8] = []
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&name)
      try c.bytes(&metadata)
      try c.tags(&unknownTags)
    }
  }
}
