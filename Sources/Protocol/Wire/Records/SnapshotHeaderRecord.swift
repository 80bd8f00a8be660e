// Written by scripts/generate-messages. Change that script, not this file.

/// A control record of the quorum.
public struct SnapshotHeaderRecord: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var version: Int16 = 0
  public var lastContainedLogTimestamp: Int64 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int16(&version)
    try c.int64(&lastContainedLogTimestamp)
    try c.tags(&unknownTags)
  }
}
