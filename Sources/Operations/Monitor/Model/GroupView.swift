import KafkaClient

/// A consumer group or a share group: its lag, the trend, and when it will have caught up.
public struct GroupView: Codable, Sendable, Equatable {
  /// The verdict, as in Burrow: it depends on the trend of commits and lag over a window, and not on a limit for the
  /// lag.
  public enum Progress: String, Codable, Sendable, CaseIterable {
    /// The lag falls, or there is none.
    case ok = "OK"
    /// Commits move, but the lag never falls within the window.
    case warn = "WARN"
    /// The group has members and a lag, but its commits have not moved for longer than the last ten took.
    case stalled = "STALLED"
    /// The same without members, after steady work.
    case stopped = "STOPPED"
    /// No members, and never steady work: somebody read something and left.
    case ended = "ENDED"
    /// Not enough data yet, or its coordinator did not answer.
    case unknown = "UNKNOWN"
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
  /// Uncommitted events in all partitions with a committed offset. Also absent if there are none.
  public var lag: Int64?
  /// The age of the oldest uncommitted event, from the history of end offsets. Milliseconds.
  public var lagMilliseconds: Double?
  /// The change of `lag` per second over the last minute. Negative if the group catches up.
  public var lagTrendPerSecond: Double?
  public var consumedPerSecond: Double?
  /// The time until the lag is zero, at the present pace of the slowest partition. Absent if the lag does not fall.
  /// Milliseconds.
  public var timeToClear: Double?
  public var progress: Progress
  public var since: Int64
  /// Sorted by topic and partition. Absent in the model, present in `/api/v1/groups/{name}`.
  public var partitions: [Partition]?
  /// Only for a share group, and only in the model. Apache Kafka does not report this.
  public var share: ShareView?
  /// Only for a share group, and only in the model: its unfinished offsets below the logs' starts, at most, in topics
  /// without a worker.
  public var overtaken: Int64?

  public struct Partition: Codable, Sendable, Equatable {
    public var topic: String
    public var partition: Int32
    /// For a share group, the first unfinished offset.
    public var committed: Int64?
    public var end: Int64?
    public var lag: Int64?
    public var lagMilliseconds: Double?
    public var member: String?
    public var client: String?
    public var progress: Progress
  }

  /// Whether its position is unknown, because its coordinator did not answer.
  var isSilent: Bool { committedPartitions == nil }
  var isShareGroup: Bool { type == GroupDescription.shareType || share != nil }
}
