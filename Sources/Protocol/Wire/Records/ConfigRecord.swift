// Written by scripts/generate-messages. Change that script, not this file.

/// A record of `__cluster_metadata`.
public struct ConfigRecord: MetadataRecordMessage {
  public static let type: UInt32 = 4
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var resourceType: Int8 = 0
  public var resourceName: String = ""
  public var name: String = ""
  public var value: String? = ""
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int8(&resourceType)
    try c.string(&resourceName)
    try c.string(&name)
    try c.nullableString(&value)
    try c.tags(&unknownTags)
  }
}
