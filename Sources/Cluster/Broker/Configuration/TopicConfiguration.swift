import CommitLog
import Records
import Settings

/// A topic's settings as this broker uses them: typed, and in range.
struct TopicConfiguration: Equatable {
  private(set) var log = LogConfig()
  private(set) var minInSyncReplicas = 1
  /// The codec that `compression.type` requires. Nil if the producer chooses it.
  private(set) var codec: CompressionCodec?
  private(set) var timestampBeforeMaxMs = Int64.max
  private(set) var timestampAfterMaxMs = Int64.max

  /// The settings of topics that have no values of their own.
  init(_ sources: SettingSources) {
    for setting in TopicSettings.table.all {
      if let found = sources.found(setting, ofTopic: nil).first { set(setting.name, found.value) }
    }
    if let expiration = sources.value(.producerIDExpirationMs)?.number { log.producerIDExpirationMs = expiration }
  }

  /// The same, with a topic's own settings.
  func with(_ own: [String: String]) -> TopicConfiguration {
    var result = self
    for (name, text) in own {
      if let value = TopicSettings.table[name]?.usable(text) { result.set(name, value) }
    }
    return result
  }

  private mutating func set(_ name: String, _ value: SettingValue) {
    switch (name, value) {
    case ("cleanup.policy", .list(let policies)):
      log.compacts = policies.contains("compact")
      log.deletes = policies.contains("delete")
    case ("compression.type", .text(let type)): codec = Self.codec(type)
    case ("delete.retention.ms", .number(let ms)): log.deleteRetentionMs = ms
    case ("flush.messages", .number(let count)): log.flushMessages = count
    case ("flush.ms", .number(let ms)): log.flushMs = ms
    case ("index.interval.bytes", .number(let bytes)): log.indexIntervalBytes = Int(bytes)
    case ("max.compaction.lag.ms", .number(let ms)): log.maxCompactionLagMs = ms
    case ("max.message.bytes", .number(let bytes)): log.maxMessageBytes = Int(bytes)
    case ("message.timestamp.after.max.ms", .number(let ms)): timestampAfterMaxMs = ms
    case ("message.timestamp.before.max.ms", .number(let ms)): timestampBeforeMaxMs = ms
    case ("message.timestamp.type", .text(let type)): log.stampsAppendTime = type == "LogAppendTime"
    case ("min.cleanable.dirty.ratio", .fraction(let ratio)): log.minCleanableDirtyRatio = ratio
    case ("min.compaction.lag.ms", .number(let ms)): log.minCompactionLagMs = ms
    case ("min.insync.replicas", .number(let count)): minInSyncReplicas = Int(count)
    case ("retention.bytes", .number(let bytes)): log.retentionBytes = bytes
    case ("retention.ms", .number(let ms)): log.retentionMs = ms
    case ("segment.bytes", .number(let bytes)): log.segmentBytes = Int(bytes)
    case ("segment.index.bytes", .number(let bytes)): log.segmentIndexBytes = Int(bytes)
    case ("segment.jitter.ms", .number(let ms)): log.segmentJitterMs = ms
    case ("segment.ms", .number(let ms)): log.segmentMs = ms
    default: break  // the controller's, or without effect
    }
  }

  private static func codec(_ type: String) -> CompressionCodec? {
    switch type {
    case "uncompressed": CompressionCodec.none
    case "gzip": .gzip
    case "snappy": .snappy
    case "lz4": .lz4
    case "zstd": .zstd
    default: nil
    }
  }
}
