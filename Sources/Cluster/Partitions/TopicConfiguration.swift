import CommitLog
import Records
import Settings

/// A topic's settings as this broker uses them: typed, and in range.
package struct TopicConfiguration: Equatable {
  package private(set) var log = LogConfig()
  private(set) var minInSyncReplicas = 1
  /// The codec that `compression.type` requires. Nil if the producer chooses it.
  private(set) var codec: CompressionCodec?
  private(set) var timestampBeforeMaxMs = Int64.max
  private(set) var timestampAfterMaxMs = Int64.max

  /// The settings of topics that have no values of their own.
  init(_ sources: SettingSources) {
    set { sources.found($0, ofTopic: nil).first?.value }
    log.producerIDExpirationMs = Int64(sources.integer(.producerIDExpirationMs))
  }

  /// The same, with a topic's own settings.
  func with(_ own: [String: String]) -> TopicConfiguration {
    var result = self
    result.set { own[$0.name].flatMap($0.usable) }
    return result
  }

  /// Takes the settings that have a value. The others stay.
  private mutating func set(_ value: (Setting) -> SettingValue?) {
    func set<Number: BinaryInteger>(_ number: inout Number, _ setting: Setting) {
      if let found = value(setting)?.number { number = Number(clamping: found) }
    }
    if let policies = value(TopicSettings.cleanupPolicy)?.list {
      (log.compacts, log.deletes) = (policies.contains("compact"), policies.contains("delete"))
    }
    if case .text(let type) = value(TopicSettings.compressionType) { codec = Self.codec(type) }
    if case .text(let type) = value(TopicSettings.messageTimestampType) {
      log.stampsAppendTime = type == "LogAppendTime"
    }
    if case .fraction(let ratio) = value(TopicSettings.minCleanableDirtyRatio) { log.minCleanableDirtyRatio = ratio }
    set(&log.deleteRetentionMs, TopicSettings.deleteRetentionMs)
    set(&log.flushMessages, TopicSettings.flushMessages)
    set(&log.flushMs, TopicSettings.flushMs)
    set(&log.indexIntervalBytes, TopicSettings.indexIntervalBytes)
    set(&log.maxCompactionLagMs, TopicSettings.maxCompactionLagMs)
    set(&log.maxMessageBytes, TopicSettings.maxMessageBytes)
    set(&timestampAfterMaxMs, TopicSettings.messageTimestampAfterMaxMs)
    set(&timestampBeforeMaxMs, TopicSettings.messageTimestampBeforeMaxMs)
    set(&log.minCompactionLagMs, TopicSettings.minCompactionLagMs)
    set(&minInSyncReplicas, TopicSettings.minInsyncReplicas)
    set(&log.retentionBytes, TopicSettings.retentionBytes)
    set(&log.retentionMs, TopicSettings.retentionMs)
    set(&log.segmentBytes, TopicSettings.segmentBytes)
    set(&log.segmentIndexBytes, TopicSettings.segmentIndexBytes)
    set(&log.segmentJitterMs, TopicSettings.segmentJitterMs)
    set(&log.segmentMs, TopicSettings.segmentMs)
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
