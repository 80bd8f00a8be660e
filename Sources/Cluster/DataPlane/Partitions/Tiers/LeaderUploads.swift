import CommitLog
import Histories
import LogStore
import Machine
import Primitives
import Redundancy
import Settings
import Tiering

/// Carries out the steps of an `Uploader`, for one leader epoch of a partition.
final class LeaderUploads {
  /// `isProgress` is false after a claim.
  typealias Done = (_ isProgress: Bool, ObjectFailure?) -> Void

  private let partition: HostedPartition
  private let tiers: Tiers
  private var core: Uploader
  /// The tag of the stored manifest. Nil if there is none.
  private var tag: String?
  /// The producers after the last uploaded piece.
  private var lastProducers: (end: Offset, table: ProducerStateTable)?
  /// Whether a `Refill` has got all records back that the bucket can give.
  private var isRefilled = false
  private var isDeleting = false
  private lazy var search = PieceSearch(bucket, core.id)
  private let began: Int64
  /// The first record from before this leadership that the bucket lacks.
  private var backlog: (offset: Offset, timestamp: Int64)?
  /// The log's end when this leadership began.
  let initialEnd: Offset
  /// The `Lineage.choice` when it began. By the next one, another history may have replaced the manifest.
  private let choice: Int64

  private var tier: PartitionTier { tiers[partition] }
  private var log: PartitionLog { partition.log }
  private var data: DataLoop { tiers.data }
  private var bucket: Bucket { tiers.bucket }

  init(_ partition: HostedPartition, _ tiers: Tiers) {
    self.partition = partition
    self.tiers = tiers
    initialEnd = partition.log.logEndOffset
    began = tiers.data.loop.wallClock
    choice = tiers.data.cluster.lineage.choice
    core = Uploader(
      partition.id, epoch: partition.leaderEpoch, sweepInterval: tiers.interval * 15,
      asideMs: Int64(tiers.data.cluster.file.integer(.streamsocialStrayRetentionMs)))
  }

  var isCurrent: Bool {
    partition.isServed && partition.isLeader && partition.leaderEpoch == core.epoch && isOfPresentChoice
  }
  var isOfPresentChoice: Bool { choice == data.cluster.lineage.choice }
  /// Whether a later leader has written the manifest.
  var isHalted: Bool { core.isSuperseded }
  var manifest: Manifest? { core.manifest }
  var reached: Uploader.Goal? { core.reached }

  private var facts: Uploader.Log {
    var facts = Uploader.Log()
    facts.start = log.logStartOffset
    facts.localStart = log.localStartOffset
    facts.end = log.logEndOffset
    var stable = log.lastStableOffset(highWatermark: partition.highWatermark)
    if flaw("uploads pass open transactions") { stable = partition.highWatermark }
    facts.stableEnd = min(stable, (log.damaged + log.damagedSegments).map(\.lowerBound).min() ?? facts.end)
    facts.closedEnd = log.config.isTiered ? log.activeSegmentOffset : .zero
    if isBacklogOverdue { facts.closedEnd = max(facts.closedEnd, initialEnd) }
    facts.initialEnd = initialEnd
    facts.epochs = log.epochs
    facts.cleanedUpTo = (log.config.compacts || core.isRenewing) && !log.hasOffloadedRecords ? log.cleanedUpTo : nil
    facts.mayUpload = log.config.mayUpload
    facts.mayAdopt = partition.mayAdopt && !isRefilled && (!partition.isMirror || partition.awaitsBucketUntil != nil)
    facts.orderedCut = partition.orderedCut
    facts.isMirror = partition.isMirror
    facts.lineage = data.cluster.lineage
    facts.stamp = data.cluster.stamp
    return facts
  }

  func hasStep(at now: Instant) -> Bool {
    guard tiers.ownsBucket else { return false }
    core.noteProgress()
    updateBacklog()
    switch core.step(facts, at: now, wallClock: data.storage.retentionTime, pendingBytes: { _ in 0 }) {
    case nil: return false
    case .upload, .rewrite, .revise: return bucket.uploads.closedUntil(at: now) == nil
    default: return true
    }
  }

