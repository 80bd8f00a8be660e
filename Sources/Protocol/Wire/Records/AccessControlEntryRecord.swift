// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A record of `__cluster_metadata`.
public struct AccessControlEntryRecord: MetadataRecordMessage {
  public static let type: UInt32 = 18
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var id: UUID128 = .zero
  public var resourceType: Int8 = 0
  public var resourceName: String = ""
  public var patternType: Int8 = 0
  public var principal: String = ""
  public var host: String = ""
  public var operation: Int8 = 0
  public var permissionType: Int8 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.uuid(&id)
    try c.int8(&resourceType)
    try c.string(&resourceName)
    try c.int8(&patternType)
    try c.string(&principal)
    try c.string(&host)
    try c.int8(&operation)
    try c.int8(&permissionType)
    try c.tags(&unknownTags)
  }
}
