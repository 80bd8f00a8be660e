// Written by scripts/generate-messages. Change that script, not this file.

/// A control record of the quorum.
public struct KRaftVersionRecord: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var version: Int16 = 0
  public var kRaftVersion: Int16 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int16(&version)
    try c.int16(&kRaftVersion)
    try c.tags(&unknownTags)
  }
}
