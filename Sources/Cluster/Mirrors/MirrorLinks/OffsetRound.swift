import Primitives
import Settings
import Wire

/// One copy of the offsets of all groups that this broker coordinates, and what it has found.
final class OffsetRound {
  /// What a note says about some share groups.
  enum Remark: String, CaseIterable {
    case notServed = "these share groups are not copied, because this cluster lacks the feature share.version=1"
    case startsUntold = "the source does not tell the starts of these share groups, so they are not copied"
    case settingsDenied =
      "the settings of these share groups are not copied, because the mirror's principal lacks DescribeConfigs on them"
    case nearestSettings =
      "these share groups have the nearest settings that the group.share.* limits of this cluster's brokers allow"
    case localSettings = "these share groups keep settings here that the source does not show"
  }

  let began: Instant
  let shards: [PartitionID]
  let state: MirrorState
  /// The last record of metadata that this broker knew at the beginning.
  let metadataOffset: Offset
  /// The high watermarks of the copies. Nil for one whose records are not known to be the source's.
  let ends: [TopicPartition: Int64?]
  let hasAllEnds: Bool
  let countdown = Countdown()
  /// Why it is not complete. See `MirrorStatus` for these three.
  var wait: String?
  var problem: String?
  var note: String?
  /// The groups that have offsets in the mirror's partitions.
  var groups: Set<String> = []
  var shareGroups: Set<String> = []
  private var remarks: [Remark: Set<String>] = [:]

  init(_ status: MirrorStatus, _ state: MirrorState, shards: [PartitionID], began: Instant, metadataOffset: Offset) {
    self.state = state
    self.shards = shards
    self.began = began
    self.metadataOffset = metadataOffset
    let rows = status.partitions.filter { $0.problem != .deleted }
    ends = Dictionary(rows.map { ($0.place, $0.isVerified || !state.isCopying ? $0.highWatermark : nil) }) { $1 }
    hasAllEnds = status.partitions.count >= status.partitionCount
  }

  func fail(_ group: String, _ reason: String) {
    wait = wait ?? "the offsets of the group \(printable(group)) are not copied: \(reason)"
  }

  func name(_ group: String, as remark: Remark) { remarks[remark, default: []].insert(group) }

  /// The sentences about share groups. They include those of an earlier round, because this one may have failed.
  func notes(with earlier: OffsetRound?) -> [String] {
    Remark.allCases.compactMap { sentence($0.rawValue, (remarks[$0] ?? []).union(earlier?.remarks[$0] ?? [])) }
  }
}
