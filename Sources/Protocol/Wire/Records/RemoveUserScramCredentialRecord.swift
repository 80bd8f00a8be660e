// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`: `RemoveUserScramCredentialRecord`, versions 0.
public struct RemoveUserScramCredentialRecord: MetadataRecordMessage {
  public static let name = "RemoveUserScramCredentialRecord"
  public static let type: UInt32 = 22
  public static let validVersions: ClosedRange<Int16> = 0...0
  public static let firstFlexibleVersion: Int16? = 0

  public var name: String = ""
  public var mechanism: Int8 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&name)
    try c.int8(&mechanism)
    try c.beginTags()
    try c.endTags(&unknownTags)
  }
}
