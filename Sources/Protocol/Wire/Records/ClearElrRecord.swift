// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct ClearElrRecord: MetadataRecordMessage {
  public static let type: UInt32 = 28
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var topicName: String = ""
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&topicName)
    try c.tags(&unknownTags)
  }
}
