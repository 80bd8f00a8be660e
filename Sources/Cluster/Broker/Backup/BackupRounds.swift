import Machine
import Metadata
import Partitions
import Primitives
import Tiering
import Wire

/// Keeps a broker's part of the backup up to date. Each round has a *moment*. The leaders upload what they have, and the
/// broker's report then says that everything is there that was acknowledged before this moment.
///
/// That is true only if no other broker has led meanwhile. So a round first waits until a deposed leader of the quorum
/// would have resigned, and then until this broker has all metadata that the quorum's leader has.
final class BackupRounds {
  private let tiers: Tiers
  private let partitions: HostedPartitions
  private let controller: ControllerCalls
  private let catalog: CatalogKeeper
  private let settings = SettingsKeeper()
  /// Nil until the report of the last process was read.
  private var report: BackupReport?
  private var setback: Setback?
  /// The moment of the last round that was completed, or else the start. Milliseconds since 1970.
  private var completeAt: Int64

  private var data: DataLoop { partitions.data }
  private var key: String { "\(tiers.bucket.layout.reports)\(data.cluster.nodeID)" }

  init(_ tiers: Tiers, _ partitions: HostedPartitions, _ controller: ControllerCalls) {
    (self.tiers, self.partitions, self.controller) = (tiers, partitions, controller)
    catalog = CatalogKeeper(tiers.bucket, partitions.data)
    completeAt = partitions.data.loop.wallClock
  }

  func start() {
    let (moment, began) = (data.loop.wallClock, data.now)
    let end = { [weak self] (failure: ObjectFailure?) in self?.endRound(began, failure) ?? () }
    let resignation = data.cluster.file.span(.controllerQuorumFetchTimeoutMs) * 2
    data.deadlines.add(began + resignation) { [weak self] in
      self?.awaitMetadata { isCurrent in
        if isCurrent { self?.storeSettingsAndBackUp(moment, end) } else { self?.start() }
      }
    }
  }

  private func endRound(_ began: Instant, _ failure: ObjectFailure?) {
    if let failure, setback == nil { data.log.warn("backup failed", "reason=\"\(failure)\"") }
    setback = failure.map { Setback($0, after: setback, at: data.now, longestPause: tiers.longestPause) }
    // A record waits for at most one pause, and then for the next round's work.
    data.deadlines.add(setback?.retryAt ?? began + tiers.interval / 2) { [weak self] in self?.start() }
  }

  private func awaitMetadata(_ done: @escaping (Bool) -> Void) {
    var topic = DescribeQuorumRequest.TopicData()
    (topic.topicName, topic.partitions) = (TopicName.clusterMetadata, [DescribeQuorumRequest.PartitionData()])
    var request = DescribeQuorumRequest()
    request.topics = [topic]
    controller.describeQuorum(request, version: 1) { [weak self] response in
      guard let self, !data.isClosed else { return }
      guard let row = response.topics.first?.partitions.first, row.errorCode == 0,
        let leader = row.currentVoters.first(where: { $0.replicaId == row.leaderId })
      else { return done(false) }
      let metadata = partitions.metadata
      wait(.seconds(5), until: { metadata.end >= Offset(leader.logEndOffset) && metadata.areHandled }, then: done)
    }
  }

  private func wait(_ limit: TimeSpan, until isDone: @escaping () -> Bool, then done: @escaping (Bool) -> Void) {
    guard !isDone(), limit > .zero else { return done(isDone()) }
    let pause = TimeSpan.milliseconds(50)
    data.deadlines.add(data.now + pause) { [weak self] in self?.wait(limit - pause, until: isDone, then: done) }
  }

  private func storeSettingsAndBackUp(_ moment: Int64, _ done: @escaping (ObjectFailure?) -> Void) {
    settings.store(data.cluster, in: tiers.bucket) { [self] failure in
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
    let end = partitions.metadata.end
    catalog.store(data.cluster.image, end: end) { [self] failure in
      writeReport(catalog: failure == nil ? Uploader.Goal(.zero..<end, at: moment) : nil) {
        [self] second in
        if failure == nil, second == nil { completeAt = moment }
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
        report = (try? result.get()) ?? BackupReport()
        writeReport(catalog: catalog, done)
      }
    }
    let isIdle = { [tiers] in tiers.isIdle }
    wait(max(tiers.interval / 4, .milliseconds(500)), until: isIdle) { [weak self] _ in
      guard let self, var next = report else { return }
      var news = BackupReport()
      (news.writtenAt, news.interval, news.reached) = (data.loop.wallClock, tiers.interval.milliseconds, tiers.reached)
      news.reached[BackupReport.catalog] = catalog
      next.merge(news)
      let deleted = Set(data.cluster.image.topicsDeletedInBucket)
      next.reached = next.reached.filter { !deleted.contains($0.key.topic) }
      report = next
      tiers.bucket.send(.put(key, next.encoded)) { result in
        if case .failure(let failure) = result { return done(failure) }
        done(nil)
      }
    }
  }

  var figures: Tiers.Figures {
    var figures = tiers.figures
    figures.backupLag = figures.backupLag.map { max($0, data.loop.wallClock.subtracting(clamping: completeAt)) }
    if let setback, data.now - setback.since >= tiers.patience {
      figures.problems.insert("backup: \(setback.failure)", at: 0)
    }
    return figures
  }

  var status: BucketReport {
    let figures = figures
    var status = BucketReport()
    // −1 means that the size is unknown.
    (status.storedBytes, status.pendingRecords) = (Int64(figures.storedBytes ?? -1), figures.pendingRecords)
    (status.backupLag, status.backupInterval) = (
      figures.backupLag ?? -1, tiers.backsUp ? tiers.interval.milliseconds : -1
    )
    (status.problems, status.problemCount) = (
      Array(figures.problems.prefix(10)), Int32(clamping: figures.problems.count)
    )
    status.pendingDeletions = Int32(clamping: figures.pendingDeletions)
    return status
  }
}
