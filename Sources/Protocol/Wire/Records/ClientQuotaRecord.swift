// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`: `ClientQuotaRecord`, versions 0.
public struct ClientQuotaRecord: MetadataRecordMessage {
  public static let name = "ClientQuotaRecord"
  public static let type: UInt32 = 14
  public static let validVersions: ClosedRange<Int16> = 0...0
  public static let firstFlexibleVersion: Int16? = 0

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
    try c.beginTags()
    try c.endTags(&unknownTags)
  }

  public struct EntityData: WireStruct {
    public var entityType: String = ""
    public var entityName: String? = ""
    public var unknownTags = UnknownTags()

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&entityType)
      try c.nullableString(&entityName)
      try c.beginTags()
      try c.endTags(&unknownTags)
    }
  }
}
