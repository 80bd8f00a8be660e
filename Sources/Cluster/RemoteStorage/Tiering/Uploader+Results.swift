import CommitLog
import Primitives

/// The results of an uploader's steps. Only `published` and `listed` name objects to delete.
extension Uploader {
  // MARK: the manifest

  /// Stops the broker before it writes a manifest that would cost records.
  package func checkBeforePublishing(_ next: Manifest) {
    invariant(next.writer == epoch, "the leader of \(id) in epoch \(epoch) writes as \(next.writer)")
    invariant(next.isOrdered, "the pieces of \(id) are out of order: \(next.pieces.map(\.name))")
    guard let manifest else { return }
    invariant(next.end >= manifest.end, "\(id) would lose the offsets from \(next.end) to \(manifest.end)")
  }

  /// Notes that the manifest is stored. Returns the pieces that it has dropped, which can be deleted now.
  package mutating func published(_ new: Manifest) -> [Piece] {
    let needed = Set(new.namedPieces.map(\.number))
    let dropped = (manifest?.namedPieces ?? []).filter { !needed.contains($0.number) }
    // An upload that failed may have arrived since the last sweep, with records that are deleted now.
    if let manifest, new.start > manifest.start { sweep = .due }
    state = .claimed(new)
    let inLog = Set(new.pieces.map(\.number))
    suspects.removeAll { !inLog.contains($0.number) }
    lost.removeAll { !inLog.contains($0.number) }
    if case .found = sweep { sweep = .due }
    return dropped
  }

  /// Notes that a write of the manifest has failed, or that somebody else has changed it.
  package mutating func doubt() {
    guard !isSuperseded else { return }
    state = .unclaimed
    sweep = .due
    if renewal.draft != nil { renewal = .allowed }
  }

  // MARK: pieces

  /// The offsets of an upload that replace stored records, and so must have no gap. Compaction leaves gaps on purpose.
  package func rangeToPreserve(in upload: Range<Offset>, _ log: Log) -> Range<Offset> {
    let nothing = upload.lowerBound..<upload.lowerBound
    if flaw("a hole is uploaded over the backup") { return nothing }
    // The renewal of a compacted log must proceed: this replica may have fetched gaps that another leader's compaction
    // left.
    guard let manifest, replacement(manifest, log) == nil else { return nothing }
    return upload.clamped(to: min(log.cleanedUpTo ?? .zero, manifest.end)..<manifest.end)
  }

  /// Notes that the log has a gap which ends at `offset`.
  package mutating func keepPieces(below offset: Offset) { mergeFloor = max(mergeFloor, offset) }

  package var isRenewing: Bool { renewal.draft != nil }

  /// Notes that compaction has removed records before their upload. Tombstones may be among them, so the whole log must
  /// replace the stored pieces. Otherwise a restore would bring deleted keys back.
  package mutating func renew(cleanedUpTo: Offset) {
    if case .claimed = state, !isRenewing { renewal = .drafting([], cleanedUpTo: cleanedUpTo) }
  }

  /// Notes that the piece's object exists. Returns the manifest to publish, if there is one yet.
  ///
  /// - Parameter asked: the range of the step, and `log` its log.
  package mutating func uploaded(_ piece: Piece, asked: Range<Offset>, _ log: Log) -> Manifest? {
    guard case .claimed(let manifest) = state else { return nil }
    var next = successor(of: manifest, log)
    let isWhole = piece.end == asked.upperBound
    if let cleaned = log.cleanedUpTo, renewal.draft != nil || piece.base == log.start {
      var draft = renewal.draft ?? (pieces: [], cleanedUpTo: cleaned)
      if piece.base < piece.end { draft.pieces.append(piece) }
      renewal = isWhole ? .awaitsGoal : .drafting(draft.pieces, cleanedUpTo: draft.cleanedUpTo)
      guard isWhole else { return nil }
      next.pieces = draft.pieces
      next.cleanedUpTo = draft.cleanedUpTo
      next.mayLackTombstones = true
      next.provenance.authors = []
      next.sign(log.stamp, epoch: epoch, from: next.start)
    } else {
      refusesMerge = piece.base < next.end && !isWhole
      guard !refusesMerge else {
        sweepSoon()
        return nil
      }
      next.pieces = next.pieces[..<next.place(of: piece.base)] + [piece]
      next.sign(log.stamp, epoch: epoch, from: next.end)
      if log.cleanedUpTo == nil, isWhole, piece.end >= log.initialEnd { next.mayLackTombstones = false }
    }
    next.end = piece.end
    next.unrevisedTruncation = nil
    next.epochs = log.epochs
    next.epochs.truncate(to: next.end)
    next.pieces.removeFirst(next.place(of: next.start))
    return next
  }

