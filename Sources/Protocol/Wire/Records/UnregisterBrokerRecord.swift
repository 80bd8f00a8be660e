// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct UnregisterBrokerRecord: MetadataRecordMessage {
  public static let type: UInt32 = 1
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var brokerId: Int32 = 0
  public var brokerEpoch: Int64 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&brokerId)
    try c.int64(&brokerEpoch)
    try c.tags(&unknownTags)
  }
}
