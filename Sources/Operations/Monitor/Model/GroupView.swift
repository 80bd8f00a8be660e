import KafkaClient

/// A consumer group or a share group: its lag, the trend, and when it will have caught up.
public struct GroupView: Codable, Sendable, Equatable {
  /// The verdict, as in Burrow: it depends on the trend of commits and lag over a window, and not on a limit for the
  /// lag.
  public enum Progress: String, Codable, Sendable, CaseIterable {
    /// The lag falls, or there is none.
    case ok = "OK"
    /// Commits move, but the lag never falls within the window, or it grows beyond the limit of `GroupLagGrowing`.
    case warn = "WARN"
    /// The group has members and a lag, but its commits have not moved for longer than the last ten took.
    case stalled = "STALLED"
    /// The same without members.
    case stopped = "STOPPED"
    /// Not enough data yet, or its coordinator did not answer.
    case unknown = "UNKNOWN"

    var isStuck: Bool { self == .stalled || self == .stopped }
  }

  public var name: String
  /// The protocol: `classic`, `consumer` or `share`. Apache Kafka also has `streams`.
  public var type: String?
  /// Kafka's state: Stable, Empty or Dead; PreparingRebalance or CompletingRebalance if it is classic; Assigning or
  /// Reconciling otherwise.
  public var state: String?
  public var coordinator: Int32?
  public var members: Int?
  /// The number of partitions with committed offsets. Absent if its coordinator did not answer.
  public var committedPartitions: Int?
  /// The number of its members' partitions whose lag is unknown: they have records but no committed offset, and no
  /// record has arrived since the member got them. Absent if there are none.
  public var unmeasuredPartitions: Int?
  /// Uncommitted events in all other partitions. Absent if there are no such partitions, and instead of 0 if some are
  /// unmeasured. Deleted events do not count.
  public var lag: Int64?
  /// The age of the oldest uncommitted event, by its timestamp. Milliseconds.
  public var lagMilliseconds: Double?
  /// The offsets that were deleted before the group read them, until it commits beyond them.
  public var missed: Int64?
  /// The change of `lag` per second over the last minute. Negative if the group catches up.
  public var lagTrendPerSecond: Double?
  public var consumedPerSecond: Double?
  /// The time until the lag is zero, at the present pace of the slowest partition. Absent if the lag does not fall.
  /// Milliseconds.
  public var timeToClear: Double?
  public var progress: Progress
  public var since: Int64
  /// Of a STALLED or STOPPED group, the partition that has waited longest.
  public var stuck: Partition?
  /// The number of such partitions. Absent if there are none.
  public var stuckPartitions: Int?
  /// Sorted by topic and partition. Absent in the model, present in `/api/v1/groups/{name}`.
  public var partitions: [Partition]?
  /// Only for a share group, and only in the model. Apache Kafka does not report this.
  public var share: ShareView?
  /// Only for a share group: `missed` in topics without a worker.
  public var overtaken: Int64?

  public struct Partition: Codable, Sendable, Equatable {
    public var topic: String
    public var partition: Int32
    /// For a share group, the first unfinished offset. Absent if the group has never committed here. The lag then
    /// counts only the records that arrived while the monitor watched.
    public var committed: Int64?
    public var end: Int64?
    public var lag: Int64?
    public var lagMilliseconds: Double?
    /// The offset of the oldest uncommitted event. Absent if there is none, or if it is unknown.
    public var unreadOffset: Int64?
    public var missed: Int64?
    public var member: String?
    public var client: String?
    public var progress: Progress

    var place: ClusterHealth.TopicPartition { .init(topic: topic, partition: partition) }
  }

  /// Such as " in orders-3 at offset 5160". Empty if the group is not stuck.
  var stuckText: String {
    guard let stuck else { return "" }
    let position = stuck.unreadOffset.map { "at offset \($0)" } ?? "before its first commit"
    let others = (stuckPartitions ?? 1) - 1
    return " in \(Phrase.clean(stuck.topic))-\(stuck.partition) \(position)"
      + (others > 0 ? " and in \(Phrase.count(others, "more partition"))" : "")
  }

  var isStuckBeforeCommit: Bool { stuck != nil && stuck?.committed == nil }
  /// Whether its lag is absent only because of `unmeasuredPartitions`.
  var hasNoMeasuredLag: Bool { lag == nil && unmeasuredPartitions != nil && progress == .ok }

  /// Whether its position is unknown, because its coordinator did not answer.
  var isSilent: Bool { committedPartitions == nil }
  var isShareGroup: Bool { type == GroupDescription.shareType || share != nil }
}
