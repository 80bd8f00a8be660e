// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A record of `__cluster_metadata`.
public struct RemoveAccessControlEntryRecord: MetadataRecordMessage {
  public static let type: UInt32 = 19
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var id: UUID128 = .zero
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.uuid(&id)
    try c.tags(&unknownTags)
  }
}
