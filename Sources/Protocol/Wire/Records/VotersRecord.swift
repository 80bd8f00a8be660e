// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A control record of the quorum.
public struct VotersRecord: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var version: Int16 = 0
  public var voters: [Voter] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int16(&version)
    try c.structures(&voters)
    try c.tags(&unknownTags)
  }

  public struct Voter: WireStruct {
    public var voterId: Int32 = 0
    public var voterDirectoryId: UUID128 = .zero
    public var endpoints: [Endpoint] = []
    public var kRaftVersionFeature = KRaftVersionFeature()
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&voterId)
      try c.uuid(&voterDirectoryId)
      try c.structures(&endpoints)
      try c.structure(&kRaftVersionFeature)
      try c.tags(&unknownTags)
    }
  }

  public typealias Endpoint = BeginQuorumEpochRequest.LeaderEndpoint

  public struct KRaftVersionFeature: WireStruct {
    public var minSupportedVersion: Int16 = 0
    public var maxSupportedVersion: Int16 = 0
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int16(&minSupportedVersion)
      try c.int16(&maxSupportedVersion)
      try c.tags(&unknownTags)
    }
  }
}
