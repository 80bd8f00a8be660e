// Written by scripts/generate-messages. Change that script, not this file.

/// A value in `__consumer_offsets`.
public struct ShareGroupTargetAssignmentMetadataValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var assignmentEpoch: Int32 = 0
  public var assignmentTimestamp: Int64 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&assignmentEpoch)
    try c.beginTags()
    if c.tag(0, when: assignmentTimestamp != 0) {
      try c.int64(&assignmentTimestamp)
      try c.endTag()
    }
    try c.endTags(&unknownTags)
  }
}
