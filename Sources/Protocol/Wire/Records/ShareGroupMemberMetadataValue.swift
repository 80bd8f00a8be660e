// Written by scripts/generate-messages. Change that script, not this file.

/// A value in `__consumer_offsets`.
public struct ShareGroupMemberMetadataValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var rackId: String? = ""
  public var clientId: String = ""
  public var clientHost: String = ""
  public var subscribedTopicNames: [String] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableString(&rackId)
    try c.string(&clientId)
    try c.string(&clientHost)
    try c.strings(&subscribedTopicNames)
    try c.tags(&unknownTags)
  }
}
