// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A control record of the quorum.
public struct LeaderChangeMessage: Message {
  public static let versions = Versions(0...1, flexibleFrom: 0)

  public var version: Int16 = 0
  public var leaderId: Int32 = 0
  public var voters: [Voter] = []
  public var grantingVoters: [Voter] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int16(&version)
    try c.int32(&leaderId)
    try c.structures(&voters)
    try c.structures(&grantingVoters)
    try c.tags(&unknownTags)
  }

  public struct Voter: WireStruct {
    public var voterId: Int32 = 0
    public var voterDirectoryId: UUID128 = .zero
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&voterId)
      if c.version >= 1 { try c.uuid(&voterDirectoryId) }
      try c.tags(&unknownTags)
    }
  }
}
