// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A record of `__cluster_metadata`: `RemoveAccessControlEntryRecord`, versions 0.
public struct RemoveAccessControlEntryRecord: MetadataRecordMessage {
  public static let name = "RemoveAccessControlEntryRecord"
  public static let type: UInt32 = 19
  public static let validVersions: ClosedRange<Int16> = 0...0
  public static let firstFlexibleVersion: Int16? = 0

  public var id: UUID128 = .zero
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.uuid(&id)
    try c.beginTags()
    try c.endTags(&unknownTags)
  }
}
