// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct AbortTransactionRecord: MetadataRecordMessage {
  public static let type: UInt32 = 25
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var reason: String? = nil
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.beginTags()
    if c.tag(0, when: reason != nil) {
      try c.nullableString(&reason)
      try c.endTag()
    }
    try c.endTags(&unknownTags)
  }
}
