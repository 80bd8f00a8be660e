import CommitLog
import Records
import Settings

/// A topic's settings as this broker uses them: typed, and in range.
package struct TopicConfiguration: Equatable {
  package private(set) var log: LogConfig
  private(set) var minInSyncReplicas = 1
  /// The codec that `compression.type` requires. Nil if the producer chooses it.
  private(set) var codec: CompressionCodec?
  private(set) var timestampBeforeMaxMs = Int64.max
  private(set) var timestampAfterMaxMs = Int64.max
  /// `*`, or entries of the form `partition:broker`.
  private(set) var leaderThrottled: [String] = []
  private(set) var followerThrottled: [String] = []
  private(set) var mirror: MirrorMark?

  /// The settings of topics that have no values of their own.
  init(_ sources: SettingSources) {
    log = LogConfig(sources)
    set { sources.found($0, ofTopic: nil).first?.value }
  }

  /// The same, but each append is synced.
  var synced: TopicConfiguration {
    var result = self
    result.log.flushMessages = 1
    return result
  }

  /// The same, with a topic's own settings.
  func with(_ own: [String: String]) -> TopicConfiguration {
    func value(_ setting: Setting) -> SettingValue? { own[setting.name].flatMap(setting.usable) }
    var result = self
    result.log.set(value)
    result.set(value)
    result.mirror = MirrorMark(own[MirrorMark.setting.name])
    // A copy's start follows its source's. Without a link, it deletes nothing.
    if result.mirror?.role == .following { (result.log.retentionMs, result.log.retentionBytes) = (-1, -1) }
    return result
  }

  private mutating func set(_ value: (Setting) -> SettingValue?) {
    if let type = value(TopicSettings.compressionType)?.text { codec = Self.codec(type) }
    if let count = value(TopicSettings.minInsyncReplicas)?.number { minInSyncReplicas = Int(count) }
    if let list = value(TopicSettings.leaderThrottledReplicas)?.list { leaderThrottled = list }
    if let list = value(TopicSettings.followerThrottledReplicas)?.list { followerThrottled = list }
    if let ms = value(TopicSettings.messageTimestampAfterMaxMs)?.number { timestampAfterMaxMs = ms }
    if let ms = value(TopicSettings.messageTimestampBeforeMaxMs)?.number { timestampBeforeMaxMs = ms }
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
