// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct FenceBrokerRecord: MetadataRecordMessage {
  public static let type: UInt32 = 7
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var id: Int32 = 0
  public var epoch: Int64 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&id)
    try c.int64(&epoch)
    try c.tags(&unknownTags)
  }
}
