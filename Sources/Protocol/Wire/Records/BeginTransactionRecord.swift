// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct BeginTransactionRecord: MetadataRecordMessage {
  public static let type: UInt32 = 23
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var name: String? = nil
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.beginTags()
    if c.tag(0, when: name != nil) {
      try c.nullableString(&name)
      try c.endTag()
    }
    try c.endTags(&unknownTags)
  }
}