  func perform(_ done: @escaping Done) {
    guard tiers.ownsBucket else { return done(false, nil) }
    let facts = facts
    let step = core.step(facts, at: data.now, wallClock: data.storage.retentionTime) { (try? log.bytes(from: $0)) ?? 0 }
    switch step {
    case nil: done(false, nil)
    case .claim: claim { done(false, $0) }
    case .publish(let next): publish(next) { done(true, $0) }
    case .upload(let range): upload(range, facts) { done(true, $0) }
    case .rewrite(let piece): rewrite(piece, facts) { done(true, $0) }
    case .revise(let piece, let offset): revise(piece, cutAt: offset, facts) { done(true, $0) }
    case .sweep: sweep { done(true, $0) }
    }
  }

  // MARK: the manifest

  private func claim(_ done: @escaping PartitionTier.Done) {
    bucket.readManifest(of: core.id) { [self] result in
      guard case .success(let (stored, tag)) = result, isCurrent else { return done(result.failure) }
      self.tag = tag
      let claim = core.claim(stored, facts, wallClock: data.storage.retentionTime) { [log] offset in
        (try? log.endOfLostRecords(at: offset)) ?? offset
      }
      switch claim {
      case .adopt, .foreign: break
      default: partition.awaitsBucketUntil = nil
      }
      switch claim {
      case .isNew: done(nil)
      case .adopt(let stored) where partition.needsRefill: refill(from: stored, done)
      case .adopt(let stored): tier.adopt(stored, done)
      // Unless a cut explains what it lacks, a stored manifest may be an older one that somebody has put back.
      case .incomplete where stored?.setAside.isEmpty ?? true: replaceLostManifest(done)
      case .incomplete: done(missingRecords)
      case .foreign: done(.otherHistory)
      case .abandoned(let stored): takeOver(stored, done)
      // A real successor would end this leadership before the failure is reported.
      case .superseded where stored?.hasStamp == false: done(.otherHistory)
      case .superseded:
        done(ObjectFailure(.conflict, "a later leader writes to the bucket; does this broker reach the controller?"))
      case .publish(let next):
        if let stored, next.setAside.count > stored.setAside.count, next.asideReason == .lost {
          data.log.error(
            "the bucket has records that this leader lacks; they are quarantined",
            "partition=\(partition.name) from=\(next.end) to=\(stored.end) folder=\(bucket.layout.folder(of: core.id))")
          let lost = min(next.end, stored.end)..<stored.end
          data.storage.losses.recordSoon(DataLoss(.truncated, partition.name, lost, at: data.wallClock))
        }
        publish(next, done)
      }
    }
  }

  private func replaceLostManifest(_ done: @escaping PartitionTier.Done) {
    search.run(now: data.storage.retentionTime) { [self] result in
      guard case .success(let found) = result, isCurrent else { return done(result.failure) }
      guard let next = core.replaceLostManifest(from: found, facts, wallClock: data.storage.retentionTime) else {
        return done(missingRecords)
      }
      data.log.warn("a lost manifest is made again", "partition=\(partition.name) objects=\(next.pieces.count)")
      publish(next, done)
    }
  }

  private var missingRecords: ObjectFailure {
    ObjectFailure(
      .damaged,
      "the manifest is missing or damaged, or lacks records below offset \(log.localStartOffset), which have left the "
        + "disk. Put the objects back, or delete up to there with streamsocial topics delete-records")
  }

  private func refill(from stored: Manifest, _ done: @escaping PartitionTier.Done) {
    let end = log.logEndOffset
    Refill(tier, from: stored).run { [self] failure in
      // The next claim sets a damaged piece aside, with all later ones.
      isRefilled = failure?.isLasting ?? true
      if isCurrent, log.logEndOffset > end {
        // A coordinator has loaded the log without these records.
        partition.observer?.partitionGone(partition)
        partition.observer?.partitionChanged(partition)
      }
      done(failure)
    }
  }

  private func takeOver(_ stored: Manifest, _ done: @escaping PartitionTier.Done) {
    AbandonedManifests(bucket: bucket, id: core.id).add(stored, choice: choice) { [self] result in
      guard case .success(let earlier) = result, isCurrent else { return done(result.failure) }
      guard let next = core.takeOver(stored, earlier: earlier, facts, wallClock: data.storage.retentionTime) else {
        return done(missingRecords)
      }
      if next.start > log.logStartOffset {
        data.log.warn(
          "another lineage has deleted records that only the bucket had",
          "partition=\(partition.name) from=\(log.logStartOffset) to=\(next.start)")
      }
      publish(next, done)
    }
  }

