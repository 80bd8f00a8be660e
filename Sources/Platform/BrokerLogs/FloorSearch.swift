import Erasure
import Sinks
import Social

/// Finds out from the log whether lagging results are safe to serve: they are if no event that they lack hides anything.
package struct FloorSearch {
  private let logs: BrokerLogs
  private let counts: PartitionCounts

  private static let chunkRecords: Int64 = 500

  package init(_ logs: BrokerLogs, counts: PartitionCounts) { (self.logs, self.counts) = (logs, counts) }

  /// Lowers each offset of `floor` toward its cursor, but not past an event that hides something. Without a floor it
  /// starts at the log's end. Blocks.
  package func lower(_ floor: [PartitionName: Int64]?, toward cursors: [PartitionName: Int64]) throws
    -> [PartitionName: Int64]
  {
    var lowered = floor ?? [:]
    for number in 0..<counts[.userActions] {
      let partition = PartitionName(.userActions, number)
      let known: Int64 = floor == nil ? .max : lowered[partition, default: 0]
      let cursor = cursors[partition, default: 0]
      guard cursor < known else { continue }
      try logs.require(.events(partition))
      // If the log has lost its end, no consumer can replay that.
      let end = min(known, try logs.offset(of: .events(partition), at: .stable))
      let start = max(cursor, try logs.offset(of: .events(partition), at: .start))
      lowered[partition] = try lower(end, to: start, in: partition)
    }
    return lowered
  }

  private func lower(_ floor: Int64, to start: Int64, in partition: PartitionName) throws -> Int64 {
    var end = floor
    while end > start {
      let first = max(start, end - Self.chunkRecords)
      var next = first
      var hiding: StoredRecord?
      while next < end {
        let piece = try logs.read(.events(partition), from: next, upTo: end)
        guard piece.next > next else { return end }
        hiding = piece.records.last(where: { mayHide($0, in: partition) }) ?? hiding
        next = piece.next
      }
      if let hiding { return hiding.offset + 1 }
      end = first
    }
    return end
  }

  private func mayHide(_ record: StoredRecord, in partition: PartitionName) -> Bool {
    guard case .event(let event) = RecordCheck.content(of: record.forSinks, in: partition, counts) else { return false }
    return switch event.action {
    case .delete, .edit, .unshare, .unlike, .unfollow, .mute, .block, .lock, .removeFollower, .limitReplies, .profile,
      .deleteAccount, .hide, .rule:
      true
    case .post, .comment, .share, .like, .follow, .unmute, .unblock, .unlock, .acceptFollower, .muteThread,
      .unmuteThread, .dismissSuggestion, .report, .unhide, .markRead, .view, .click, .save, .bookmark, .unsave, .react,
      .system:
      false
    }
  }
}
