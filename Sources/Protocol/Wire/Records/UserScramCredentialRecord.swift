// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct UserScramCredentialRecord: MetadataRecordMessage {
  public static let type: UInt32 = 11
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var name: String = ""
  public var mechanism: Int8 = 0
  public var salt: [UInt8] = []
  public var storedKey: [UInt8] = []
  public var serverKey: [UInt8] = []
  public var iterations: Int32 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&name)
    try c.int8(&mechanism)
    try c.bytes(&salt)
    try c.bytes(&storedKey)
    try c.bytes(&serverKey)
    try c.int32(&iterations)
    try c.tags(&unknownTags)
  }
}
