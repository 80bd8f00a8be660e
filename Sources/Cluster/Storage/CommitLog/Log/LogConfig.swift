import Machine
import Settings

/// The settings of a partition's log, with the names of Kafka's topic settings. Times are in milliseconds.
///
/// `file.delete.delay.ms` is not here, because files are removed at once. Slices of them can then no longer be read.
public struct LogConfig: Equatable, Sendable {
  /// `segment.bytes`.
  public var segmentBytes = 0
  /// `segment.ms`.
  public var segmentMs: Int64 = 0
  /// `segment.jitter.ms`: `segment.ms` is shortened by up to this much, so that not all logs begin a new segment at
  /// once.
  public var segmentJitterMs: Int64 = 0
  /// `min.compaction.lag.ms`: younger records are not compacted.
  public var minCompactionLagMs: Int64 = 0
  /// `max.compaction.lag.ms`: older records are compacted even if there are few. After this time, a compacted log also
  /// begins a new segment.
  public var maxCompactionLagMs: Int64 = 0
  /// `min.cleanable.dirty.ratio`: the log is compacted when at least this part of its bytes is new.
  public var minCleanableDirtyRatio = 0.0
  /// `segment.index.bytes`: when an index has this size, a new segment begins. Values outside of 4 KB to 32 MB count as
  /// the nearest of these.
  public var segmentIndexBytes = 0
  /// `index.interval.bytes`.
  public var indexIntervalBytes = 0
  /// `retention.ms`. −1 means for ever.
  public var retentionMs: Int64 = 0
  /// `retention.bytes`. −1 means no limit.
  public var retentionBytes: Int64 = 0
  /// `delete.retention.ms`: how long a tombstone stays in a compacted log.
  public var deleteRetentionMs: Int64 = 0
  /// `max.message.bytes`.
  public var maxMessageBytes = 0
  /// Whether `cleanup.policy` contains `delete`.
  public var deletes = false
  /// Whether `cleanup.policy` contains `compact`.
  public var compacts = false
  /// `errors.deadletterqueue.group.enable`.
  var takesDeadLetters: Bool = false
  /// Whether `message.timestamp.type` is `LogAppendTime`.
  public var stampsAppendTime = false
  /// `flush.messages`: the log is synced when it has this many unsynced records.
  public var flushMessages: Int64 = 0
  /// Whether each append is durable before anybody hears of it.
  package var syncsEachAppend: Bool { flushMessages <= 1 }
  /// `flush.ms`: the longest time until a record is synced.
  public var flushMs: Int64 = 0
  /// `remote.storage.enable`.
  package var isTiered = false
  /// `local.retention.ms` and `local.retention.bytes`. If negative, the disk keeps as much as the bucket.
  package var (localRetentionMs, localRetentionBytes): (Int64, Int64) = (-2, -2)
  /// The opposite of `remote.log.copy.disable`.
  package var mayUpload = true
  /// `remote.log.delete.on.disable`.
  package var deletesWhenNotTiered = false
  /// `producer.id.expiration.ms`, a broker setting.
  public var producerIDExpirationMs: Int64 = 0

  /// For a log that serves no topic, such as the metadata log: the defaults, but its owner decides when to fsync.
  public init() { self = Self.standard }
  private static let standard = LogConfig(SettingSources(file: [Setting.logFlushIntervalMessages.name: "\(Int64.max)"]))

  /// The settings of topics that have no values of their own.
  public init(_ sources: SettingSources) {
    set { sources.found($0, ofTopic: nil).first?.value }
    producerIDExpirationMs = Int64(sources.integer(.producerIDExpirationMs))
  }

  /// Takes the settings that have a value. The others stay.
  public mutating func set(_ value: (Setting) -> SettingValue?) {
    func set<Number: BinaryInteger>(_ number: inout Number, _ setting: Setting) {
      if let found = value(setting)?.number { number = Number(clamping: found) }
    }
    if let policies = value(TopicSettings.cleanupPolicy)?.list {
      (compacts, deletes) = (policies.contains("compact"), policies.contains("delete"))
    }
    if let type = value(TopicSettings.messageTimestampType)?.text { stampsAppendTime = type == "LogAppendTime" }
    if let ratio = value(TopicSettings.minCleanableDirtyRatio)?.fraction { minCleanableDirtyRatio = ratio }
    if let flag = value(TopicSettings.remoteStorageEnable)?.flag { isTiered = flag }
    if let flag = value(TopicSettings.remoteLogCopyDisable)?.flag { mayUpload = !flag }
    if let flag = value(TopicSettings.remoteLogDeleteOnDisable)?.flag { deletesWhenNotTiered = flag }
    if let flag = value(TopicSettings.takesDeadLetters)?.flag { takesDeadLetters = flag }
    set(&localRetentionBytes, TopicSettings.localRetentionBytes)
    set(&localRetentionMs, TopicSettings.localRetentionMs)
    set(&deleteRetentionMs, TopicSettings.deleteRetentionMs)
    set(&flushMessages, TopicSettings.flushMessages)
    set(&flushMs, TopicSettings.flushMs)
    set(&indexIntervalBytes, TopicSettings.indexIntervalBytes)
    set(&maxCompactionLagMs, TopicSettings.maxCompactionLagMs)
    set(&maxMessageBytes, TopicSettings.maxMessageBytes)
    set(&minCompactionLagMs, TopicSettings.minCompactionLagMs)
    set(&retentionBytes, TopicSettings.retentionBytes)
    set(&retentionMs, TopicSettings.retentionMs)
    set(&segmentBytes, TopicSettings.segmentBytes)
    set(&segmentIndexBytes, TopicSettings.segmentIndexBytes)
    set(&segmentJitterMs, TopicSettings.segmentJitterMs)
    set(&segmentMs, TopicSettings.segmentMs)
  }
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
