// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

public struct RemoveRaftVoterRequest: RequestMessage {
  public typealias Response = RemoveRaftVoterResponse
  public static let apiKey = ApiKey.removeRaftVoter
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var clusterId: String? = ""
  public var voterId: Int32 = 0
  public var voterDirectoryId: UUID128 = .zero
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.nullableString(&clusterId)
    try c.int32(&voterId)
    try c.uuid(&voterDirectoryId)
    try c.tags(&unknownTags)
  }
}

public struct RemoveRaftVoterResponse: ThrottledResponse {
  public typealias Request = RemoveRaftVoterRequest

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
