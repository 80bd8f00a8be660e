import Primitives
import Settings

/// The settings that apply to the deliveries of one share group.
package struct ShareRules: Sendable {
  package var lockDuration: TimeSpan
  package var deliveryLimit: Int16
  /// How far a window reaches beyond its stored start, in offsets.
  package var windowLength: Int64
  package var allowsRenewal: Bool
  package var isReadCommitted: Bool
  package var offsetReset: OffsetReset
  /// How long a record rests after its first release.
  package var backoff: TimeSpan
  /// The backoff doubles with each further attempt, up to this.
  package var maxBackoff: TimeSpan
  /// Nil if the group wants no dead letters.
  package var deadLetterTopic: String?
  package var lettersCopyRecords: Bool

  /// - Parameter own: the settings that an operator has given the group.
  package init(_ own: [String: String], _ limits: GroupSettingLimits) {
    func value(_ setting: Setting) -> SettingValue? {
      own[setting.name].flatMap(setting.usable) ?? setting.standardValue
    }
    lockDuration = .milliseconds(limits.applying(GroupSettings.shareRecordLockDurationMs, in: own))
    deliveryLimit = Int16(clamping: limits.applying(GroupSettings.shareDeliveryCountLimit, in: own))
    windowLength = limits.applying(GroupSettings.sharePartitionMaxRecordLocks, in: own)
    allowsRenewal = value(GroupSettings.shareRenewAcknowledgeEnable)?.flag == true
    isReadCommitted = value(GroupSettings.shareIsolationLevel)?.text == "read_committed"
    offsetReset = value(GroupSettings.shareAutoOffsetReset)?.text.flatMap(OffsetReset.init) ?? .latest
    backoff = .milliseconds(value(GroupSettings.retryBackoffMs)?.number ?? 0)
    maxBackoff = .milliseconds(value(GroupSettings.retryBackoffMaxMs)?.number ?? 0)
    deadLetterTopic = value(GroupSettings.deadLetterTopic)?.text.flatMap { $0.isEmpty ? nil : $0 }
    lettersCopyRecords = value(GroupSettings.deadLetterCopiesRecord)?.flag == true
  }

  /// How long a record rests when so many deliveries have failed.
  func backoff(after deliveries: Int16) -> TimeSpan {
    let doubled = backoff.milliseconds << min(max(deliveries - 1, 0), 32)
    return max(backoff, .milliseconds(min(doubled, maxBackoff.milliseconds)))
  }

  /// How many records of a batch may be delivered together, after so many deliveries. Nil if any number may.
  ///
  /// One bad record may be what makes a member fail. So deliveries halve after half of the attempts, and the last
  /// attempt is for one record alone.
  func throttledCount(ofBatch length: Int64, after deliveries: Int16) -> Int64? {
    if deliveries > 0, deliveries >= deliveryLimit - 1 { return 1 }
    let threshold = max(2, (deliveryLimit + 1) / 2)
    guard deliveries >= threshold else { return nil }
    return max(1, length >> (deliveries - threshold + 1))
  }
}
