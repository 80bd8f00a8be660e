import CommitLog
import Histories
import Primitives

/// How a leader makes the stored manifest its own. A claim deletes nothing that the log has not deleted: other records
/// than the log's are quarantined.
extension Uploader {
  package enum Claim: Equatable, Sendable {
    case publish(Manifest)
    /// The bucket has no manifest of this partition.
    case isNew
    /// The log has lost records that the manifest has. Add them, and claim again.
    case adopt(Manifest)
    /// A later leader has written the manifest.
    case superseded
    /// The manifest lacks records that are no longer local. Nothing may be written or deleted.
    case incomplete
    /// Another history has written the manifest. Nothing may be written, deleted or adopted.
    case foreign
    /// A history that the operator has given up has written it. Keep a copy, and call `takeOver`.
    case abandoned(Manifest)
  }

  /// - Parameter stored: nil if the manifest is missing or damaged.
  /// - Parameter endOfLoss: where the log continues if it has lost the record at an offset.
  package mutating func claim(
    _ stored: Manifest?, _ log: Log, wallClock: Int64, endOfLoss: (Offset) -> Offset = { $0 }
  ) -> Claim {
    state = .unclaimed
    guard let stored else {
      guard !log.hasOffloaded else { return .incomplete }
      state = .unwritten(Manifest(id, start: log.start))
      return .isNew
    }
    switch stored.relation(to: log.lineage) {
    case .foreign: return .foreign
    case .abandoned: return .abandoned(stored)
    case .own where stored.writer > epoch:
      state = .superseded
      return .superseded
    case .own: return claim(own: stored, log, wallClock: wallClock, endOfLoss: endOfLoss)
    }
  }

  private func claim(own stored: Manifest, _ log: Log, wallClock: Int64, endOfLoss: (Offset) -> Offset) -> Claim {
    if log.hasOffloaded, !stored.covers(below: log.localStart, of: log.epochs) { return .incomplete }
    let fork = stored.fork(from: log.epochs, within: log.start..<log.end, endOfLoss: endOfLoss)
    var reason = log.isMirror ? AsideReason.discarded : .lost
    var wanted = stored
    let lastEpoch = stored.epochs.epoch(at: stored.end - 1) ?? .none
    if let cut = log.orderedCut, stored.end > cut.from, lastEpoch <= cut.lastEpoch {
      reason = .discarded
      // Only the end of a piece has the producers' state.
      let end = stored.pieces.last { $0.end <= cut.from }?.end ?? stored.start
      wanted.cut(at: end, logStart: log.start, because: reason, now: wallClock)
    }
    if fork == nil, log.end < wanted.end, log.mayAdopt, !wanted.pieces.isEmpty { return .adopt(wanted) }
    var next = stored
    if fork != nil || log.end < stored.end {
      next.cut(at: fork ?? log.end, logStart: log.start, because: reason, now: wallClock)
    }
    return .publish(successor(of: next, log))
  }

  /// The manifest that replaces a lost one. It has only the records that have left the disk, and the rest is uploaded
  /// again. Nil unless the pieces have all of them.
  package func replaceLostManifest(from found: [FoundPiece], _ log: Log, wallClock: Int64) -> Manifest? {
    // After a choice between histories, only the manifest knew whose pieces they are.
    guard log.hasOffloaded, log.lineage.choice == 0 else { return nil }
    let needed = log.start..<log.localStart
    var next = Manifest(id, rebuiltFrom: found, reported: needed)
    guard next.writer <= epoch, next.gaps.isEmpty, next.covers(below: log.localStart, of: log.epochs),
      next.fork(from: log.epochs, within: needed) == nil
    else { return nil }
    if next.end > log.localStart {
      next.cut(at: log.localStart, logStart: log.start, because: .unexplained, now: wallClock)
    }
    next.vouch(log.stamp)
    return successor(of: next, log)
  }

  /// The manifest that replaces an abandoned history's. It keeps the records that both have in common, and sets all
  /// pieces aside, so that the other history can take the bucket back. Nil if records that are no longer local are in
  /// none of the manifests.
  ///
  /// - Parameter earlier: the manifests that were abandoned before, and whose pieces all exist.
  package func takeOver(_ stored: Manifest, earlier: [Manifest], _ log: Log, wallClock: Int64) -> Manifest? {
    let parts = ([stored] + earlier).compactMap { commonPart(of: $0, log, wallClock: wallClock) }
    let oldest = max(log.start, parts.map(\.start).min() ?? .zero)
    guard var next = parts.filter({ $0.start <= oldest }).max(by: { $0.end < $1.end }) else { return nil }
    invariant(next.end <= log.end, "\(id) would take records from an abandoned history")
    next.revision = stored.revision
    next.provenance.unbrokenSince = stored.provenance.unbrokenSince
    next.setAside = stored.setAside
    next.putAside(stored.pieces, because: .otherHistory, now: wallClock)
    next.vouch(log.stamp)
    return successor(of: next, log)
  }

  /// The part of a manifest that the log can continue. Nil if it has other records than those that have left the disk.
  private func commonPart(of manifest: Manifest, _ log: Log, wallClock: Int64) -> Manifest? {
    let fork = manifest.fork(from: log.epochs, within: log.start..<log.end)
    var end = min(manifest.sharedEnd(with: log.lineage), fork ?? log.end)
    // Without an author, equal epochs prove nothing. So all that is on the disk is uploaded again.
    if manifest.lastAuthor(in: log.lineage) == nil { end = min(end, log.localStart) }
    let isNeeded = log.hasOffloaded && manifest.start < log.localStart
    if isNeeded, end < log.localStart { return nil }
    // The other history may have deleted records that this one has, or compacted them.
    guard manifest.start <= log.localStart, manifest.start < end, end >= log.localStart, log.cleanedUpTo == nil else {
      return Manifest(id, start: log.localStart)
    }
    var part = manifest
    part.cut(at: end, logStart: log.start, because: .otherHistory, now: wallClock)
    return part
  }
}
