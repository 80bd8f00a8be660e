// Written by scripts/generate-messages. Change that script, not this file.

/// A key in `__consumer_offsets`.
public struct ShareGroupTargetAssignmentMemberKey: GroupRecordKey {
  public static let type: Int16 = 13
  public static let versions = Versions(0...0, flexibleFrom: nil)

  public var groupId: String = ""
  public var memberId: String = ""

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.string(&memberId)
  }
}
