import CommitLog
import LogStore
import Machine
import Metadata
import Primitives
import Settings
import Tiering

/// One replica's work in the bucket, one step at a time: a leader uploads, a follower that is far behind joins the log
/// at its local part, and both remove segments that the bucket has.
final class PartitionTier {
  typealias Done = (ObjectFailure?) -> Void

  let partition: HostedPartition
  let tiers: Tiers
  /// Whether it works, or waits for its turn.
  var isBusy = false
  /// Where the leader's local records begin, if this follower's log ends before that.
  var leaderStart: Offset?
  /// The last attempt to join found no index. The leader may just have replaced that piece.
  var hasMissedIndex = false
  private(set) lazy var reader = BucketReader(partition, tiers)
  private var leadership: LeaderUploads?
  private var backoff: Backoff?
  private var nextRetention = Instant.zero
  /// Uploads go on while segments cannot be removed, so this has a pause of its own.
  private var retentionBackoff: Backoff?
  private var isRetentionDue = false
  private var download = DownloadHold.unchecked

  var data: DataLoop { partition.data }
  var log: PartitionLog { partition.log }

  init(_ partition: HostedPartition, _ tiers: Tiers) {
    self.partition = partition
    self.tiers = tiers
  }

  /// Nil unless this replica leads.
  var uploads: LeaderUploads? {
    if leadership?.isCurrent != true {
      if leadership != nil { backoff = nil }
      leadership = partition.isLeader && partition.isServed ? LeaderUploads(partition, tiers) : nil
    }
    return leadership
  }

  private var needsRepair: Bool {
    (partition.awaitsRepairFromBackup || !partition.fillableGaps.isEmpty) && data.cluster.knowsHistory
  }

  func hasWork(at now: Instant) -> Bool {
    guard partition.isServed else { return false }
    if now >= partition.awaitsBucketUntil ?? .distantFuture || !partition.isLeader { partition.awaitsBucketUntil = nil }
    if case .refused = tiers.ownership { partition.awaitsBucketUntil = nil }
    if partition.isLeader || log.copiedUpTo >= leaderStart ?? .zero { leaderStart = nil }
    partition.forgetFilledGaps()
    if now >= nextRetention, tiers.ownership != .unknown { applyRetention(at: now) }
    guard leaderStart != nil || needsRepair || uploads?.hasStep(at: now) == true else {
      if uploads?.isHalted != true { backoff = nil }
      return isRetentionDue
    }
    return now >= backoff?.retryAt ?? .zero || isRetentionDue
  }

  func work(then done: @escaping () -> Void) {
    guard partition.isServed else { return done() }
    if isRetentionDue {
      isRetentionDue = false
      return removeSegments { [self] failure in
        retentionBackoff = noted(failure, after: retentionBackoff)
        if let retentionBackoff { nextRetention = min(nextRetention, retentionBackoff.retryAt) }
        done()
      }
    }
    let finish: Done = { [self] failure in
      backoff = noted(failure, after: backoff)
      done()
    }
    if needsRepair {
      HoleRepair(self).run(finish)
    } else if let uploads {
      // A claim succeeds even if all uploads fail. That does not end the backoff.
      uploads.perform { [self] isProgress, failure in
        if failure != nil || isProgress || backoff == nil { finish(failure) } else { done() }
      }
    } else if let leaderStart {
      join(at: leaderStart, finish)
    } else {
      done()
    }
  }

  private func noted(_ failure: ObjectFailure?, after earlier: Backoff?) -> Backoff? {
    guard let failure else { return nil }
    if earlier == nil {
      data.log.warn("work in the bucket failed", "partition=\(partition.name) reason=\"\(failure)\"")
    }
    return Backoff(failure, after: earlier, at: data.now, maxRetryDelay: tiers.maxRetryDelay)
  }

  /// Moves the log's start within the records that only the bucket has. The leader's next manifest drops them.
  private func applyRetention(at now: Instant) {
    nextRetention = now + data.cluster.file.span(.logRetentionCheckIntervalMs)
    download.update(partition, tiers.files)
    isRetentionDue = log.config.isTiered && download != .holding
    guard log.hasOffloadedRecords else { return }
    if !log.config.isTiered, log.config.deletesWhenNotTiered { return partition.advanceStart(to: log.localStartOffset) }
    guard partition.isLeader else { return }
    guard let manifest = uploads?.manifest else {
      nextRetention = min(nextRetention, now + .seconds(1))
      isRetentionDue = false
      return
    }
    let later = (try? log.bytes(from: manifest.end)) ?? 0
    partition.advanceStart(to: manifest.start(after: log.config, laterBytes: later, now: data.storage.retentionTime))
  }

  // MARK: the backup and figures

  var reached: Uploader.Goal? { leadership?.isOfPresentChoice == true ? leadership?.reached : nil }

  func backUp(completeAt moment: Int64) { uploads?.backUp(completeAt: moment) }

  func add(to figures: inout Tiers.Figures, at now: Instant) {
    let lasting = [backoff, retentionBackoff, reader.backoff(at: now)].compactMap { $0 }
      .first { now - $0.since >= tiers.failureGracePeriod }
    if lasting?.failure == .otherHistory { figures.hasFork = true }
    if let problem = lasting?.failure.description ?? uploads?.problem {
      figures.problems.append("\(partition.name): \(problem)")
    }
    uploads?.add(to: &figures)
  }
}

extension HostedPartition {
  /// How long writes wait for a bucket that may have lost records of a log which is not tiered.
  static let longestWaitForBackup = TimeSpan.seconds(60)

  /// Whether lost records may come back from the bucket. An old state of transactions would end them a second time.
  var mayAdopt: Bool { name.topic != InternalTopics.transactions && !(isMirror && log.config.compacts) }

  /// Whether its lost records must come back to the disk. Compaction and the coordinators do not read the bucket.
  var needsRefill: Bool { log.config.compacts || InternalTopics.contains(name.topic) }

  /// Hides the committed records below `offset`.
  func advanceStart(to offset: Offset) { followStart(ofSource: offset) }

  var orderedCut: (from: Offset, lastEpoch: LeaderEpoch)? {
    if case .tail(let offset, let epoch) = mirrorMark?.cuts[id.partition] { (offset, epoch) } else { nil }
  }

  /// Call it when this replica has become the leader. If it has lost its whole log, new records would take the offsets
  /// of those in the bucket. So it waits for the manifest, and without a limit if that may be the whole history.
  ///
  /// A mirror's cut below the segments empties the log, too. Otherwise it would copy the whole history again.
  func beginToLead(_ registration: PartitionRegistration, _ tiers: Tiers) {
    // An earlier leader may have stopped while it waited.
    let mayLackRecords = registration.leaderRecoveryState == .recovering || data.storage.losses.hasLostEnd(name)
    let mayHaveLostAll = mayLackRecords && log.logEndOffset == log.logStartOffset
    var wasCutShort = log.config.isTiered && log.logEndOffset < orderedCut?.from ?? .zero
    if flaw("a cut gives up the whole bucket") { wasCutShort = false }
    guard mayHaveLostAll && !isMirror || wasCutShort, mayAdopt, tiers.backsUp || !needsRefill else { return }
    awaitsBucketUntil = log.config.isTiered ? .distantFuture : data.now + Self.longestWaitForBackup
    data.endOfTurn.add { tiers.enqueue(tiers[self], isUrgent: true) }
  }
}