  private func publish(_ next: Manifest?, _ done: @escaping PartitionTier.Done) {
    guard let next, isCurrent else { return done(nil) }
    core.checkBeforePublishing(next)
    let keys = { [bucket, id = core.id] (pieces: [Piece]) in pieces.map { bucket.layout.key(of: $0, in: id) }[...] }
    if flaw("objects are deleted before the manifest drops them") {
      bucket.delete(keys(manifest?.pieces.filter { !next.pieces.contains($0) } ?? [])) { _ in }
    }
    var condition = ObjectRequest.Condition.replaces(tag)
    if flaw("manifests are written without a condition") { condition = .always }
    bucket.send(.put(bucket.layout.manifest(of: core.id), next.encoded, condition)) { [self] result in
      guard case .success(let answer) = result else {
        core.doubt()
        return done(result.failure)
      }
      tag = answer.tag
      if next.asideReason == .unexplained, next.setAside.count > manifest?.setAside.count ?? .max {
        data.log.warn(
          "objects that no manifest lists are quarantined",
          "partition=\(partition.name) objects=\(next.setAside.count) folder=\(bucket.layout.folder(of: core.id))")
      }
      let dropped = core.published(next)
      if isCurrent { tier.reader.use(next) }
      delete(keys(dropped), done)
    }
  }

  private func delete(_ keys: ArraySlice<String>, _ done: @escaping PartitionTier.Done) {
    isDeleting = true
    bucket.delete(keys) { [self] failure in
      isDeleting = false
      if failure != nil { core.sweepSoon() }
      done(failure)
    }
  }

  /// Another part has read the manifest.
  func saw(tag: String?) { if tag != self.tag { core.doubt() } }
  func suspect(_ piece: Piece) { core.suspect(piece) }
  func verifyBackup() { core.verifyBackup() }

  private func sweep(_ done: @escaping PartitionTier.Done) {
    let folder = bucket.layout.folder(of: core.id)
    bucket.send(.list(folder)) { [self] result in
      guard case .success(let answer) = result, isCurrent else { return done(result.failure) }
      saw(tag: answer.entries.first { $0.name == "manifest" }?.tag)
      guard manifest != nil else { return done(ObjectFailure(.conflict, "somebody else has changed the manifest")) }
      delete(core.listed(answer.entries, at: data.now).map { folder + $0 }[...], done)
    }
  }

  // MARK: pieces

  private func newPiece(_ range: Range<Offset>) -> Piece {
    Piece(range, writer: core.epoch, number: tiers.random.next(), now: data.storage.retentionTime)
  }

  private func upload(_ range: Range<Offset>, _ facts: Uploader.Log, _ done: @escaping PartitionTier.Done) {
    let excerpt: LogExcerpt
    do throws(LogError) {
      excerpt = try log.excerpt(from: range.lowerBound, upTo: range.upperBound, maxBytes: Piece.fullBytes, maxFiles: 32)
    } catch { return tier.failed(error, done) }
    let replaced = core.rangeToPreserve(in: excerpt.from..<excerpt.end, facts)
    upload(excerpt, preserving: replaced, denseFrom: compactableStart, done) { [self] in
      publish(core.uploaded($0, asked: range, facts), done)
    }
  }

  /// The end of the stored records, if compaction on any replica may have removed later ones, and a renewal is possible.
  private var compactableStart: Offset? {
    guard let end = manifest?.end, end > log.logStartOffset,
      log.config.compacts || log.cleanedUpTo > end || manifest?.mayLackTombstones == true,
      !core.isRenewing, !log.hasOffloadedRecords, !partition.defersCompaction
    else { return nil }
    return end
  }

