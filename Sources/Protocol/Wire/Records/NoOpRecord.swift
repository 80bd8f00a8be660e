// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct NoOpRecord: MetadataRecordMessage {
  public static let type: UInt32 = 20
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.tags(&unknownTags)
  }
}
