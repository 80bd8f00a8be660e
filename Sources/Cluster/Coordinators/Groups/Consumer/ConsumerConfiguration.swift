import Primitives
import Settings

/// The settings of the consumer protocol: the broker's `group.consumer.*`, and those that a group has of its own.
struct ConsumerConfiguration: Sendable, Equatable {
  let assignors: [Assignor]
  let maxSize: Int
  let allowsUpgrade: Bool
  let allowsDowngrade: Bool
  private let limits: GroupSettingLimits
  private let sessionTimeoutMs: Int64
  private let heartbeatIntervalMs: Int64
  private let isIntervalStated: Bool

  init(_ settings: SettingSources) {
    let named = settings.value(.groupConsumerAssignors)?.list?.compactMap(Assignor.init) ?? []
    assignors = named.isEmpty ? [.uniform, .range] : named
    maxSize = settings.integer(.groupConsumerMaxSize)
    let policy = settings.value(.groupConsumerMigrationPolicy)?.text?.lowercased()
    allowsUpgrade = policy == "bidirectional" || policy == "upgrade"
    allowsDowngrade = policy == "bidirectional" || policy == "downgrade"
    limits = GroupSettingLimits(settings)
    sessionTimeoutMs = Int64(settings.integer(.groupConsumerSessionTimeoutMs))
    heartbeatIntervalMs = Int64(settings.integer(.groupConsumerHeartbeatIntervalMs))
    isIntervalStated = settings.found(.groupConsumerHeartbeatIntervalMs).first?.source != .standard
  }

  func sessionTimeout(_ own: [String: String]) -> TimeSpan {
    .milliseconds(limits.value(of: GroupSettings.sessionTimeoutMs, in: own) ?? sessionTimeoutMs)
  }

  /// `members`: how many the shard has in all its consumer groups.
  func pace(_ own: [String: String], members: Int) -> HeartbeatPace {
    let stated =
      limits.value(of: GroupSettings.heartbeatIntervalMs, in: own) ?? (isIntervalStated ? heartbeatIntervalMs : nil)
    if let stated { return HeartbeatPace(usualMs: Int32(clamping: stated), waitingMs: Int32(clamping: stated)) }
    let usual = Int32(clamping: min(heartbeatIntervalMs, max(400, 2 * Int64(members))))
    return HeartbeatPace(usualMs: usual, waitingMs: usual / 4)
  }
}

/// How often members send heartbeats.
///
/// A partition moves in two heartbeats: one of its owner, and one of the member that waits for it. So unless an
/// operator has chosen the interval, it is as short as the shard can afford: about 500 heartbeats a second. Holding
/// back responses instead would delay the commits on the same connection.
struct HeartbeatPace {
  var usualMs: Int32
  /// For a member that waits for partitions of others.
  var waitingMs: Int32
}
