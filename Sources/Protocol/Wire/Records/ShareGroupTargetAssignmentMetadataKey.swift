// Written by scripts/generate-messages. Change that script, not this file.

/// A key in `__consumer_offsets`.
public struct ShareGroupTargetAssignmentMetadataKey: GroupRecordKey {
  public static let type: Int16 = 12
  public static let versions = Versions(0...0, flexibleFrom: nil)

  public var groupId: String = ""

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
  }
}
