import CommitLog
import Machine
import Primitives

/// A partition's remote log metadata: the list of its pieces. Only the leader replaces it, by compare-and-swap on the
/// ETag. A piece exists before a manifest names it, and is deleted after a manifest has dropped it.
package struct Manifest: Equatable, Sendable {
  /// The history has changed from `offset` on, so the transactions that were open there may end in another way. The
  /// indexes of the pieces below `revisedFrom` may still have their old ends.
  package struct Truncation: Equatable, Sendable {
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
  /// What compaction had processed when all pieces were last written anew. See also ``mayLackTombstones``.
  var cleanedUpTo = Offset.zero
  package var epochs = EpochCache()
  /// In the order of their offsets.
  package var pieces: [Piece] = []
  /// Pieces that are kept for a while although the log may not need them, and since when.
  package var setAside: [Piece] = []
  package private(set) var setAsideAt: Int64 = 0
  /// Nil once all indexes are right.
  package internal(set) var unrevisedTruncation: Truncation?
  var provenance = Provenance()

  package init(_ id: TopicIDPartition, start: Offset) {
    self.id = id
    self.start = start
    end = start
  }

  package var asideReason: AsideReason { provenance.asideReason }
  /// Whether compaction may have removed records after `end`. It stays true after a change of `cleanup.policy` until
  /// the uploads have caught up, because a new replica cannot tell compaction's gaps from lost records.
  package internal(set) var mayLackTombstones: Bool {
    get { cleanedUpTo > .zero }
    set { cleanedUpTo = newValue ? max(cleanedUpTo, Offset(1)) : .zero }
  }
  /// All pieces whose objects must stay.
  var namedPieces: [Piece] { pieces + setAside }
  var isOrdered: Bool { zip(pieces, pieces.dropFirst()).allSatisfy { $0.end <= $1.end } }

  /// The place of the first piece that has records from this offset on.
  package func place(of offset: Offset) -> Int { pieces.binarySearch { $0.end > offset } }

  package func pieces(in range: Range<Offset>) -> ArraySlice<Piece> {
    pieces[place(of: range.lowerBound)...].prefix { $0.base < range.upperBound }
  }

  /// Whether it has the records that a log with these epochs has below `limit`, apart from deleted ones. If two logs
  /// of one history have the same epoch at an offset, they are equal up to there.
  package func covers(below limit: Offset, of log: EpochCache) -> Bool {
    if flaw("segments are removed before their upload") { return true }
    if limit <= start { return true }
    guard limit <= end, let epoch = epochs.epoch(at: limit - 1) else { return false }
    return epoch == log.epoch(at: limit - 1)
  }

  /// The first offset at which a log has other records, for example after an unclean election. Nil if it has none.
  ///
  /// - Parameter endOfLoss: where the log continues if it has lost the record at an offset.
  func fork(from log: EpochCache, within range: Range<Offset>, endOfLoss: (Offset) -> Offset = { $0 }) -> Offset? {
    let limit = min(end, range.upperBound)
    let changes = (epochs.entries + log.entries).map(\.startOffset) + [start, range.lowerBound]
    return changes.filter { $0 >= range.lowerBound && $0 < limit }.sorted().first { offset in
      guard let own = log.epoch(at: offset), let stored = epochs.epoch(at: max(offset, start)) else { return false }
      // Epochs only rise, so this also tells something about deleted records.
      guard offset >= start, own != stored else { return own > stored }
      // A log forgets the epochs that began within lost records, so the next record decides.
      let next = endOfLoss(offset)
      if next < limit { return log.epoch(at: next) != epochs.epoch(at: next) }
      return stored < own || stored > log.epoch(at: next) ?? own
    }
  }

  /// Forgets the records below `offset`. The first piece may still have some of them.
  package mutating func advanceStart(to offset: Offset) {
    guard offset > start else { return }
    start = offset
    end = max(end, offset)
    pieces.removeFirst(place(of: offset))
    epochs.advanceStart(to: offset)
    provenance.authors.removeFirst(provenance.authors.lastIndex { $0.from < offset } ?? 0)
  }

  /// Keeps the objects of these pieces for a while, also if the log drops them.
  package mutating func putAside(_ more: some Sequence<Piece>, because reason: AsideReason, now: Int64) {
    let known = Set(setAside.map(\.name))
    setAside += more.filter { !known.contains($0.name) }
    setAsideAt = now
    provenance.asideReason = reason
  }

  /// Sets the records from `offset` on aside.
  mutating func cut(at offset: Offset, logStart: Offset, because reason: AsideReason, now: Int64) {
    putAside(pieces[place(of: offset)...], because: reason, now: now)
    pieces = offset > start ? pieces.filter { $0.base < offset } : []
    guard let last = pieces.indices.last else {
      if offset <= start { start = logStart }
      end = start
      epochs.removeAll()
      provenance.authors = []
      unrevisedTruncation = nil
      return
    }
    pieces[last].end = min(offset, pieces[last].end)
    end = offset
    epochs.truncate(to: offset)
    provenance.authors.removeAll { $0.from >= offset }
    unrevisedTruncation = Truncation(offset: offset, revisedFrom: offset)
    if flaw("pieces keep the aborts from before a cut") { unrevisedTruncation = nil }
  }

  /// Lets the next leader set the pieces aside that this manifest does not name, instead of deleting them.
  package mutating func doubtLeftovers() { provenance.unbrokenSince = nil }

  /// Keeps only the pieces that have a tag here, by their numbers. For a restore.
  package mutating func keep(withTags tags: [UInt64: String], keepsAside: Bool) {
    // A damaged piece may still have sound records, so the next leader must not take it for a leftover.
    if pieces.contains(where: { tags[$0.number] == nil }) { doubtLeftovers() }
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
    provenance.authors = provenance.authors.filter { $0.from < end }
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
    // The provenance is stored as entries without an epoch.
    let notes = provenance.numbers.map { EpochCache.Entry(epoch: .none, startOffset: Offset($0)) }
    out.add(epochs.entries + notes) { out, entry in
      out.add(entry.epoch)
      out.add(entry.startOffset)
    }
    for list in [pieces, setAside] { out.add(list) { $1.write(to: &$0) } }
    out.add(unrevisedTruncation.map { [$0] } ?? []) { out, cut in
      out.add(cut.offset)
      out.add(cut.revisedFrom)
    }
    return out.finished()
  }

  package init(_ bytes: [UInt8], of id: TopicIDPartition) throws(ObjectFailure) {
    var fields = try FieldReader(bytes, .manifest, name: "manifest")
    self.id = fields.partition()
    writer = fields.epoch()
    revision = fields.number()
    start = fields.offset()
    end = fields.offset()
    cleanedUpTo = fields.offset()
    setAsideAt = fields.number()
    let entries = fields.list { EpochCache.Entry(epoch: $0.epoch(), startOffset: $0.offset()) }
    for entry in entries { epochs.assign(entry.epoch, startOffset: entry.startOffset) }
    provenance = Provenance(numbers: entries.filter { $0.epoch == .none }.map(\.startOffset.rawValue))
    pieces = fields.list { Piece(&$0) }
    setAside = fields.list { Piece(&$0) }
    unrevisedTruncation = fields.list { Truncation(offset: $0.offset(), revisedFrom: $0.offset()) }.first
    try fields.finish(self.id == id && start <= end && isOrdered && pieces.allSatisfy { $0.base <= $0.end })
  }
}
