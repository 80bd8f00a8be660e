import CommitLog
import Machine
import Primitives

/// The object that says which pieces are a partition's log. Only the leader replaces it, and only if nobody else has
/// done so meanwhile. A piece exists before a manifest names it, and is deleted after a manifest has dropped it.
package struct Manifest: Equatable, Sendable {
  /// The history has changed from `offset` on, so the transactions that were open there may end in another way. The
  /// indexes of the pieces below `revisedFrom` may still have their old ends.
  package struct Cut: Equatable, Sendable {
    let offset: Offset
    var revisedFrom: Offset
  }

  package let id: TopicIDPartition
  /// The leader that has written it. Earlier ones must leave it alone.
  package var writer = LeaderEpoch.none
  /// Rises with each write, so that each gets another tag.
  package var revision: Int64 = 0
  /// The pieces have all committed records from `start` up to `end`.
  package var start: Offset
  package var end: Offset
  /// What compaction had processed when all pieces were last written anew.
  var cleanedUpTo = Offset.zero
  package var epochs = EpochCache()
  /// In the order of their offsets.
  package var pieces: [Piece] = []
  /// Pieces with records that a later leader did not have, and since when. They are kept for a while.
  package var setAside: [Piece] = []
  package private(set) var setAsideAt: Int64 = 0
  /// Nil once all indexes are right.
  package internal(set) var unrevisedCut: Cut?

  package init(_ id: TopicIDPartition, start: Offset) { (self.id, self.start, end) = (id, start, start) }

  /// The place of the first piece that has records from this offset on.
  package func place(of offset: Offset) -> Int { pieces.binarySearch { $0.end > offset } }

  package func pieces(in range: Range<Offset>) -> ArraySlice<Piece> {
    pieces[place(of: range.lowerBound)...].prefix { $0.base < range.upperBound }
  }

  /// Whether it has the records that a log with these epochs has below `limit`, apart from deleted ones. If two logs
  /// have the same epoch at an offset, they are equal up to there.
  package func covers(below limit: Offset, of log: EpochCache) -> Bool {
    if limit <= start || flaw("segments are removed before their upload") { return true }
    guard limit <= end, let epoch = epochs.epoch(at: limit - 1) else { return false }
    return epoch == log.epoch(at: limit - 1)
  }

  /// The first offset at which a log has other records, for example after an unclean election. Nil if it has none.
  func fork(from log: EpochCache, within range: Range<Offset>) -> Offset? {
    let limit = min(end, range.upperBound)
    let changes = (epochs.entries + log.entries).map(\.startOffset) + [start, range.lowerBound]
    return changes.filter { $0 >= range.lowerBound && $0 < limit }.sorted().first { offset in
      guard let own = log.epoch(at: offset), let stored = epochs.epoch(at: max(offset, start)) else { return false }
      // Epochs only rise, so this also tells something about deleted records.
      return offset < start ? own > stored : own != stored
    }
  }

  /// Forgets the records below `offset`. The first piece may still have some of them.
  package mutating func advanceStart(to offset: Offset) {
    guard offset > start else { return }
    (start, end) = (offset, max(end, offset))
    pieces.removeFirst(place(of: offset))
    epochs.advanceStart(to: offset)
  }

  /// Forgets the records from `offset` on.
  mutating func cut(at offset: Offset, logStart: Offset, now: Int64) {
    let kept = offset > start ? pieces.prefix { $0.base < offset }.count : 0
    (setAside, setAsideAt) = (setAside + pieces[place(of: offset)...], now)
    pieces.removeLast(pieces.count - kept)
    if kept > 0 { pieces[kept - 1].end = min(offset, pieces[kept - 1].end) }
    if offset <= start { start = logStart }
    end = kept > 0 ? offset : start
    unrevisedCut =
      kept > 0 && !flaw("pieces keep the aborts from before a cut") ? Cut(offset: end, revisedFrom: end) : nil
    epochs.truncate(to: kept > 0 ? end : .zero)
  }

  /// Keeps only the pieces that have a tag here, by their numbers. For a restore.
  package mutating func keep(withTags tags: [UInt64: String], keepsAside: Bool) {
    let hasLostEnd = pieces.last.map { tags[$0.number] == nil } ?? false
    pieces = pieces.compactMap { piece in
      var kept = piece
      tags[piece.number].map { kept.note(tag: $0) }
      return tags[piece.number] == nil ? nil : kept
    }
    if !keepsAside { setAside = [] }
    guard hasLostEnd else { return }
    if let last = pieces.last { end = last.end } else { start = end }
    epochs.truncate(to: pieces.isEmpty ? .zero : end)
  }

  /// Where the log begins after retention has removed whole pieces.
  ///
  /// - Parameter laterBytes: the size of the records that are not uploaded yet.
  package func start(after config: LogConfig, laterBytes: Int, now: Int64) -> Offset {
    guard config.deletes else { return start }
    var size = pieces.reduce(laterBytes) { $0 + $1.recordBytes }
    let expired = pieces.prefix { piece in
      size -= piece.recordBytes
      let age = now.subtracting(clamping: piece.maxTimestamp >= 0 ? piece.maxTimestamp : piece.writtenAt)
      return (config.retentionMs >= 0 && age > config.retentionMs)
        || (config.retentionBytes >= 0 && size >= config.retentionBytes)
    }
    return expired.last?.end ?? start
  }

  // MARK: bytes

  package var encoded: [UInt8] {
    var out = FieldWriter(.manifest)
    out.add(id)
    out.add(writer)
    for number in [revision, start.rawValue, end.rawValue, cleanedUpTo.rawValue, setAsideAt] { out.add(number) }
    out.add(epochs.entries) { out, entry in
      out.add(entry.epoch)
      out.add(entry.startOffset)
    }
    for list in [pieces, setAside] { out.add(list) { $1.write(to: &$0) } }
    out.add(unrevisedCut.map { [$0] } ?? []) { out, cut in
      out.add(cut.offset)
      out.add(cut.revisedFrom)
    }
    return out.finished()
  }

  package init(_ bytes: [UInt8], of id: TopicIDPartition) throws(ObjectFailure) {
    var fields = try FieldReader(bytes, .manifest, name: "manifest")
    (self.id, writer, revision) = (fields.partition(), fields.epoch(), fields.number())
    (start, end, cleanedUpTo, setAsideAt) = (fields.offset(), fields.offset(), fields.offset(), fields.number())
    for (epoch, offset) in fields.list({ ($0.epoch(), $0.offset()) }) { epochs.assign(epoch, startOffset: offset) }
    pieces = fields.list { Piece(&$0) }
    setAside = fields.list { Piece(&$0) }
    unrevisedCut = fields.list { Cut(offset: $0.offset(), revisedFrom: $0.offset()) }.first
    try fields.finish(self.id == id && start <= end && pieces.allSatisfy { $0.base <= $0.end })
  }
}
