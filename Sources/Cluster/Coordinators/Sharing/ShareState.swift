import Primitives
import Wire

/// Offsets that have been delivered equally often, and have the same stored outcome.
package struct StoredRange: Equatable, Sendable {
  /// Locks are not stored, so a locked record counts as available.
  package enum Outcome: Int8, Sendable {
    case available = 0
    case acknowledged = 2
    case archived = 4
  }

  package var offsets: Range<Offset>
  package var deliveries: Int16
  package var outcome: Outcome

  package init(_ offsets: Range<Offset>, deliveries: Int16, _ outcome: Outcome) {
    self.offsets = offsets
    self.deliveries = deliveries
    self.outcome = outcome
  }

  /// Nil if it has no offsets.
  package init?(_ batch: StateBatch) {
    guard 0 <= batch.firstOffset, batch.firstOffset <= batch.lastOffset, batch.lastOffset < .max else { return nil }
    self.init(
      Offset(batch.firstOffset)..<Offset(batch.lastOffset + 1), deliveries: max(0, batch.deliveryCount),
      Outcome(rawValue: batch.deliveryState) ?? .available)
  }

  package typealias StateBatch = WriteShareGroupStateRequest.StateBatch

  package var batch: StateBatch {
    var batch = StateBatch()
    batch.firstOffset = offsets.lowerBound.rawValue
    batch.lastOffset = (offsets.upperBound - 1).rawValue
    batch.deliveryState = outcome.rawValue
    batch.deliveryCount = deliveries
    return batch
  }

  /// Writes may arrive twice or late. By this rule their order does not matter.
  fileprivate func supersedes(_ other: StoredRange) -> Bool {
    (deliveries, outcome.rawValue) > (other.deliveries, other.outcome.rawValue)
  }
}

/// What `__share_group_state` has about one ``ShareKey``.
package struct ShareState: Equatable, Sendable {
  /// Rises with each reset. Writes of an earlier epoch are refused.
  package var stateEpoch: Int32
  /// The only leader of the partition that may write. Below zero until one has read the state; see `resetMark`.
  package var leaderEpoch = LeaderEpoch.none
  /// The epochs of the log when the state was last reset, or read by a leader.
  var epochs = KnownEpochs()
  /// All records below it are finished. None until the first leader has applied `share.auto.offset.reset`.
  package private(set) var start: Offset
  /// In order, without overlaps, and not below `start`.
  package private(set) var ranges: [StoredRange] = []
  /// Counts the snapshots, as Apache Kafka does.
  var snapshotEpoch: Int32 = 0

  package init(stateEpoch: Int32, start: Offset) {
    self.stateEpoch = stateEpoch
    self.start = max(.none, start)
  }

  /// The number of finished offsets beyond `start`. −1 without a start.
  package var finishedCount: Int32 {
    guard start >= .zero else { return -1 }
    let finished = ranges.lazy.filter { $0.outcome != .available }
    return Int32(clamping: finished.reduce(0) { $0.adding(clamping: $1.offsets.length) } as Int64)
  }

  /// The offset after the last one that it says anything about.
  package var end: Offset { ranges.last?.offsets.upperBound ?? start }

  package mutating func merge(start newStart: Offset, _ new: [StoredRange]) {
    if newStart > start {
      start = newStart
      ranges.removeFirst(ranges.binarySearch { $0.offsets.upperBound > newStart })
      if let first = ranges.first?.offsets, first.lowerBound < start { ranges[0].offsets = start..<first.upperBound }
    }
    for range in new where range.offsets.upperBound > start { merge(range) }
  }

  mutating func countSnapshot() { snapshotEpoch = snapshotEpoch.adding(clamping: 1) }

  /// Forgets what it says about the offsets from `end` on, because the log has lost these records.
  package mutating func cut(at end: Offset) {
    start = min(start, end)
    ranges.removeAll { $0.offsets.lowerBound >= end }
    guard let last = ranges.last?.offsets, last.upperBound > end else { return }
    ranges[ranges.count - 1].offsets = last.lowerBound..<end
  }

  private mutating func merge(_ new: StoredRange) {
    var merged: [StoredRange] = []
    func add(_ like: StoredRange, from: Offset, to end: Offset) {
      guard from < end else { return }
      var from = from
      if let last = merged.last, last.offsets.upperBound == from,
        (last.deliveries, last.outcome) == (like.deliveries, like.outcome)
      {
        from = merged.removeLast().offsets.lowerBound
      }
      merged.append(StoredRange(from..<end, deliveries: like.deliveries, like.outcome))
    }
    let end = new.offsets.upperBound
    var next = max(start, new.offsets.lowerBound)
    // Neighbours take part, so that equal ones become one range.
    let first = ranges.binarySearch { $0.offsets.upperBound >= next }
    let touched = first..<ranges.binarySearch { $0.offsets.lowerBound > end }
    for old in ranges[touched] {
      let sharedEnd = min(old.offsets.upperBound, end)
      add(old, from: old.offsets.lowerBound, to: min(old.offsets.upperBound, next))
      add(new, from: next, to: old.offsets.lowerBound)
      add(new.supersedes(old) ? new : old, from: max(old.offsets.lowerBound, next), to: sharedEnd)
      add(old, from: max(old.offsets.lowerBound, end), to: old.offsets.upperBound)
      next = max(next, sharedEnd)
    }
    add(new, from: next, to: end)
    ranges.replaceSubrange(touched, with: merged)
  }
}

extension Range<Offset> {
  package var length: Int64 { upperBound - lowerBound }
}

extension LeaderEpoch {
  /// What a state has as its leader epoch after a reset in this epoch. The stored records have no other place for it.
  /// Here and in Apache Kafka, any value below zero means that no leader has read the state.
  package var resetMark: LeaderEpoch { LeaderEpoch(-2 - rawValue) }
}
