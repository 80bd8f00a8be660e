import Histories
import LogStore
import Machine
import Metadata
import Partitions
import Primitives
import Redundancy
import Tiering
import Wire

/// Keeps a broker's part of the backup up to date. Each round has a *moment*. The leaders upload what they have, and the
/// broker's report then says that everything is there that was acknowledged before this moment.
///
/// That is true only if no other broker has led meanwhile. So a round first passes a `MetadataBarrier`. It then makes
/// sure that the bucket still belongs to this history.
package final class BackupRounds {
  private let tiers: Tiers
  private let partitions: HostedPartitions
  private let barrier: MetadataBarrier
  private let owner: OwnerWatch
  private let catalog: CatalogKeeper
  private var settings = SettingsKeeper()
  /// Nil until the report of the last process was read.
  private var report: BackupReport?
  /// The tag of the last report that was written. By a conditional write, each broker notices an emptied bucket.
  private var reportTag: String?
  /// The `Lineage.choice` of the last round. What was reported or has failed before a choice no longer counts.
  private var choice: Int64 = 0
  private var backoff: Backoff?
  /// When the settings and the catalog are written again, in case the store has lost or damaged them.
  private var nextRenewal = Instant.zero
  /// The moment of the last round that was completed, or else the start. Milliseconds since 1970.
  private var completeAt: Int64

  private var data: DataLoop { partitions.data }
  private var key: String { "\(tiers.bucket.layout.reports)\(data.cluster.nodeID)" }

  package init(_ tiers: Tiers, _ partitions: HostedPartitions, _ controller: any QuorumLink) {
    self.tiers = tiers
    self.partitions = partitions
    barrier = MetadataBarrier(partitions, controller)
    owner = OwnerWatch(tiers, partitions.data, barrier)
    catalog = CatalogKeeper(tiers.bucket, partitions.data)
    completeAt = partitions.data.loop.wallClock
  }

  package func start() {
    owner.start()
    beginRound()
  }

  private func beginRound() {
    let moment = data.loop.wallClock
    let began = data.now
    let end = { [weak self] (failure: ObjectFailure?) in self?.endRound(began, failure) ?? () }
    barrier.pass { [weak self] isCurrent in
      guard let self else { return }
      guard isCurrent else { return beginRound() }
      owner.check { [weak self] failure in
        self?.noteChoice()
        if let failure { end(failure) } else { self?.storeSettingsAndBackUp(moment, end) }
      }
    }
  }

  private func noteChoice() {
    guard choice != data.cluster.lineage.choice else { return }
    choice = data.cluster.lineage.choice
    report = nil
    reportTag = nil
    settings = SettingsKeeper()
    backoff = nil
  }

  private func endRound(_ began: Instant, _ failure: ObjectFailure?) {
    if let failure, backoff == nil { data.log.warn("backup failed", "reason=\"\(failure)\"") }
    backoff = failure.map { Backoff($0, after: backoff, at: data.now, maxRetryDelay: tiers.maxRetryDelay) }
    // A record waits for at most one pause, and then for the next round's work.
    data.deadlines.add(backoff?.retryAt ?? began + tiers.interval / 2) { [weak self] in self?.beginRound() }
  }

  private func storeSettingsAndBackUp(_ moment: Int64, _ done: @escaping (ObjectFailure?) -> Void) {
    if data.now >= nextRenewal {
      nextRenewal = data.now + tiers.interval * 15
      settings = SettingsKeeper()
      catalog.renewSoon()
    }
    settings.store(data.cluster, disabledAt: tiers.backsUp ? nil : moment, in: tiers.bucket) { [self] failure in
      if let failure { done(failure) } else { backUp(moment, done) }
    }
  }

  private func backUp(_ moment: Int64, _ done: @escaping (ObjectFailure?) -> Void) {
    let keepsCatalog = data.cluster.image.liveBrokers.first?.id == data.cluster.nodeID
    guard tiers.backsUp else { return keepsCatalog ? catalog.tidy(done) : done(nil) }
    tiers.backUp(partitions.all, completeAt: moment)
    guard keepsCatalog else {
      return writeReport(catalog: nil) { [self] failure in
        if failure == nil { completeAt = moment }
        done(failure)
      }
    }
    let end = data.cluster.changesEnd
    catalog.store(data.cluster.image, end: end) { [self] failure in
      writeReport(catalog: failure == nil ? Uploader.Goal(.zero..<end, at: moment) : nil) {
        [self] second in
        if failure == nil, second == nil { completeAt = moment }
        // Another history may still have the topics that this one has deleted.
        guard failure != .otherHistory, tiers.ownership == .own else { return done(failure ?? second) }
        catalog.tidy { done(failure ?? second ?? $0) }
      }
    }
  }

  private func writeReport(catalog: Uploader.Goal?, _ done: @escaping (ObjectFailure?) -> Void) {
    guard report != nil else {
      // It has what this broker once led. Its successors may not have reported yet.
      return tiers.bucket.send(.get(key)) { answer throws(ObjectFailure) in
        try BackupReport(answer.bytes)
      } then: { [self] result in
        if case .failure(let failure) = result, !failure.isLasting { return done(failure) }
        if reportTag != nil, result.failure != nil {
          tiers.verifyBackup(missing: key)
          nextRenewal = .zero
        }
        reportTag = nil
        report = (try? result.get()) ?? BackupReport()
        // Only a new disk takes them over: the report may be that of another history.
        if !data.storage.losses.hasHistory, let losses = LossSet(encoded: report?.losses ?? []) {
          data.storage.losses.merge(losses)
        }
        writeReport(catalog: catalog, done)
      }
    }
    let isIdle = { [tiers] in tiers.isIdle }
    data.wait(max(tiers.interval / 4, .milliseconds(500)), until: isIdle) { [weak self] _ in
      guard let self, var next = report else { return }
      if case .refused(let reason) = tiers.ownership { return done(reason) }
      var news = BackupReport()
      news.writtenAt = data.loop.wallClock
      news.interval = tiers.interval.milliseconds
      news.reached = tiers.reached
      news.reached[BackupReport.catalog] = catalog
      next.forgetMoments(after: news.writtenAt)
      news.forgetMoments(after: news.writtenAt)
      next.merge(news)
      let deleted = Set(data.cluster.image.topicsDeletedInBucket)
      next.reached = next.reached.filter { !deleted.contains($0.key.topic) }
      next.losses = data.storage.losses.replicated.encoded
      report = next
      store(next, catalog: catalog, done)
    }
  }

  private func store(_ next: BackupReport, catalog: Uploader.Goal?, _ done: @escaping (ObjectFailure?) -> Void) {
    tiers.bucket.send(.put(key, next.encoded, reportTag == nil ? .always : .replaces(reportTag))) { [self] result in
      switch result {
      case .success(let answer):
        reportTag = answer.tag
        done(nil)
      case .failure(let failure):
        guard reportTag != nil, failure.kind == .conflict || failure.kind == .missing else { return done(failure) }
        report = nil
        writeReport(catalog: catalog, done)
      }
    }
  }

  package var figures: Tiers.Figures {
    var figures = tiers.figures(of: partitions.all)
    figures.backupLag = figures.backupLag.map { max($0, data.loop.wallClock.subtracting(clamping: completeAt)) }
    if case .refused(let reason) = tiers.ownership {
      // All other problems may follow from this one.
      figures.problems = ["backup: \(reason)"]
      figures.hasFork = reason == .otherHistory
    } else if let backoff, data.now - backoff.since >= tiers.failureGracePeriod, choice == data.cluster.lineage.choice {
      figures.problems.insert("backup: \(backoff.failure)", at: 0)
      if backoff.failure == .otherHistory { figures.hasFork = true }
    }
    return figures
  }

  package var status: BucketReport {
    let figures = figures
    var status = BucketReport()
    // −1 means that the size is unknown. Until then, the broker may still find another history.
    status.storedBytes = tiers.ownership == .unknown ? -1 : Int64(figures.storedBytes ?? -1)
    status.pendingRecords = figures.pendingRecords
    status.backupLag = figures.backupLag ?? -1
    status.backupInterval = tiers.backsUp ? tiers.interval.milliseconds : -1
    status.problems = Array(figures.problems.prefix(10))
    status.problemCount = Int32(clamping: figures.problems.count)
    status.pendingDeletions = Int32(clamping: figures.pendingDeletions)
    status.fork = figures.hasFork ? owner.fork : nil
    return status
  }
}
