import Settings

/// The group coordinator's settings, with Kafka's names.
public struct GroupConfiguration: Sendable, Equatable {
  /// `group.min.session.timeout.ms`: a shorter session timeout is rejected with INVALID_SESSION_TIMEOUT.
  public var groupMinSessionTimeoutMs: Int32
  /// `group.max.session.timeout.ms`: a longer session timeout is rejected with INVALID_SESSION_TIMEOUT.
  public var groupMaxSessionTimeoutMs: Int32
  /// `group.initial.rebalance.delay.ms`: how long the first rebalance of an empty group waits for more members.
  public var groupInitialRebalanceDelayMs: Int32
  /// `group.max.size`: additional members are rejected with GROUP_MAX_SIZE_REACHED.
  public var groupMaxSize: Int32
  /// `offset.metadata.max.bytes`: counted in UTF-16 units, as in Kafka.
  public var offsetMetadataMaxBytes: Int32
  /// How long a request waits for its append; no setting changes it. Then it fails with
  /// COORDINATOR_NOT_AVAILABLE, but the append continues.
  public var offsetsCommitTimeoutMs: Int32 = 5000
  /// `offsets.retention.minutes`: how long offsets are kept after the last member has left. For a topic that the group
  /// no longer reads, this time starts at the last commit.
  public var offsetsRetentionMinutes: Int32
  /// `offsets.retention.check.interval.ms`: how often to look for expired offsets and groups.
  public var offsetsRetentionCheckIntervalMs: Int64
  /// Kafka's internal `group.classic.new.member.join.timeout.ms`: how long a new member may wait for its JoinGroup
  /// response. Then it is removed, because it cannot send heartbeats yet.
  public var newMemberJoinTimeoutMs: Int32 = 300_000
  let consumer: ConsumerConfiguration
  let share: ShareConfiguration

  /// Takes the values of a node's settings. Without an argument, these are the defaults.
  public init(_ settings: SettingSources = SettingSources()) {
    consumer = ConsumerConfiguration(settings)
    share = ShareConfiguration(settings)
    groupMinSessionTimeoutMs = Int32(clamping: settings.integer(.groupMinSessionTimeoutMs))
    groupMaxSessionTimeoutMs = Int32(clamping: settings.integer(.groupMaxSessionTimeoutMs))
    groupInitialRebalanceDelayMs = Int32(clamping: settings.integer(.groupInitialRebalanceDelayMs))
    groupMaxSize = Int32(clamping: settings.integer(.groupMaxSize))
    offsetMetadataMaxBytes = Int32(clamping: settings.integer(.offsetMetadataMaxBytes))
    offsetsRetentionMinutes = Int32(clamping: settings.integer(.offsetsRetentionMinutes))
    offsetsRetentionCheckIntervalMs = Int64(settings.integer(.offsetsRetentionCheckIntervalMs))
  }
}