  /// Calls `next` when the object is stored, and `done` otherwise.
  ///
  /// - Parameters:
  ///   - replaced: offsets that the bucket already has. Nothing is stored if the excerpt lacks any of them.
  ///   - denseFrom: if the excerpt lacks a record from this offset on, a renewal begins instead.
  private func upload(
    _ excerpt: LogExcerpt, preserving replaced: Range<Offset> = .zero ..< .zero, denseFrom: Offset? = nil,
    _ done: @escaping PartitionTier.Done, next: @escaping (Piece) -> Void
  ) {
    producers(at: excerpt.from, done) { [self] producers in
      let draft = newPiece(excerpt.from..<excerpt.end)
      let expiration = log.config.producerIDExpirationMs
      let spare = Parcel(tiers.spareBuffer)
      tiers.spareBuffer = []
      data.loop.offload { () -> (Piece, [UInt8], ProducerStateTable, gapEnd: Offset?, isDense: Bool)? in
        var piece = draft
        var bytes = spare.open()
        // With room for the index and for the next piece. Pages that are never written cost nothing.
        if excerpt.bytes > 1 << 20 { bytes.reserveCapacity(Piece.fullBytes + Piece.fullBytes / 8) }
        guard (try? excerpt.read(into: &bytes)) != nil,
          let after = piece.seal(&bytes, aborted: excerpt.aborted, producers: producers, producerExpiration: expiration)
        else { return nil }
        let gapEnd = bytes[..<piece.recordBytes].withUnsafeBytes { Piece.endOfLastGap(in: $0, within: replaced) }
        let added = min(denseFrom ?? excerpt.end, excerpt.end)..<excerpt.end
        let isDense = bytes[..<piece.recordBytes].withUnsafeBytes { Piece.isDense($0, within: added) }
        return (piece, bytes, after, gapEnd, isDense)
      } then: { [self] sealed in
        guard isCurrent else { return done(nil) }
        guard let (piece, bytes, after, gapEnd, isDense) = sealed else {
          _ = partition.confirmDamage(by: .upkeep) { () throws(LogError) in try log.confirmDamage(in: excerpt) }
          return done(ObjectFailure(.damaged, "the log is damaged between offsets \(excerpt.from) and \(excerpt.end)"))
        }
        guard isDense else {
          core.renew(cleanedUpTo: log.cleanedUpTo)
          return done(nil)
        }
        if let gapEnd {
          core.keepPieces(below: gapEnd)
          return done(nil)
        }
        store(piece, bytes, done) { [self] stored in
          lastProducers = (stored.end, after)
          if bytes.capacity > tiers.spareBuffer.capacity { tiers.spareBuffer = bytes }
          next(stored)
        }
      }
    }
  }

  private func store(
    _ piece: Piece, _ bytes: [UInt8], _ done: @escaping PartitionTier.Done, next: @escaping (Piece) -> Void
  ) {
    bucket.send(.put(bucket.layout.key(of: piece, in: core.id), bytes)) { [self] result in
      guard case .success(let answer) = result else {
        core.sweepSoon()
        return done(result.failure)
      }
      var stored = piece
      stored.note(tag: answer.tag)
      next(stored)
    }
  }

  /// The log knows its producers only at the beginnings of its segments. So each piece continues the one before.
  private func producers(
    at offset: Offset, _ done: @escaping PartitionTier.Done, next: @escaping (ProducerStateTable) -> Void
  ) {
    if let lastProducers, lastProducers.end == offset { return next(lastProducers.table) }
    guard let piece = manifest?.pieces.last(where: { $0.end == offset }), !core.lost.contains(piece) else {
      return next(ProducerStateTable())
    }
    bucket.readIndex(of: piece, in: core.id) { [self] result in
      if case .success(let index) = result { return next(index.producers(after: piece)) }
      if result.failure?.isLasting == true { core.suspect(piece) }
      done(result.failure)
    }
  }

  /// Prefers the old object, because it has the state of producers whose records were deleted.
  private func rewrite(_ old: Piece, _ facts: Uploader.Log, _ done: @escaping PartitionTier.Done) {
    let draft = newPiece(min(max(old.base, facts.start, manifest?.start ?? .zero), old.end)..<old.end)
    let replace = { [self] (new: Piece) in publish(core.rewritten(old, as: new, facts), done) }
    bucket.send(.get(bucket.layout.key(of: old, in: core.id))) { answer throws(ObjectFailure) in
      var piece = draft
      let bytes = try piece.cut(from: answer.bytes, of: old)
      return (piece, bytes)
    } then: { [self] result in
      guard isCurrent else { return done(nil) }
      if case .success(let (piece, bytes)) = result { return store(piece, bytes, done, next: replace) }
      guard let failure = result.failure, failure.isLasting, old.end <= facts.stableEnd else {
        return done(result.failure)
      }
      let excerpt = try? log.excerpt(from: draft.base, upTo: old.end, maxBytes: .max, maxFiles: 256)
      guard let excerpt, excerpt.end == old.end else {
        core.giveUp(old)
        return done(nil)
      }
      data.log.warn("an object is written again", "partition=\(partition.name) reason=\"\(failure)\"")
      upload(excerpt, done, next: replace)
    }
  }

