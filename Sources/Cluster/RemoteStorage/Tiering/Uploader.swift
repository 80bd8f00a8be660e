import CommitLog
import Histories
import Primitives

/// Decides what the leader of a partition does in the bucket, for one leader epoch. The shell carries out one step at a
/// time, and reports its result.
///
/// | state | its steps | it ends with | in |
/// |---|---|---|---|
/// | `unclaimed` | `claim` | a claim that finds no manifest | `unwritten` |
/// | | | a claim that finds a later leader | `superseded` |
/// | | | `published` | `claimed` |
/// | `unwritten` | `publish`, once records are due | `published` | `claimed` |
/// | `claimed` | all but `claim` | `doubt` | `unclaimed` |
/// | `superseded` | none | | |
///
/// The claim is repeated whenever a write of the manifest fails, because such a write may still arrive: the claim
/// changes the tag that it would need.
package struct Uploader: Sendable {
  /// The leader's log at one moment.
  package struct Log: Sendable {
    package var start = Offset.zero
    package var localStart = Offset.zero
    /// Records below are committed and undamaged, and their transactions are decided.
    package var stableEnd = Offset.zero
    /// Records below are due without a goal, because their segments have ended or their backup is overdue.
    package var closedEnd = Offset.zero
    package var end = Offset.zero
    /// The end when this leadership began.
    package var initialEnd = Offset.zero
    package var epochs = EpochCache()
    /// How far compaction has come. Nil unless the log is compacted.
    package var cleanedUpTo: Offset?
    package var mayUpload = true
    /// Whether records that only the bucket has may be added to the log.
    package var mayAdopt = true
    package var isMirror = false
    /// An operator's order to give up the records from an offset on, unless the last one is newer than the epoch.
    package var orderedCut: (from: Offset, lastEpoch: LeaderEpoch)?
    /// The cluster's history, and the present point in it.
    package var lineage = Lineage()
    package var stamp = Stamp.origin

    package init() {}

    var hasOffloaded: Bool { localStart > start }
  }

  package enum Step: Equatable, Sendable {
    /// Read the manifest, and pass it to `claim`.
    case claim
    /// Write the manifest, and pass it to `published`.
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

  /// The backup is complete up to the moment `at` when the bucket has this range, and nothing below it.
  package struct Goal: Equatable, Sendable {
    package let range: Range<Offset>
    package let at: Int64

    package init(_ range: Range<Offset>, at: Int64) {
      self.range = range
      self.at = at
    }
  }

  enum State: Sendable {
    case unclaimed
    /// The bucket has no manifest. This empty one is written before the first piece.
    case unwritten(Manifest)
    /// This leader has written the stored manifest.
    case claimed(Manifest)
    /// A later leader has written the manifest.
    case superseded
  }

  /// The writing anew of a compacted log, which happens at most once for each goal.
  enum Renewal: Equatable, Sendable {
    case awaitsGoal
    case allowed
    /// These pieces will replace all others at once, because a value that compaction has removed may go only when the
    /// bucket has its successor.
    case drafting([Piece], cleanedUpTo: Offset)

    var draft: (pieces: [Piece], cleanedUpTo: Offset)? {
      guard case .drafting(let pieces, let cleaned) = self else { return nil }
      return (pieces, cleaned)
    }
  }

  /// The search for objects that the manifest does not name.
  enum Sweep: Equatable, Sendable {
    /// There may be some.
    case due
    /// It has found pieces that must be quarantined.
    case found(unexplained: [Piece])
    case clean(until: Instant)
  }

  package let id: TopicIDPartition
  package let epoch: LeaderEpoch
  let sweepInterval: TimeSpan
  /// How long pieces stay that were quarantined. −1 means for ever.
  private let asideMs: Int64

  var state = State.unclaimed
  var renewal = Renewal.awaitsGoal
  var sweep = Sweep.due
  /// Pieces whose objects seem to be missing or damaged.
  var suspects: [Piece] = []
  /// Pieces that are missing or damaged, and whose records are not local.
  package internal(set) var lost: [Piece] = []
  /// Whether the last merge did not fit into one piece.
  var refusesMerge = false
  /// Pieces that begin below this offset are not merged, because they may have records that the log lacks.
  var mergeFloor = Offset.zero
  /// Whether the bucket has lost objects, and no goal was reached since.
  package private(set) var isVerifying = false
  /// The oldest goal that is not reached yet, and the newest one.
  private var goals: [Goal] = []
  /// The newest goal that was reached.
  package private(set) var reached: Goal?

  /// Small pieces are merged up to this size.
  private static let mergedBytes = 4 << 20

  package init(_ id: TopicIDPartition, epoch: LeaderEpoch, sweepInterval: TimeSpan, asideMs: Int64) {
    self.id = id
    self.epoch = epoch
    self.sweepInterval = sweepInterval
    self.asideMs = asideMs
  }

  /// What the bucket has of the log. Nil until the claim has succeeded.
  package var manifest: Manifest? {
    switch state {
    case .unwritten(let manifest), .claimed(let manifest): manifest
    case .unclaimed, .superseded: nil
    }
  }

  package var isSuperseded: Bool { if case .superseded = state { true } else { false } }

  // MARK: the next step

  /// - Parameter pendingBytes: the size of the log's records from an offset on.
  package func step(_ log: Log, at now: Instant, wallClock: Int64, pendingBytes: (Offset) -> Int) -> Step? {
    switch state {
    case .unclaimed: return .claim
    case .superseded: return nil
    case .unwritten(let manifest):
      // An earlier leader may have written the first manifest since the claim.
      if log.start > manifest.start { return .claim }
      return hasRecordsDue(from: manifest.end, log) ? .publish(successor(of: manifest, log)) : nil
    case .claimed(let manifest):
      if let step = deletion(manifest, log, wallClock: wallClock) { return step }
      if let step = replacement(manifest, log) { return step }
      // This comes before any upload, because the new markers must still be on the disk.
      if let step = revision(manifest, log) { return step }
      return upload(manifest, log, pendingBytes) ?? tidying(manifest, log, at: now, wallClock: wallClock)
    }
  }

  /// The step that drops deleted records, and pieces that were quarantined long enough ago.
  private func deletion(_ manifest: Manifest, _ log: Log, wallClock: Int64) -> Step? {
    var hasDeletedRecords = log.start > manifest.start
    if flaw("deleted records stay in the bucket") { hasDeletedRecords = false }
    let asideFor = wallClock.subtracting(clamping: manifest.setAsideAt)
    let hasExpired = !manifest.setAside.isEmpty && asideMs >= 0 && asideFor > asideMs
    guard hasDeletedRecords || hasExpired else { return nil }
    var next = successor(of: manifest, log)
    if hasExpired { next.setAside = [] }
    return .publish(next)
  }

  /// The step that replaces pieces which are damaged, or have records that the log no longer has.
  func replacement(_ manifest: Manifest, _ log: Log) -> Step? {
    if let cleaned = log.cleanedUpTo {
      let isOutdated = cleaned > manifest.cleanedUpTo && renewal == .allowed
      let needsRenewal = isOutdated || !suspects.isEmpty || renewal.draft != nil
      // A new leader's high watermark may still be below what the bucket has.
      if needsRenewal, log.mayUpload, log.stableEnd >= manifest.end, log.stableEnd > log.start {
        let from = max(renewal.draft?.pieces.last?.end ?? .zero, log.start)
        return .upload(min(from, log.stableEnd)..<log.stableEnd)
      }
    } else if let piece = suspects.first(where: manifest.pieces.contains) {
      return .rewrite(piece)
    }
    guard let first = manifest.pieces.first, first.base < manifest.start, !lost.contains(first) else { return nil }
    return .rewrite(first)
  }

  /// The step that corrects the indexes before a cut.
  private func revision(_ manifest: Manifest, _ log: Log) -> Step? {
    guard let cut = manifest.unrevisedTruncation, log.cleanedUpTo == nil, log.stableEnd >= cut.offset else {
      return nil
    }
    if let piece = manifest.pieces.last(where: { $0.base < cut.revisedFrom }), !lost.contains(piece) {
      return .revise(piece, cutAt: cut.offset)
    }
    var next = successor(of: manifest, log)
    next.unrevisedTruncation = nil
    return .publish(next)
  }

  private func upload(_ manifest: Manifest, _ log: Log, _ pendingBytes: (Offset) -> Int) -> Step? {
    let from = max(manifest.end, log.start)
    guard hasRecordsDue(from: from, log) else { return nil }
    let start = mergeStart(manifest, log, newBytes: pendingBytes(from)) ?? from
    return .upload(start..<log.stableEnd)
  }

  private func tidying(_ manifest: Manifest, _ log: Log, at now: Instant, wallClock: Int64) -> Step? {
    // The topic has become compacted since the last write.
    if log.cleanedUpTo != nil, !manifest.mayLackTombstones { return .publish(successor(of: manifest, log)) }
    switch sweep {
    case .due: return .sweep
    case .clean(let until): return now >= until ? .sweep : nil
    case .found(let unexplained):
      var next = successor(of: manifest, log)
      next.putAside(unexplained, because: .unexplained, now: wallClock)
      return .publish(next)
    }
  }

  private func hasRecordsDue(from offset: Offset, _ log: Log) -> Bool {
    let dueEnd = max(goals.last?.range.upperBound ?? .zero, log.closedEnd)
    return log.mayUpload && offset < min(log.stableEnd, dueEnd)
  }

  /// The offset from which on the last pieces are written again as one. Backups add small pieces, so that is done
  /// whenever it makes the first of them four times as large. This keeps manifests short, and writes each byte only a
  /// few times.
  private func mergeStart(_ manifest: Manifest, _ log: Log, newBytes: Int) -> Offset? {
    var total = newBytes
    var start: Offset?
    for piece in manifest.pieces.suffix(32).reversed() {
      total += piece.recordBytes
      guard total <= Self.mergedBytes, piece.base >= log.localStart, !refusesMerge else { break }
      guard piece.base >= mergeFloor else { break }
      if total >= 4 * piece.recordBytes { start = piece.base }
    }
    return start
  }

  /// The manifest as this leader writes it next: with its epoch and stamp, and without deleted records.
  func successor(of manifest: Manifest, _ log: Log) -> Manifest {
    var next = manifest
    next.writer = epoch
    next.revision = manifest.revision.adding(clamping: 1)
    if log.cleanedUpTo != nil { next.mayLackTombstones = true }
    next.provenance.stamp = log.stamp
    // This broker may not have heard of the last choice yet.
    next.provenance.stamp?.choice = max(log.stamp.choice, manifest.provenance.stamp?.choice ?? 0)
    next.provenance.unbrokenSince = manifest.provenance.unbrokenSince ?? epoch
    if flaw("deleted records stay in the bucket"), !next.pieces.isEmpty { return next }
    if log.start > next.end {
      // Records were deleted before their upload. A later leader that still has them must not take their epochs for
      // a fork.
      next.epochs = log.epochs
      next.epochs.truncate(to: log.start + 1)
    }
    next.advanceStart(to: log.start)
    return next
  }

  // MARK: the backup

  package mutating func add(_ goal: Goal) {
    goals = goals.prefix(1) + [goal]
    if renewal == .awaitsGoal { renewal = .allowed }
  }

  /// Notes that the bucket has lost other objects. The last goal counts again only after a claim and a sweep.
  package mutating func verifyBackup() {
    doubt()
    guard let last = reached else { return }
    goals = [last] + goals.suffix(1)
    reached = nil
    isVerifying = true
  }

  package mutating func noteProgress() {
    guard let manifest, suspects.isEmpty, !(isVerifying && mayHaveLeftovers) else { return }
    let oldest = manifest.pieces.first?.base ?? manifest.start
    var uploadedEnd = manifest.end
    if flaw("a backup claims what it has not uploaded") { uploadedEnd = Offset(.max) }
    while let goal = goals.first, oldest >= goal.range.lowerBound, uploadedEnd >= goal.range.upperBound {
      reached = Goal(manifest.start..<manifest.end, at: goal.at)
      goals.removeFirst()
      isVerifying = false
    }
  }
}
