/// Ranges and lists of values that several settings have in common.
extension SettingRule {
  /// Any 32-bit number.
  static let anyInt = SettingRule.int(Int64(Int32.min)...Int64(Int32.max))
  static let anyLong = SettingRule.long(Int64.min...Int64.max)

  /// 32-bit numbers, starting at `least`.
  static func int(from least: Int64) -> SettingRule { .int(least...Int64(Int32.max)) }
  static func long(from least: Int64) -> SettingRule { .long(least...Int64.max) }

  static let codecs = SettingRule.oneOf(["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"])
  static let cleanupPolicies = SettingRule.listOf(["compact", "delete"])
  static let timestampTypes = SettingRule.oneOf(["CreateTime", "LogAppendTime"])
  static let gzipLevels = SettingRule.int(1...9, besides: -1)
  static let lz4Levels = SettingRule.int(1...17)
  static let zstdLevels = SettingRule.int(-131_072...22)
}

/// Reasons why settings have no effect.
enum NoEffect {
  static let levels = "the compression library's default level is used"
  static let preallocation = "files of segments grow when records are written"
  static let deletionDelay = "files of deleted segments are removed at once"
  static let tiers = "tiered storage is built in, and chooses its own threads, waits and caches"
  static let threads = "one event loop serves all partitions"
  static let otherGroups = "streams groups are not supported"
  static let assignmentInterval = "partitions are assigned as soon as a group changes"
  static let file = "only the value in the broker's file counts"
  static let listeners = "listeners take their settings from the broker's file when it starts"
  static let java = "Java's classes and security providers are not used"
  static let logins = "Kerberos is not supported, and a token is renewed after 60 % of its life"
  static let cleaner = "compaction runs in the background whenever a log needs it"
  static let buffers = "coordinators keep no buffers"
  static let telemetry = "clients' metrics are not collected"
}
