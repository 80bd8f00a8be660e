import Primitives
import Settings

/// The settings for the members of share groups: the broker's `group.share.*`, and those that a group has of its own.
struct ShareConfiguration: Sendable, Equatable {
  let maxSize: Int
  private let limits: GroupSettingLimits
  private let isIntervalStated: Bool

  init(_ settings: SettingSources) {
    maxSize = settings.integer(.groupShareMaxSize)
    limits = GroupSettingLimits(settings)
    isIntervalStated = settings.found(.groupShareHeartbeatIntervalMs).first?.source != .standard
  }

  func sessionTimeout(_ own: [String: String]) -> TimeSpan {
    .milliseconds(limits.applying(GroupSettings.shareSessionTimeoutMs, in: own))
  }

  /// The partitions of a member that has left wait for the others' next heartbeats. So unless an operator has chosen the
  /// interval, it is short.
  func pace(_ own: [String: String]) -> HeartbeatPace {
    let setting = GroupSettings.shareHeartbeatIntervalMs
    let interval = Int32(clamping: limits.applying(setting, in: own))
    guard !isIntervalStated, own[setting.name] == nil else {
      return HeartbeatPace(usualMs: interval, waitingMs: interval)
    }
    return HeartbeatPace(usualMs: min(interval, 1000), waitingMs: 100)
  }
}
