// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct FeatureLevelRecord: MetadataRecordMessage {
  public static let type: UInt32 = 12
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var name: String = ""
  public var featureLevel: Int16 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&name)
    try c.int16(&featureLevel)
    try c.tags(&unknownTags)
  }
}
