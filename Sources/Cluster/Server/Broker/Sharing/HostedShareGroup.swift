import Partitions
import Primitives
import Settings
import Sharing

/// What this broker has of one share group as a leader of partitions: sessions, windows and counts.
final class HostedShareGroup {
  let id: String
  /// By member id.
  var sessions: [String: ShareSession] = [:]
  private(set) var windows: [TopicIDPartition: HostedWindow] = [:]
  /// Since the broker's start.
  private(set) var counts = ShareCounts()
  private let parts: SharingParts
  private var known: (version: Offset, rules: ShareRules)?
  private var nextWarning = Instant.zero

  init(_ id: String, _ parts: SharingParts) {
    self.id = id
    self.parts = parts
  }

  /// Names the group in the broker's log.
  var label: String { "group=\(id.debugDescription)" }
  var isIdle: Bool { sessions.isEmpty && windows.isEmpty }

  var rules: ShareRules {
    let cluster = parts.data.cluster
    if let known, known.version == cluster.changesEnd { return known.rules }
    let rules = ShareRules(cluster.settings(ofGroup: id), parts.limits)
    known = (cluster.changesEnd, rules)
    return rules
  }

  /// Nil if they cannot have changed since the last call with this variable.
  func rules(since version: inout Offset) -> ShareRules? {
    guard version != parts.data.cluster.changesEnd else { return nil }
    version = parts.data.cluster.changesEnd
    return rules
  }

  /// The window of a partition that this broker leads. It is made if there is none for this leader epoch.
  func window(of partition: HostedPartition) -> HostedWindow {
    if let known = windows[partition.id], known.isCurrent { return known }
    let window = HostedWindow(partition, of: self, parts)
    windows[partition.id] = window
    return window
  }

  func remove(_ window: HostedWindow) {
    if windows[window.key.partition] === window { windows[window.key.partition] = nil }
  }

  func count(_ more: ShareCounts, in partition: TopicPartition) {
    counts += more
    guard more.givenUp > 0 || more.lost > 0 else { return }
    warn(
      "share group has not finished records", "partition=\(partition) given_up=\(counts.givenUp) lost=\(counts.lost)")
  }

  /// Logs at most one line in ten seconds.
  func warn(_ summary: String, _ details: String) {
    guard parts.data.turnBegan >= nextWarning else { return }
    nextWarning = parts.data.turnBegan + .seconds(10)
    parts.data.log.warn(summary, "\(label) \(details)")
  }

  /// Breaks the reference cycles. Nothing may run on the loop any more.
  func release() {
    for session in sessions.values { session.release() }
    for window in windows.values { window.release() }
    sessions = [:]
    windows = [:]
  }
}

/// What all windows of a broker use.
final class SharingParts {
  let data: DataLoop
  let partitions: HostedPartitions
  let calls: StateCalls
  let positions: SharePositions
  let letterChannels: BrokerChannels
  let automaticTopics: AutomaticTopics
  let limits: GroupSettingLimits

  init(
    _ partitions: HostedPartitions, _ network: BrokerNetwork, _ states: StateHost, _ automaticTopics: AutomaticTopics
  ) {
    self.partitions = partitions
    self.automaticTopics = automaticTopics
    data = partitions.data
    calls = StateCalls(data, network, local: states)
    positions = SharePositions(data, network, calls)
    letterChannels = BrokerChannels(data, network, purpose: "dead-letters")
    limits = GroupSettingLimits(data.cluster.file)
  }

  var channels: [BrokerChannels] { calls.channels + [positions.channels, letterChannels] }

  func release() {
    calls.release()
    for one in channels { one.release() }
  }
}
