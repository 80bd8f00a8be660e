import Erasure
import KafkaClient
import Sinks
import Social

/// Finds out from the log whether lagging results are safe to serve: they are if no event that they lack hides anything.
package struct FloorSearch {
  /// The records of a partition that were read, so that the next search reads only new ones.
  private struct Scan {
    let start: Int64
    /// The offset after the last event that hides something, or else `start`.
    var floor: Int64
    var next: Int64

    init(at offset: Int64) { (start, floor, next) = (offset, offset, offset) }
  }

  private struct LogUnavailable: Error {}

  private let servers: String
  private let counts: PartitionCounts
  private var reader: TopicReader?
  private var scans: [Int32: Scan] = [:]

  /// Short, because a broker may have failed together with the primary.
  private static let timeout = Duration.seconds(1)

  package init(servers: String, counts: PartitionCounts) { (self.servers, self.counts) = (servers, counts) }

  /// Reads from `cursors` to the current end of the log. Returns the offsets that results need to be safe.
  package mutating func floor(from cursors: [PartitionName: Int64]) async throws -> [PartitionName: Int64] {
    var log: TopicReader =
      if let reader { reader } else {
        try await TopicReader(
          SocialTopic.userActions.nameInCluster, servers: servers, clientID: "streamsocial-gateway",
          patience: .init(silence: Self.timeout, recovery: .zero))
      }
    defer { reader = log }
    var ends = await log.ends()
    for number in 0..<counts[.userActions] {
      guard let end = ends[number] else { throw LogUnavailable() }
      let cursor = cursors[PartitionName(.userActions, number), default: 0]
      if let scan = scans[number], scan.start <= cursor, cursor <= scan.next, scan.next <= end { continue }
      scans[number] = Scan(at: cursor)
    }
    var positions = unread(before: ends)
    while !positions.isEmpty {
      let requests = positions.map { FetchPosition(partition: $0.key, offset: $0.value, maxBytes: 256 << 10) }
      try await log.read(requests, wait: .zero, within: Self.timeout) { partitions in
        for fetched in partitions { try scan(fetched, upTo: &ends[fetched.partition, default: 0]) }
      }
      let rest = unread(before: ends)
      guard rest != positions else { throw LogUnavailable() }
      positions = rest
    }
    return Dictionary(uniqueKeysWithValues: scans.map { (PartitionName(.userActions, $0.key), $0.value.floor) })
  }

  private func unread(before ends: [Int32: Int64]) -> [Int32: Int64] {
    scans.mapValues(\.next).filter { $0.value < ends[$0.key, default: 0] }
  }

  private mutating func scan(_ fetched: FetchedPartition, upTo end: inout Int64) throws {
    // If retention has deleted the records, this fails until the consumer has moved past them.
    guard fetched.error == nil, var scan = scans[fetched.partition] else { throw LogUnavailable() }
    // No consumer has read beyond an open transaction.
    if fetched.lastStableOffset >= 0 { end = min(end, fetched.lastStableOffset) }
    guard scan.next < end else { return }
    let partition = PartitionName(.userActions, fetched.partition)
    let next = try fetched.records(at: scan.next..<end) { record, _ in
      let stored = StoredRecord(record)
      if mayHide(stored, in: partition) { scan.floor = stored.offset + 1 }
      return true
    }
    // A record that compaction has removed may have hidden something.
    if try fetched.extent(of: scan.next..<end).hasHoles { scan.floor = next }
    scan.next = next
    scans[fetched.partition] = scan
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
