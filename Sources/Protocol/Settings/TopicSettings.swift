/// A topic's settings: all public ones of Kafka 4.3. If a topic does not have a setting, the broker's settings in
/// `inherits` apply, with the factor that converts their unit.
public enum TopicSettings {
  private static let hour: Int64 = 3_600_000

  public static let cleanupPolicy = topic("cleanup.policy", .cleanupPolicies, "delete", .logCleanupPolicy)
  public static let compressionType = topic("compression.type", .codecs, "producer", .compressionType)
  public static let deleteRetentionMs = topic(
    "delete.retention.ms", .long(from: 0), "86400000", .logCleanerDeleteRetentionMs)
  public static let flushMessages = topic("flush.messages", .long(from: 1), "1", .logFlushIntervalMessages)
  public static let flushMs = topic("flush.ms", .long(from: 0), "9223372036854775807", .logFlushIntervalMs)
  public static let indexIntervalBytes = topic("index.interval.bytes", .int(from: 0), "4096", .logIndexIntervalBytes)
  public static let maxCompactionLagMs = topic(
    "max.compaction.lag.ms", .long(from: 1), "9223372036854775807", .logCleanerMaxCompactionLagMs)
  public static let maxMessageBytes = topic("max.message.bytes", .int(from: 0), "1048588", .messageMaxBytes)
  public static let messageTimestampAfterMaxMs = topic(
    "message.timestamp.after.max.ms", .long(from: 0), "3600000", .logMessageTimestampAfterMaxMs)
  public static let messageTimestampBeforeMaxMs = topic(
    "message.timestamp.before.max.ms", .long(from: 0), "9223372036854775807", .logMessageTimestampBeforeMaxMs)
  public static let messageTimestampType = topic(
    "message.timestamp.type", .timestampTypes, "CreateTime", .logMessageTimestampType)
  public static let minCleanableDirtyRatio = topic(
    "min.cleanable.dirty.ratio", .double(0...1), "0.5", .logCleanerMinCleanableRatio)
  public static let minCompactionLagMs = topic(
    "min.compaction.lag.ms", .long(from: 0), "0", .logCleanerMinCompactionLagMs)
  public static let minInsyncReplicas = topic("min.insync.replicas", .int(from: 1), "1", .minInsyncReplicas)
  public static let remoteStorageEnable = topic("remote.storage.enable", .boolean, "false")
  public static let remoteLogCopyDisable = topic("remote.log.copy.disable", .boolean, "false")
  public static let remoteLogDeleteOnDisable = topic("remote.log.delete.on.disable", .boolean, "false")
  public static let localRetentionBytes = topic("local.retention.bytes", .long(from: -2), "-2", .logLocalRetentionBytes)
  public static let localRetentionMs = topic("local.retention.ms", .long(from: -2), "-2", .logLocalRetentionMs)
  public static let retentionBytes = topic("retention.bytes", .anyLong, "-1", .logRetentionBytes)
  public static let retentionMs = Setting(
    "retention.ms", .long(from: -1), "604800000", .anyTime,
    inherits: [(.logRetentionMs, 1), (.logRetentionMinutes, 60_000), (.logRetentionHours, hour)])
  public static let segmentBytes = topic("segment.bytes", .int(from: 1_048_576), "1073741824", .logSegmentBytes)
  public static let segmentIndexBytes = topic("segment.index.bytes", .int(from: 4), "10485760", .logIndexSizeMaxBytes)
  public static let segmentJitterMs = Setting(
    "segment.jitter.ms", .long(from: 0), "0", .anyTime, inherits: [(.logRollJitterMs, 1), (.logRollJitterHours, hour)])
  public static let segmentMs = Setting(
    "segment.ms", .long(from: 1), "604800000", .anyTime, inherits: [(.logRollMs, 1), (.logRollHours, hour)])
  public static let uncleanLeaderElectionEnable = topic(
    "unclean.leader.election.enable", .boolean, "false", .uncleanLeaderElectionEnable)

  public static let table = SettingTable([
    cleanupPolicy, compressionType, deleteRetentionMs, flushMessages, flushMs, indexIntervalBytes, maxCompactionLagMs,
    maxMessageBytes, messageTimestampAfterMaxMs, messageTimestampBeforeMaxMs, messageTimestampType,
    minCleanableDirtyRatio, minCompactionLagMs, minInsyncReplicas, remoteStorageEnable, retentionBytes, retentionMs,
    segmentBytes, segmentIndexBytes, segmentJitterMs, segmentMs, uncleanLeaderElectionEnable,
    topic("compression.gzip.level", .gzipLevels, "-1", .compressionGzipLevel, withoutEffect: NoEffect.levels),
    topic("compression.lz4.level", .lz4Levels, "9", .compressionLz4Level, withoutEffect: NoEffect.levels),
    topic("compression.zstd.level", .zstdLevels, "3", .compressionZstdLevel, withoutEffect: NoEffect.levels),
    topic(
      "file.delete.delay.ms", .long(from: 0), "60000", .logSegmentDeleteDelayMs,
      withoutEffect: NoEffect.deletionDelay),
    followerThrottledReplicas, leaderThrottledReplicas,
    localRetentionBytes, localRetentionMs, remoteLogCopyDisable, remoteLogDeleteOnDisable,
    topic("preallocate", .boolean, "false", .logPreallocate, withoutEffect: NoEffect.preallocation),
  ]) { name in [balance, takesDeadLetters, MirrorMark.setting].first { $0.name == name } }

  public static let followerThrottledReplicas = topic("follower.replication.throttled.replicas", .throttledReplicas, "")
  public static let leaderThrottledReplicas = topic("leader.replication.throttled.replicas", .throttledReplicas, "")
  /// False keeps the balancer away from the topic. Unlisted, because tools copy a topic's settings to Apache Kafka.
  public static let balance = topic(Setting.streamsocialBalance.name, .boolean, "true")
  /// KIP-1191. Unlisted for the same reason: Apache Kafka 4.3 refuses it.
  public static let takesDeadLetters = topic("errors.deadletterqueue.group.enable", .boolean, "false")

  private static func topic(
    _ name: String, _ rule: SettingRule, _ standard: String, _ broker: Setting? = nil, withoutEffect: String? = nil
  ) -> Setting {
    Setting(
      name, rule, standard, .anyTime, inherits: broker.map { [($0, factor: Int64(1))] } ?? [], withoutEffect: withoutEffect)
  }

  /// The error if a topic's settings contradict each other, in Kafka's words. `value` returns the value that will apply
  /// to a setting.
  public static func conflict(hasBucket: Bool = false, _ value: (Setting) -> SettingValue?) -> String? {
    if let least = value(minCompactionLagMs)?.number, let most = value(maxCompactionLagMs)?.number, least > most {
      return "conflict topic config setting min.compaction.lag.ms (\(least)) > max.compaction.lag.ms (\(most))"
    }
    if value(remoteStorageEnable)?.flag == true, !hasBucket {
      return
        "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage."
    }
    return nil
  }
}
