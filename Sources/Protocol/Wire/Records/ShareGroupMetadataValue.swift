// Written by scripts/generate-messages. Change that script, not this file.

/// A value in `__consumer_offsets`.
public struct ShareGroupMetadataValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var epoch: Int32 = 0
  public var metadataHash: Int64 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&epoch)
    try c.int64(&metadataHash)
    try c.tags(&unknownTags)
  }
}
