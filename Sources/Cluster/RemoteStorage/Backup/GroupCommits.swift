import CommitLog
import Primitives
import Records
import Wire

/// Reads one partition of `__consumer_offsets`, and finds the commits with which a restored group would skip work.
///
/// - A commit beyond the end of a restored log would skip new records. It is moved to that end.
/// - A commit after the restore's moment may stand for results that are lost. The group returns to the one before.
struct GroupCommits {
  /// The commits of one group for one partition.
  private struct Position {
    let place: OffsetCommitKey
    var newest: OffsetCommitValue
    /// The last commit before the moment. If there is none, or compaction has removed it, the first one after it.
    var trusted: OffsetCommitValue
  }

  private let ends: [TopicPartition: Offset]
  private let moment: Int64
  private var positions: [[UInt8]: Position] = [:]

  init(_ findings: RestoreFindings) {
    ends = Dictionary(findings.partitions.map { ($0.name, $0.offsets.upperBound) }) { first, _ in first }
    var moment = findings.groupsReturnTo ?? .max
    if flaw("a restore keeps later commits") { moment = .max }
    self.moment = moment
  }

  mutating func read(_ bytes: UnsafeRawBufferPointer, aborted: [AbortedTransaction]) {
    var batches = RecordBatchSequence(bytes)
    while let (header, batch) = try? batches.next() {
      let isAborted =
        header.isTransactional
        && aborted.contains {
          $0.producerID == header.producerID && $0.firstOffset <= header.baseOffset
            && header.baseOffset <= $0.lastOffset
        }
      guard !header.isControl, !isAborted, var records = try? RecordIterator(batch: batch) else { continue }
      while let record = try? records.next() {
        if let key = record.key.map(Array.init) { add(key, record.value.map(Array.init)) }
      }
    }
  }

  private mutating func add(_ key: [UInt8], _ value: [UInt8]?) {
    guard key.starts(with: [0, 0]) || key.starts(with: [0, 1]), let value,
      let place = try? OffsetCommitKey.decode(Array(key[2...]), version: 0),
      let commit = try? OffsetCommitValue.decodeWithVersionPrefix(value)
    else {
      positions[key] = nil
      return
    }
    var position = positions[key] ?? Position(place: place, newest: commit, trusted: commit)
    position.newest = commit
    if commit.commitTimestamp < moment || commit.offset < position.trusted.offset { position.trusted = commit }
    positions[key] = position
  }

  /// The groups that return to an earlier commit.
  var rewoundGroups: [String] { positions.values.filter { $0.trusted.offset < $0.newest.offset }.map(\.place.group) }

  /// The groups whose position at the moment is not in the backup.
  var groupsAhead: [String] {
    positions.values.filter { $0.trusted.commitTimestamp >= moment && $0.trusted.offset > 0 }.map(\.place.group)
  }

  /// One batch for each position that must change.
  func corrections(now: Int64) -> [[UInt8]] {
    if flaw("a restore keeps offsets beyond the logs") { return [] }
    return positions.sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { key, position in
      let end = ends[TopicPartition(position.place.topic, PartitionID(position.place.partition))] ?? .zero
      var commit = position.trusted
      commit.offset = min(commit.offset, end.rawValue)
      guard commit.offset != position.newest.offset else { return nil }
      commit.leaderEpoch = -1
      commit.expireTimestamp = -1
      var batch = RecordBatchBuilder()
      batch.append(key: key, value: commit.encodedWithPrefix(4, version: 4), timestamp: now)
      return try? batch.build()
    }
  }
}