  private func revise(_ old: Piece, cutAt offset: Offset, _ facts: Uploader.Log, _ done: @escaping PartitionTier.Done) {
    let later: [AbortedTransaction]
    do throws(LogError) { later = try log.abortedTransactions(from: offset, to: offset) } catch {
      return tier.failed(error, done)
    }
    let draft = newPiece(old.base..<old.end)
    let expiration = log.config.producerIDExpirationMs
    producers(at: old.base, done) { [self] producers in
      bucket.send(.get(bucket.layout.key(of: old, in: core.id))) { answer throws(ObjectFailure) in
        var piece = draft
        let (bytes, reachesBack) = try piece.revise(
          answer.bytes, of: old, cutAt: offset, later: later, producers: producers, producerExpiration: expiration)
        return (piece, bytes, reachesBack)
      } then: { [self] result in
        if result.failure?.isLasting == true { core.suspect(old) }
        guard case .success(let (piece, bytes, reachesBack)) = result, isCurrent else { return done(result.failure) }
        store(piece, bytes, done) { [self] in publish(core.revised(old, as: $0, reachesBack: reachesBack, facts), done)
        }
      }
    }
  }

  // MARK: the backup and figures

  func backUp(completeAt moment: Int64) {
    guard partition.awaitsBucketUntil == nil else { return }
    // With acks=1, records are acknowledged above the high watermark.
    core.add(Uploader.Goal(log.logStartOffset..<log.logEndOffset, at: moment))
  }

  /// An election must not reset the backup's lag, so it counts from the backlog until the first goal is reached.
  private func updateBacklog() {
    guard tiers.backsUp, log.config.mayUpload, let manifest else { return }
    let first = max(manifest.end, log.localStartOffset)
    if first >= min(initialEnd, log.logEndOffset) {
      backlog = nil
    } else if first != backlog?.offset {
      let timestamp = (try? log.header(from: first))?.maxTimestamp ?? -1
      backlog = (first, timestamp > 0 ? min(timestamp, began) : began)
    }
  }

  /// Such a backlog does not wait for the next round. Producers may set old timestamps, which overstate the lag.
  private var isBacklogOverdue: Bool {
    guard let backlog, partition.awaitsBucketUntil == nil else { return false }
    return began.subtracting(clamping: backlog.timestamp) > tiers.interval.milliseconds
  }

  var problem: String? {
    if let lost = core.lost.first {
      return "the object \(lost.name) with offsets \(lost.base) to \(lost.end - 1) is missing or damaged"
    }
    if core.isVerifying { return "objects have disappeared from the bucket, so the backup is being rebuilt" }
    // The loss ledger keeps reporting the offsets after this hour.
    guard let manifest, let end = manifest.setAside.last?.end, manifest.asideReason == .lost, !partition.isMirror,
      data.storage.retentionTime.subtracting(clamping: manifest.setAsideAt) < 3_600_000
    else { return nil }
    return
      "the leader has lost records below offset \(end); they are quarantined in \(bucket.layout.folder(of: core.id))"
  }

  func add(to figures: inout Tiers.Figures) {
    figures.storedBytes = figures.storedBytes.flatMap { manifest?.pieces.reduce($0) { $0 + $1.recordBytes } }
    let start = log.logStartOffset
    let hasDeletedRecords = manifest?.pieces.first?.base ?? start < start
    if start > .zero, hasDeletedRecords || isDeleting || core.mayHaveLeftovers {
      figures.pendingDeletions += 1
    }
    guard log.config.mayUpload, tiers.backsUp || log.config.isTiered else { return }
    figures.pendingRecords += max(0, partition.highWatermark - max(log.localStartOffset, manifest?.end ?? .zero))
    updateBacklog()
    figures.backupLag = figures.backupLag.map {
      max($0, data.loop.wallClock.subtracting(clamping: reached?.at ?? backlog?.timestamp ?? began))
    }
  }
}
