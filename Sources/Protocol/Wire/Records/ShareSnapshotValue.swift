// Written by scripts/generate-messages. Change that script, not this file.

/// A value in `__share_group_state`.
public struct ShareSnapshotValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var snapshotEpoch: Int32 = 0
  public var stateEpoch: Int32 = 0
  public var leaderEpoch: Int32 = 0
  public var startOffset: Int64 = 0
  public var deliveryCompleteCount: Int32 = -1
  public var createTimestamp: Int64 = 0
  public var writeTimestamp: Int64 = 0
  public var stateBatches: [StateBatch] = []
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int32(&snapshotEpoch)
    try c.int32(&stateEpoch)
    try c.int32(&leaderEpoch)
    try c.int64(&startOffset)
    try c.int64(&createTimestamp)
    try c.int64(&writeTimestamp)
    try c.structures(&stateBatches)
    try c.beginTags()
    if c.tag(0, when: deliveryCompleteCount != -1) {
      try c.int32(&deliveryCompleteCount)
      try c.endTag()
    }
    try c.endTags(&unknownTags)
  }

  public typealias StateBatch = WriteShareGroupStateRequest.StateBatch
}
