// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct ClientQuotaRecord: MetadataRecordMessage {
  public static let type: UInt32 = 14
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var entity: [EntityData] = []
  public var key: String = ""
  public var value: Double = 0
  public var remove: Bool = false
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&entity)
    try c.string(&key)
    try c.float64(&value)
    try c.bool(&remove)
    try c.tags(&unknownTags)
  }

  public typealias EntityData = DescribeClientQuotasResponse.EntityData
}
