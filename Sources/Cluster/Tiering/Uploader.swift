import CommitLog
import Machine
import Primitives

/// Decides what the leader of a partition does in the bucket, for one leader epoch. The shell carries out one step at a
/// time, and reports its result.
///
/// The first step is always a `claim`. It is repeated whenever a write of the manifest fails, because such a write may
/// still arrive: the claim changes the tag that it would need.
package struct Uploader: Sendable {
  /// The leader's log at one moment.
  package struct Log: Sendable {
    package var start = Offset.zero
    package var localStart = Offset.zero
    /// Records below are committed and undamaged, and their transactions are decided.
    package var stableEnd = Offset.zero
    /// Records below are due without a goal, because their segments have ended.
    package var closedEnd = Offset.zero
    package var end = Offset.zero
    package var epochs = EpochCache()
    /// Nil unless it is compacted.
    package var cleanedUpTo: Offset?
    package var mayUpload = true
    /// Whether records that only the bucket has may be added to the log.
    package var mayAdopt = true
    /// An operator's order to give up the records from an offset on, unless the last one is newer than the epoch.
    package var orderedCut: (from: Offset, lastEpoch: LeaderEpoch)?

    package init() {}
  }

  package enum Step: Equatable, Sendable {
    /// Read the manifest, and pass it to `claim`.
    case claim
    case publish(Manifest)
    /// Make a piece of the first records in the range, and pass it to `uploaded`.
    case upload(Range<Offset>)
    /// Write a piece again without deleted records, from the log or from its object. Pass the result to `rewritten`.
    case rewrite(Piece)
    /// Write a piece again with the index for the history after a cut. Pass the result to `revised`.
    case revise(Piece, cutAt: Offset)
    /// List the objects, and pass them to `listed`.
    case sweep
  }

  package enum Claim: Equatable, Sendable {
    case publish(Manifest)
    /// The bucket has nothing of this partition.
    case isNew
    /// The log has lost records that the manifest has. Add them, and claim again.
    case adopt(Manifest)
    /// A later leader has written the manifest.
    case superseded
    /// The manifest lacks records that are no longer local. Nothing may be written or deleted.
    case incomplete
  }

  /// The backup is complete up to the moment `at` when the bucket has this range, and nothing below it.
  package struct Goal: Equatable, Sendable {
    package let range: Range<Offset>
    package let at: Int64

    package init(_ range: Range<Offset>, at: Int64) { (self.range, self.at) = (range, at) }
  }

  package let id: TopicIDPartition
  package let epoch: LeaderEpoch
  /// Nil until the claim has succeeded.
  package private(set) var manifest: Manifest?
  /// The newest goal that was reached.
  package private(set) var reached: Goal?
  /// Pieces that are missing or damaged, and whose records are not local.
  package private(set) var lost: [Piece] = []
  private var goals: [Goal] = []
  private var suspects: [Piece] = []
  /// The pieces of a compacted log that is written anew. They replace all others at once, because a value that
  /// compaction has removed may go only when the bucket has its successor.
  private var draft: (pieces: [Piece], cleanedUpTo: Offset)?
  /// A compacted log is written anew at most once for each goal.
  private var mayRenew = false
  /// The last merge did not fit into one piece.
  private var refusesMerge = false
  private var nextSweep = Instant.zero
  private let sweepInterval: TimeSpan
  /// How long pieces stay that were set aside. −1 means for ever.
  private let asideMs: Int64

  /// Small pieces are merged up to this size.
  private static let mergedBytes = 4 << 20

  package init(_ id: TopicIDPartition, epoch: LeaderEpoch, sweepInterval: TimeSpan, asideMs: Int64) {
    (self.id, self.epoch, self.sweepInterval, self.asideMs) = (id, epoch, sweepInterval, asideMs)
  }

  /// - Parameter pendingBytes: the size of the log's records from an offset on.
  package func step(_ log: Log, at now: Instant, wallClock: Int64, pendingBytes: (Offset) -> Int) -> Step? {
    guard var manifest else { return .claim }
    let isStored = manifest.revision > 0
    // An earlier leader may have written the first manifest since the claim.
    if !isStored, log.start > manifest.start { return .claim }
    let hasExpired =
      !manifest.setAside.isEmpty && asideMs >= 0 && wallClock.subtracting(clamping: manifest.setAsideAt) > asideMs
    if isStored, log.start > manifest.start && !flaw("deleted records stay in the bucket") || hasExpired {
      if hasExpired { manifest.setAside = [] }
      return .publish(successor(of: manifest, log))
    }
    let goal = goals.last?.range.upperBound
    if let cleaned = log.cleanedUpTo {
      let isStale = (cleaned > manifest.cleanedUpTo && mayRenew) || !suspects.isEmpty || draft != nil
      // A new leader's high watermark may still be below what the bucket has.
      if isStale, log.mayUpload, log.stableEnd >= manifest.end, log.stableEnd > log.start {
        return .upload(min(max(draft?.pieces.last?.end ?? .zero, log.start), log.stableEnd)..<log.stableEnd)
      }
    } else if let piece = suspects.first(where: manifest.pieces.contains) {
      return .rewrite(piece)
    }
    if let first = manifest.pieces.first, first.base < manifest.start, !lost.contains(first) { return .rewrite(first) }
    // This comes before any upload, because the new markers must still be on the disk.
    if let cut = manifest.unrevisedCut, log.cleanedUpTo == nil, log.stableEnd >= cut.offset {
      if let piece = manifest.pieces.last(where: { $0.base < cut.revisedFrom }), !lost.contains(piece) {
        return .revise(piece, cutAt: cut.offset)
      }
      manifest.unrevisedCut = nil
      return .publish(successor(of: manifest, log))
    }
    let from = max(manifest.end, log.start)
    if log.mayUpload, from < min(log.stableEnd, max(goal ?? .zero, log.closedEnd)) {
      return .upload((mergeStart(manifest, log, newBytes: pendingBytes(from)) ?? from)..<log.stableEnd)
    }
    return isStored && now >= nextSweep ? .sweep : nil
  }

  /// Backups add small pieces. So the last ones are written again as one whenever that makes the first of them four
  /// times as large. This keeps manifests short, and writes each byte only a few times.
  private func mergeStart(_ manifest: Manifest, _ log: Log, newBytes: Int) -> Offset? {
    var total = newBytes
    var start: Offset?
    for piece in manifest.pieces.suffix(32).reversed() {
      total += piece.recordBytes
      guard total <= Self.mergedBytes, piece.base >= log.localStart, !refusesMerge else { break }
      if total >= 4 * piece.recordBytes { start = piece.base }
    }
    return start
  }

  private func successor(of manifest: Manifest, _ log: Log) -> Manifest {
    var next = manifest
    (next.writer, next.revision) = (epoch, manifest.revision.adding(clamping: 1))
    guard !flaw("deleted records stay in the bucket") || next.pieces.isEmpty else { return next }
    if log.start > next.end {
      // Records were deleted before their upload. A later leader that still has them must not take their epochs for
      // another history.
      next.epochs = log.epochs
      next.epochs.truncate(to: log.start + 1)
    }
    next.advanceStart(to: log.start)
    return next
  }

  // MARK: results

  /// - Parameter stored: nil if the manifest is missing or damaged.
  package mutating func claim(_ stored: Manifest?, _ log: Log, wallClock: Int64) -> Claim {
    let hasOffloaded = log.localStart > log.start
    guard var next = stored else {
      guard !hasOffloaded else { return .incomplete }
      manifest = Manifest(id, start: log.start)
      return .isNew
    }
    guard next.writer <= epoch else { return .superseded }
    if hasOffloaded, !next.covers(below: log.localStart, of: log.epochs) { return .incomplete }
    let fork = next.fork(from: log.epochs, within: log.start..<log.end)
    var wanted = next
    if let cut = log.orderedCut, next.end > cut.from, next.epochs.epoch(at: next.end - 1) ?? .none <= cut.lastEpoch {
      // Only the end of a piece has the producers' state.
      wanted.cut(at: next.pieces.last { $0.end <= cut.from }?.end ?? next.start, logStart: log.start, now: wallClock)
    }
    if fork == nil, log.end < wanted.end, log.mayAdopt, !wanted.pieces.isEmpty { return .adopt(wanted) }
    if fork != nil || log.end < next.end { next.cut(at: fork ?? log.end, logStart: log.start, now: wallClock) }
    return .publish(successor(of: next, log))
  }

  /// Returns the pieces that are no longer needed.
  package mutating func published(_ new: Manifest) -> [Piece] {
    let needed = Set((new.pieces + new.setAside).map(\.number))
    let dropped = ((manifest?.pieces ?? []) + (manifest?.setAside ?? [])).filter { !needed.contains($0.number) }
    manifest = new
    suspects.removeAll { !needed.contains($0.number) }
    lost.removeAll { !needed.contains($0.number) }
    return dropped
  }

  /// A write of the manifest has failed, or somebody else has changed it.
  package mutating func doubt() { (manifest, draft, nextSweep) = (nil, nil, .zero) }

  /// Whether objects may exist that the manifest has dropped.
  package var mayHaveLeftovers: Bool { nextSweep == .zero && manifest?.revision != 0 }

  /// An object may exist that no manifest names.
  package mutating func sweepSoon() { nextSweep = .zero }

  /// The piece's object exists. Returns the manifest to publish, if there is one yet.
  ///
  /// - Parameter asked: the range of the step, and `log` its log.
  package mutating func uploaded(_ piece: Piece, asked: Range<Offset>, _ log: Log) -> Manifest? {
    guard let manifest else { return nil }
    var next = successor(of: manifest, log)
    let isWhole = piece.end == asked.upperBound
    if let cleaned = log.cleanedUpTo, draft != nil || piece.base == log.start {
      let pieces = (draft?.pieces ?? []) + (piece.base < piece.end ? [piece] : [])
      draft = (pieces, draft?.cleanedUpTo ?? cleaned)
      guard isWhole else { return nil }
      (next.pieces, next.cleanedUpTo, draft, mayRenew) = (pieces, draft?.cleanedUpTo ?? cleaned, nil, false)
    } else {
      refusesMerge = piece.base < next.end && !isWhole
      guard !refusesMerge else {
        sweepSoon()
        return nil
      }
      next.pieces = next.pieces[..<next.place(of: piece.base)] + [piece]
    }
    (next.end, next.epochs, next.unrevisedCut) = (piece.end, log.epochs, nil)
    next.epochs.truncate(to: next.end)
    next.pieces.removeFirst(next.place(of: next.start))
    return next
  }

  package func rewritten(_ old: Piece, as new: Piece, _ log: Log) -> Manifest? {
    guard var next = manifest, let place = next.pieces.firstIndex(of: old) else { return nil }
    next.pieces[place] = new
    return successor(of: next, log)
  }

  package func revised(_ old: Piece, as new: Piece, reachesBack: Bool, _ log: Log) -> Manifest? {
    var next = rewritten(old, as: new, log)
    if reachesBack { next?.unrevisedCut?.revisedFrom = old.base } else { next?.unrevisedCut = nil }
    return next
  }

  /// The piece's object is missing or has changed.
  package mutating func suspect(_ piece: Piece) {
    if !suspects.contains(piece), !lost.contains(piece) { suspects.append(piece) }
  }

  /// The piece cannot be written again. The next sweep tries once more.
  package mutating func giveUp(_ piece: Piece) {
    suspects.removeAll { $0 == piece }
    if !lost.contains(piece) { lost.append(piece) }
  }

  /// Returns the names of the objects that no manifest will ever name.
  package mutating func listed(_ objects: [(name: String, tag: String)], at now: Instant) -> [String] {
    guard let manifest else { return [] }
    nextSweep = now + sweepInterval
    var tags = Dictionary(objects.map { ($0.name, $0.tag) }) { first, _ in first }
    suspects = manifest.pieces.filter { piece in
      tags.removeValue(forKey: piece.name).map(piece.has(tag:)) != true || lost.contains(piece)
    }
    for piece in manifest.setAside + (draft?.pieces ?? []) { tags[piece.name] = nil }
    return tags.keys.sorted().filter { name in
      Piece.writer(ofName: name).map { $0 <= epoch } ?? false
    }
  }

  // MARK: the backup

  package mutating func add(_ goal: Goal) { (goals, mayRenew) = (goals.prefix(1) + [goal], true) }

  package mutating func noteProgress() {
    guard let manifest, suspects.isEmpty else { return }
    let oldest = manifest.pieces.first?.base ?? manifest.start
    while let goal = goals.first, oldest >= goal.range.lowerBound,
      manifest.end >= goal.range.upperBound || flaw("a backup claims what it has not uploaded")
    {
      reached = Goal(manifest.start..<manifest.end, at: goal.at)
      goals.removeFirst()
    }
  }
}
