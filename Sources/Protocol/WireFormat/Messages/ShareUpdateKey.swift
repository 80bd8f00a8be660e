// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A key in `__share_group_state`.
public struct ShareUpdateKey: GroupRecordKey {
  public static let type: Int16 = 1
  public static let versions = Versions(0...0, flexibleFrom: nil)

  public var groupId: String = ""
  public var topicId: UUID128 = .zero
  public var partition: Int32 = 0

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&groupId)
    try c.uuid(&topicId)
    try c.int32(&partition)
  }
}
