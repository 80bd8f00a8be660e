import Histories
import Primitives
import Records
import Wire

/// The local log as `PartitionMirror` sees it.
package protocol MirroredLog {
  var start: Offset { get }
  var end: Offset { get }
  var highWatermark: Offset { get }
  /// The epoch of the last record. Nil if there is none.
  var lastEpoch: LeaderEpoch? { get }
  /// The largest known epoch that is not above `epoch`, and its end.
  func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)?
  /// The batch that contains the offset, or the next one.
  func batch(from offset: Offset) -> RecordBatchHeader?
}

/// Decides how the leader of one partition follows the same partition of another cluster, for one local leader epoch.
///
/// | phase | event | next phase |
/// |-|-|-|
/// | any | the source's metadata names a new leader or epoch | comparing |
/// | any | an error of the source's leader | searching |
/// | comparing | the source has deleted records that are missing here | stopped |
/// | comparing | the epochs have told how much both logs may have in common | checking |
/// | checking | the local log is a part of the source's | copying |
/// | checking | it is not | stopped; compared again after a pause |
/// | checking, copying | another connection, or an offset that the source lacks | comparing |
///
/// It never removes records.
package struct PartitionMirror: Sendable {
  package enum Step: Equatable, Sendable {
    case wait
    /// Ask the source's leader for a `Comparison` about this epoch.
    case compare(LeaderEpoch)
    /// Fetch the source's batch at this offset, for `sampled`.
    case sample(Offset)
    case fetch
  }

  /// The answers of the source's leader.
  package struct Comparison: Sendable {
    package var start = Offset.none
    /// Where its present epoch began. Until its high watermark is there, an earlier leader may have had a higher one.
    package var epochStart = Offset.none
    /// Its largest epoch that is not above the one in the question, and the end of that.
    package var epoch = LeaderEpoch.none
    package var epochEnd = Offset.none

    package init() {}
  }

  private enum Phase: Equatable {
    case searching, copying
    /// In the search for a fork, `older` is the next epoch to ask about, and `firstEnd` is the first answer.
    case comparing(older: LeaderEpoch?, firstEnd: Offset?)
    case checking(ContentCheck, Fork?)
    case stopped(until: Instant)
  }

  /// A fork that the epochs show.
  private struct Fork: Equatable {
    let ownFrom: Offset
    let resumeAt: Offset
  }

  package private(set) var leader = BrokerID.none
  package private(set) var epoch = LeaderEpoch.none
  package private(set) var problem: MirrorReport.Problem?
  package private(set) var progress = MirrorProgress()
  /// The first offset of the records that only a stopped copy has.
  package private(set) var ownFrom = Offset.none
  /// Where a stopped copy could go on after a rejoin has cut it. None if it must be copied anew.
  package private(set) var resumeAt = Offset.none
  private var phase = Phase.searching
  private var highestEpoch = LeaderEpoch.none
  /// Since when the source's brokers have named only lower epochs than `highestEpoch`.
  private var lowerSince: Instant?
  private var epochStart = Offset.none
  /// Whether only an equal last batch lets it go on, because the log has differed, or its topic was gone.
  private var needsProof: Bool
  /// Whether the whole mirror has once had everything. From then on, no record may expire before it is copied.
  package var wasComplete = false

  /// - Parameter stop: what an earlier leader has found in the same log.
  package init(after stop: MirrorReport.Problem? = nil) { needsProof = stop == .diverged || stop == .deleted }

  package var isVerified: Bool { phase == .copying }
  package var isSearching: Bool { phase == .searching && problem == nil }

  /// What to ask the source next.
  ///
  /// - Parameter limit: copied batches must have lower epochs. The mirror waits until the controller has raised it.
  package func step(_ log: some MirroredLog, below limit: LeaderEpoch, at now: Instant) -> Step {
    guard leader != .none else { return .wait }
    switch phase {
    case .searching: return .wait
    case .stopped(let until): return now < until ? .wait : .compare(log.lastEpoch ?? epoch)
    case .comparing(let older, _): return .compare(older ?? log.lastEpoch ?? epoch)
    case .checking(let check, _): return .sample(check.probe)
    case .copying: return epoch < limit ? .fetch : .wait
    }
  }

  // MARK: the source's metadata

  /// Takes the leader that the source's metadata names.
  ///
  /// - Parameter isWitness: whether it comes from another broker than the leader, or there is no other.
  package mutating func learn(leader new: BrokerID, epoch newEpoch: LeaderEpoch, askedAt: Instant, isWitness: Bool) {
    guard newEpoch >= epoch || leader == .none else { return }
    if newEpoch > highestEpoch { progress.doubt() }
    if newEpoch >= highestEpoch {
      highestEpoch = newEpoch
      lowerSince = nil
    } else if isWitness {
      // Old metadata passes soon. If the epoch stays lower, the source was restored from a backup.
      let since = lowerSince ?? askedAt
      lowerSince = since
      if askedAt - since >= .seconds(5) {
        highestEpoch = newEpoch
        lowerSince = nil
        progress.doubt()
      }
    }
    guard new != leader || newEpoch != epoch else {
      if isWitness, phase == .copying { progress.confirm(upTo: askedAt) }
      return
    }
    leader = new
    epoch = newEpoch
    phase = new == .none ? .searching : .comparing(older: nil, firstEnd: nil)
  }

  /// The source has no leader for this partition that the mirror may ask.
  package mutating func lose(_ reason: MirrorReport.Problem? = nil, _ log: some MirroredLog) {
    leader = .none
    phase = .searching
    guard let reason else { return }
    if reason == .deleted { needsProof = true }
    problem = reason
    ownFrom = reason == .replaced ? log.start : .none
    resumeAt = .none
  }

  // MARK: the source's leader

  /// Takes the answer to `Step.compare`.
  ///
  /// Returns the offset at which the local log must begin, if it is new and the source's does not begin at 0.
  package mutating func compared(
    _ answer: Comparison, about asked: LeaderEpoch, _ log: some MirroredLog, at now: Instant
  ) -> Offset? {
    epochStart = answer.epochStart
    guard answer.start <= log.end else {
      var isFirstCopy = !wasComplete
      if flaw("an empty copy skips expired records") { isFirstCopy = true }
      guard log.end == .zero, progress.caughtUpAt == nil, isFirstCopy else {
        stop(.overtaken, own: log.start, resume: answer.start, at: now)
        return nil
      }
      beginCopying()
      return answer.start
    }
    // Nothing is left to compare, and following would delete all records here. After a rejoin they may be its own.
    if answer.start == log.end, log.start < log.end, !wasComplete {
      stop(.diverged, own: log.start, at: now)
      return nil
    }
    guard let last = log.lastEpoch, log.start < log.end || !needsProof else {
      let fits = needsProof ? answer.start == log.end : answer.epochEnd >= log.end || answer.epoch == .none
      if fits { beginCopying() } else { stop(.diverged, own: log.start, at: now) }
      return nil
    }
    let hasLastEpoch = asked == last && answer.epoch == last
    if flaw("a mirror ignores a fork"), hasLastEpoch {
      beginCopying()
      return nil
    }
    if hasLastEpoch, answer.epochEnd >= log.end {
      // The epochs agree, so the batches decide.
      proceed(ContentCheck(from: max(log.start, answer.start), to: log.end), nil, log, at: now)
    } else {
      searchFork(answer, about: asked, log, at: now)
    }
    return nil
  }

  /// Goes back to the newest epoch that both logs have, as a follower does (KIP-279).
  private mutating func searchFork(
    _ answer: Comparison, about asked: LeaderEpoch, _ log: some MirroredLog, at now: Instant
  ) {
    if answer.epoch == .none, asked > epoch {
      // This cluster was promoted, and the source has gone on in its older epochs.
      phase = .comparing(older: epoch, firstEnd: Offset(.max))
      return
    }
    guard answer.epoch <= asked, let local = log.endOffset(for: answer.epoch) else {
      return stop(.diverged, own: log.start, at: now)
    }
    var firstEnd = answer.epochEnd
    if case .comparing(_, let end?) = phase { firstEnd = end }
    guard local.epoch == answer.epoch else {
      phase = .comparing(older: local.epoch, firstEnd: firstEnd)
      return
    }
    let fork = max(log.start, min(local.offset, answer.epochEnd))
    // Replicas tell the two histories apart by their epochs. So all of the source's must be newer than ours.
    var hasNewerEpochs = epoch > log.lastEpoch ?? .none
    if flaw("a cut ignores reused epochs") { hasNewerEpochs = true }
    let canCut = firstEnd <= fork && hasNewerEpochs
    // Before its start, the source cannot tell what it once had.
    let found = Fork(ownFrom: fork <= answer.start ? log.start : fork, resumeAt: canCut ? fork : .none)
    proceed(ContentCheck(from: max(log.start, answer.start), to: fork), found, log, at: now)
  }

  /// The answer to `Step.sample`. Nil if compaction has left no batch from that offset on.
  package mutating func sampled(_ batch: RecordBatchHeader?, _ log: some MirroredLog, at now: Instant) {
    guard case .checking(var check, let fork) = phase else { return }
    check.compare(batch) { log.batch(from: $0) }
    proceed(check, fork, log, at: now)
  }

  private mutating func proceed(_ check: ContentCheck, _ fork: Fork?, _ log: some MirroredLog, at now: Instant) {
    var needsSample = !check.isDone
    var lacksProof = needsProof && check.equalUntil != log.end
    if flaw("a mirror trusts equal epochs") { needsSample = false }
    if flaw("a mirror trusts equal epochs") { lacksProof = false }
    if flaw("a stopped copy resumes without proof") { lacksProof = false }
    if needsSample {
      phase = .checking(check, fork)
    } else if let fork, !check.differs {
      stop(.diverged, own: fork.ownFrom, resume: fork.resumeAt, at: now)
    } else if check.differs || lacksProof {
      // Both histories have the same epochs, so no cut could tell them apart.
      stop(.diverged, own: check.equalUntil ?? log.start, at: now)
    } else {
      beginCopying()
    }
  }

  /// Begins the comparison anew, because the source's log may not be the one that was compared.
  package mutating func compareAgain() { phase = .comparing(older: nil, firstEnd: nil) }

  private mutating func beginCopying() {
    phase = .copying
    needsProof = false
    ownFrom = .none
    resumeAt = .none
    if problem != .compacted { problem = nil }
  }

  package mutating func stop(
    _ reason: MirrorReport.Problem, own: Offset = .none, resume: Offset = .none, at now: Instant
  ) {
    phase = .stopped(until: now + .seconds(5))
    problem = reason
    ownFrom = own
    resumeAt = resume
    if reason == .diverged { needsProof = true }
    progress.doubt()
  }

  /// The leader has refused a request.
  package mutating func refused(_ code: ErrorCode, _ log: some MirroredLog, at now: Instant) {
    switch code {
    case .offsetOutOfRange: compareAgain()
    case .topicAuthorizationFailed: stop(.denied, at: now)
    case .corruptMessage, .unsupportedCompressionType, .unsupportedVersion: stop(.unreadable, at: now)
    // A new leader's high watermark is still below what was copied from the old one.
    case .offsetNotAvailable: break
    default: lose(nil, log)
    }
  }

  /// A Fetch that was sent at `askedAt` has its response, and the records are in the log.
  package mutating func fetched(sourceEnd: Offset, askedAt: Instant, _ log: some MirroredLog) {
    // A leader that is known to be replaced cannot tell what the source has.
    guard epoch == highestEpoch else { return }
    progress.note(sourceEnd: sourceEnd, needed: max(sourceEnd, epochStart), at: askedAt)
    committed(upTo: log.highWatermark)
  }

  package mutating func committed(upTo highWatermark: Offset) {
    progress.advance(highWatermark: highWatermark)
  }

  /// The source has compacted records before they were copied. It keeps a tombstone only for `retention`.
  package mutating func foundGap(behindFor behind: TimeSpan, retention: TimeSpan) {
    if behind > retention { problem = .compacted }
  }
}
