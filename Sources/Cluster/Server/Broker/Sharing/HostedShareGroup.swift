import LogStore
import Partitions
import Primitives
import Redundancy
import Settings
import Sharing

/// A share group's state on a partition leader: sessions, share-partitions and counts.
final class HostedShareGroup {
  let id: String
  /// By member id.
  var sessions: [String: ShareSession] = [:]
  private(set) var sharePartitions: [TopicIDPartition: HostedSharePartition] = [:]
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
  var isIdle: Bool { sessions.isEmpty && sharePartitions.isEmpty }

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

  /// The share-partition of a partition that this broker leads. It is made if there is none for this leader epoch.
  func sharePartition(of partition: HostedPartition) -> HostedSharePartition {
    if let known = sharePartitions[partition.id], known.isCurrent { return known }
    let hosted = HostedSharePartition(partition, of: self, parts)
    sharePartitions[partition.id] = hosted
    return hosted
  }

  func remove(_ hosted: HostedSharePartition) {
    if sharePartitions[hosted.key.partition] === hosted { sharePartitions[hosted.key.partition] = nil }
  }

  func count(_ changes: SharePartition.Changes, in partition: TopicPartition) {
    counts += changes.counts
    guard changes.counts.givenUp > 0 || changes.counts.lost > 0 else { return }
    for (cause, ranges) in [(DataLoss.Cause.dropped, changes.dropped), (.expired, changes.expired)] {
      for offsets in ranges {
        parts.data.storage.losses.recordSoon(DataLoss(cause, partition, offsets, group: id, at: parts.data.wallClock))
      }
    }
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
    for hosted in sharePartitions.values { hosted.release() }
    sessions = [:]
    sharePartitions = [:]
  }
}

/// The dependencies common to a broker's share-partitions.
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
