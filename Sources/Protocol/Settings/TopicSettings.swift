/// A topic's settings: all public ones of Kafka 4.3. If a topic does not have a setting, the broker's settings in
/// `inherits` apply, with the factor that converts their unit.
public enum TopicSettings {
  private static let hour: Int64 = 3_600_000

  public static let table = SettingTable([
    topic("cleanup.policy", .cleanupPolicies, "delete", .logCleanupPolicy),
    topic("compression.gzip.level", .gzipLevels, "-1", .compressionGzipLevel, withoutEffect: NoEffect.levels),
    topic("compression.lz4.level", .lz4Levels, "9", .compressionLz4Level, withoutEffect: NoEffect.levels),
    topic("compression.type", .codecs, "producer", .compressionType),
    topic("compression.zstd.level", .zstdLevels, "3", .compressionZstdLevel, withoutEffect: NoEffect.levels),
    topic("delete.retention.ms", .long(from: 0), "86400000", .logCleanerDeleteRetentionMs),
    topic(
      "file.delete.delay.ms", .long(from: 0), "60000", .logSegmentDeleteDelayMs,
      withoutEffect: NoEffect.deletionDelay),
    topic("flush.messages", .long(from: 1), "9223372036854775807", .logFlushIntervalMessages),
    topic("flush.ms", .long(from: 0), "9223372036854775807", .logFlushIntervalMs),
    topic("follower.replication.throttled.replicas", .throttledReplicas, "", withoutEffect: NoEffect.throttles),
    topic("index.interval.bytes", .int(from: 0), "4096", .logIndexIntervalBytes),
    topic("leader.replication.throttled.replicas", .throttledReplicas, "", withoutEffect: NoEffect.throttles),
    topic(
      "local.retention.bytes", .long(from: -2), "-2", .logLocalRetentionBytes, withoutEffect: NoEffect.tiers),
    topic("local.retention.ms", .long(from: -2), "-2", .logLocalRetentionMs, withoutEffect: NoEffect.tiers),
    topic("max.compaction.lag.ms", .long(from: 1), "9223372036854775807", .logCleanerMaxCompactionLagMs),
    topic("max.message.bytes", .int(from: 0), "1048588", .messageMaxBytes),
    topic(
      "message.timestamp.after.max.ms", .long(from: 0), "3600000", .logMessageTimestampAfterMaxMs),
    topic(
      "message.timestamp.before.max.ms", .long(from: 0), "9223372036854775807", .logMessageTimestampBeforeMaxMs),
    topic("message.timestamp.type", .timestampTypes, "CreateTime", .logMessageTimestampType),
    topic("min.cleanable.dirty.ratio", .double(0...1), "0.5", .logCleanerMinCleanableRatio),
    topic("min.compaction.lag.ms", .long(from: 0), "0", .logCleanerMinCompactionLagMs),
    topic("min.insync.replicas", .int(from: 1), "1", .minInsyncReplicas),
    topic("preallocate", .boolean, "false", .logPreallocate, withoutEffect: NoEffect.preallocation),
    topic("remote.log.copy.disable", .boolean, "false", withoutEffect: NoEffect.tiers),
    topic("remote.log.delete.on.disable", .boolean, "false", withoutEffect: NoEffect.tiers),
    topic("remote.storage.enable", .boolean, "false", withoutEffect: NoEffect.tiers),
    topic("retention.bytes", .anyLong, "-1", .logRetentionBytes),
    Setting(
      "retention.ms", .long(from: -1), "604800000", .anyTime,
      inherits: [(.logRetentionMs, 1), (.logRetentionMinutes, 60_000), (.logRetentionHours, hour)]),
    topic("segment.bytes", .int(from: 1_048_576), "1073741824", .logSegmentBytes),
    topic("segment.index.bytes", .int(from: 4), "10485760", .logIndexSizeMaxBytes),
    Setting(
      "segment.jitter.ms", .long(from: 0), "0", .anyTime,
      inherits: [(.logRollJitterMs, 1), (.logRollJitterHours, hour)]),
    Setting(
      "segment.ms", .long(from: 1), "604800000", .anyTime, inherits: [(.logRollMs, 1), (.logRollHours, hour)]),
    topic("unclean.leader.election.enable", .boolean, "false", .uncleanLeaderElectionEnable),
  ])

  private static func topic(
    _ name: String, _ rule: SettingRule, _ standard: String, _ broker: Setting? = nil, withoutEffect: String? = nil
  ) -> Setting {
    Setting(
      name, rule, standard, .anyTime, inherits: broker.map { [($0, factor: Int64(1))] } ?? [], withoutEffect: withoutEffect)
  }

  /// The error if a topic's settings contradict each other, in Kafka's words. `value` returns the value that will apply
  /// to a setting.
  public static func conflict(_ value: (String) -> SettingValue?) -> String? {
    if let least = value("min.compaction.lag.ms")?.number, let most = value("max.compaction.lag.ms")?.number,
      least > most
    {
      return "conflict topic config setting min.compaction.lag.ms (\(least)) > max.compaction.lag.ms (\(most))"
    }
    if value("remote.storage.enable")?.flag == true {
      return
        "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage."
    }
    return nil
  }
}
