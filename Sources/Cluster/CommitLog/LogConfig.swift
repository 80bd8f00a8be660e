import Machine

/// The settings of a partition's log, with the names and defaults of Kafka's topic settings. Times are in milliseconds.
///
/// `file.delete.delay.ms` is not here, because files are removed at once. Slices of them can then no longer be read.
public struct LogConfig: Equatable, Sendable {
  /// `segment.bytes`.
  public var segmentBytes = 1 << 30
  /// `segment.ms`.
  public var segmentMs: Int64 = 604_800_000
  /// `segment.jitter.ms`: `segment.ms` is shortened by up to this much, so that not all logs begin a new segment at
  /// once.
  public var segmentJitterMs: Int64 = 0
  /// `min.compaction.lag.ms`: younger records are not compacted.
  public var minCompactionLagMs: Int64 = 0
  /// `max.compaction.lag.ms`: older records are compacted even if there are few. After this time, a compacted log also
  /// begins a new segment.
  public var maxCompactionLagMs: Int64 = .max
  /// `min.cleanable.dirty.ratio`: the log is compacted when at least this part of its bytes is new.
  public var minCleanableDirtyRatio = 0.5
  /// `segment.index.bytes`: when an index has this size, a new segment begins. Values outside of 4 KB to 32 MB count as
  /// the nearest of these.
  public var segmentIndexBytes = 10 << 20
  /// `index.interval.bytes`.
  public var indexIntervalBytes = 4096
  /// `retention.ms`. −1 means for ever.
  public var retentionMs: Int64 = 604_800_000
  /// `retention.bytes`. −1 means no limit.
  public var retentionBytes: Int64 = -1
  /// `delete.retention.ms`: how long a tombstone stays in a compacted log.
  public var deleteRetentionMs: Int64 = 86_400_000
  /// `max.message.bytes`.
  public var maxMessageBytes = 1_048_588
  /// Whether `cleanup.policy` contains `delete`.
  public var deletes = true
  /// Whether `cleanup.policy` contains `compact`.
  public var compacts = false
  /// Whether `message.timestamp.type` is `LogAppendTime`.
  public var stampsAppendTime = false
  /// `flush.messages`: the log is synced when it has this many unsynced records.
  public var flushMessages: Int64 = .max
  /// `flush.ms`: the longest time until a record is synced.
  public var flushMs: Int64 = .max
  /// `producer.id.expiration.ms`, a broker setting.
  public var producerIDExpirationMs: Int64 = 86_400_000

  public init() {}
}

/// An error of a partition's log.
public enum LogError: Error, Equatable, Sendable {
  /// The disk failed. The log cannot be used until it is opened again.
  case file(FileError)
  /// A batch that was durable is damaged. Nothing was removed. It must be copied from another replica.
  case damaged(segment: Int64, position: Int, reason: String)
  /// The offset is before the log's start or after its end.
  case offsetOutOfRange(Int64, start: Int64, end: Int64)
  /// A batch from the leader does not fit at this place of a follower's log.
  case unexpectedOffset(first: Int64, expected: Int64)
  /// The bytes to append are not complete, valid batches.
  case invalidBatch(String)
  /// A file that only brokers write has invalid content.
  case malformedFile(path: String, reason: String)
  /// The operation is not allowed, for example because the directory belongs to another cluster or node.
  case refused(String)
  /// An earlier write or sync failed. The log accepts no more changes.
  case failed

  /// Whether no file descriptor was free. Then the disk is fine, and nothing was changed.
  public var isShortOfFiles: Bool {
    if case .file(let error) = self { error.kind == .tooManyOpenFiles } else { false }
  }
}
