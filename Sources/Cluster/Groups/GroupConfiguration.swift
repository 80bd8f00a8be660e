/// The group coordinator's settings, with Kafka's names and defaults.
public struct GroupConfiguration: Sendable, Equatable {
  /// `group.min.session.timeout.ms`: a shorter session timeout is rejected with INVALID_SESSION_TIMEOUT.
  public var groupMinSessionTimeoutMs: Int32 = 6000
  /// `group.max.session.timeout.ms`: a longer session timeout is rejected with INVALID_SESSION_TIMEOUT.
  public var groupMaxSessionTimeoutMs: Int32 = 1_800_000
  /// `group.initial.rebalance.delay.ms`: how long the first rebalance of an empty group waits for more members.
  public var groupInitialRebalanceDelayMs: Int32 = 3000
  /// `group.max.size`: additional members are rejected with GROUP_MAX_SIZE_REACHED.
  public var groupMaxSize: Int32 = .max
  /// `offset.metadata.max.bytes`: counted in UTF-16 units, as in Kafka.
  public var offsetMetadataMaxBytes: Int32 = 4096
  /// How long a request waits for its append; no setting changes it. Then it fails with
  /// COORDINATOR_NOT_AVAILABLE, but the append continues.
  public var offsetsCommitTimeoutMs: Int32 = 5000
  /// `offsets.retention.minutes`: how long offsets are kept after the last member has left. For a topic that the group
  /// no longer reads, this time starts at the last commit.
  public var offsetsRetentionMinutes: Int32 = 10080
  /// `offsets.retention.check.interval.ms`: how often to look for expired offsets and groups.
  public var offsetsRetentionCheckIntervalMs: Int64 = 600_000
  /// Kafka's internal `group.classic.new.member.join.timeout.ms`: how long a new member may wait for its JoinGroup
  /// response. Then it is removed, because it cannot send heartbeats yet.
  public var newMemberJoinTimeoutMs: Int32 = 300_000

  public init() {}
}