  package func rewritten(_ old: Piece, as new: Piece, _ log: Log) -> Manifest? {
    guard var next = manifest, let place = next.pieces.firstIndex(of: old) else { return nil }
    let firstNeeded = max(old.base, next.start, log.start)
    invariant(new.base <= firstNeeded && new.end == old.end, "\(new.name) lacks records of \(old.name) in \(id)")
    next.pieces[place] = new
    return successor(of: next, log)
  }

  package func revised(_ old: Piece, as new: Piece, reachesBack: Bool, _ log: Log) -> Manifest? {
    var next = rewritten(old, as: new, log)
    if reachesBack { next?.unrevisedTruncation?.revisedFrom = old.base } else { next?.unrevisedTruncation = nil }
    return next
  }

  /// Notes that the piece's object is missing or has changed.
  package mutating func suspect(_ piece: Piece) {
    if !suspects.contains(piece), !lost.contains(piece) { suspects.append(piece) }
  }

  /// Notes that the piece cannot be written again. The next sweep tries once more.
  package mutating func giveUp(_ piece: Piece) {
    suspects.removeAll { $0 == piece }
    if !lost.contains(piece) { lost.append(piece) }
  }

  // MARK: the sweep

  /// Whether objects may exist that the manifest has dropped.
  package var mayHaveLeftovers: Bool {
    switch (state, sweep) {
    case (.unwritten, _), (.claimed, .clean): false
    default: true
    }
  }

  /// Notes that an object may exist which no manifest names.
  package mutating func sweepSoon() { sweep = .due }

  /// Takes the partition's objects, and returns the names of those that can be deleted.
  ///
  /// A piece that the manifest does not name can go if its writer is known to have worked on this manifest: then it was
  /// dropped, or its upload was never completed. Older ones may have the last copy of their records, and are
  /// quarantined. So may those that can have replaced a missing piece, because somebody may have put an older manifest
  /// back.
  package mutating func listed(_ objects: [(name: String, tag: String)], at now: Instant) -> [String] {
    guard case .claimed(let manifest) = state else { return [] }
    let tags = Dictionary(objects.map { ($0.name, $0.tag) }) { first, _ in first }
    suspects = manifest.pieces.filter { piece in tags[piece.name].map(piece.has(tag:)) != true || lost.contains(piece) }
    let named = Set((manifest.namedPieces + (renewal.draft?.pieces ?? [])).map(\.name))
    let others = tags.keys.filter { !named.contains($0) }.sorted()
    // A later leader may be about to name its pieces.
    let strays = others.compactMap(Piece.init(strayNamed:)).filter { $0.writer <= epoch }
    var unbrokenSince = manifest.provenance.unbrokenSince ?? epoch
    if flaw("unexplained objects are deleted") { unbrokenSince = .zero }
    let missingEnd = manifest.pieces.last { tags[$0.name] == nil }?.end ?? .zero
    let unexplained = strays.filter { $0.writer < unbrokenSince || $0.base < missingEnd }
    sweep = unexplained.isEmpty ? .clean(until: now + sweepInterval) : .found(unexplained: unexplained)
    let leftovers = strays.filter { $0.writer >= unbrokenSince && $0.base >= missingEnd }.map(\.name)
    guard manifest.setAside.isEmpty, unexplained.isEmpty else { return leftovers }
    return leftovers + others.filter { $0.hasPrefix(Manifest.abandonedPrefix) }
  }
}
