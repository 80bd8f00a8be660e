// Written by scripts/generate-messages. Change that script, not this file.

/// A key in `__consumer_offsets`.
public struct OffsetCommitKey: GroupRecordKey {
  public static let type: Int16 = 1
  public static let versions = Versions(0...0, flexibleFrom: nil)

  public var group: String = ""
  public var topic: String = ""
  public var partition: Int32 = 0

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&group)
    try c.string(&topic)
    try c.int32(&partition)
  }
}
