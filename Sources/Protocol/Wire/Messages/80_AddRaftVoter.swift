// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct AddRaftVoterRequest: RequestMessage {
  public typealias Response = AddRaftVoterResponse
  public static let apiKey = ApiKey.addRaftVoter
  public static let versions = Versions(0...1, flexibleFrom: 0)

  public var clusterId: String? = ""
  public var timeoutMs: Int32 = 0
  public var voterId: Int32 = 0
  public var voterDirectoryId: UUID128 = .zero
  public var listeners: [Listener] = []
  public var ackWhenCommitted: Bool = true
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableString(&clusterId)
    try c.int32(&timeoutMs)
    try c.int32(&voterId)
    try c.uuid(&voterDirectoryId)
    try c.structures(&listeners)
    if c.version >= 1 { try c.bool(&ackWhenCommitted) }
    try c.tags(&unknownTags)
  }

  public typealias Listener = BeginQuorumEpochRequest.LeaderEndpoint
}

public struct AddRaftVoterResponse: ThrottledResponse {
  public typealias Request = AddRaftVoterRequest

  public var throttleTimeMs: Int32 = 0
  public var errorCode: Int16 = 0
  public var errorMessage: String? = ""
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&throttleTimeMs)
    try c.errorCode(&errorCode)
    try c.nullableString(&errorMessage)
    try c.tags(&unknownTags)
  }
}
