// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct ProducerIdsRecord: MetadataRecordMessage {
  public static let type: UInt32 = 15
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var brokerId: Int32 = 0
  public var brokerEpoch: Int64 = -1
  public var nextProducerId: Int64 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&brokerId)
    try c.int64(&brokerEpoch)
    try c.int64(&nextProducerId)
    try c.tags(&unknownTags)
  }
}
