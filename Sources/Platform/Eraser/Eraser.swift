import BrokerLogs
import ClusterConnection
import ClusterQueries
import Consumers
import Erasure
import Importer
import KafkaClient
import Libc
import Results
import Sinks
import Social

/// Carries out erasures on a platform, once or continuously.
package struct Eraser: Sendable {
  private let options: EraserOptions
  private let isStopped: @Sendable () -> Bool

  package init(_ options: EraserOptions, isStopped: @escaping @Sendable () -> Bool) {
    self.options = options
    self.isStopped = isStopped
  }

  /// Does what is due, or everything with `isImmediate`. Blocks.
  package func run(progress: @escaping (String) -> Void) throws -> Report {
    let host = LocalEraserHost(options, progress: progress, isStopped: isStopped)
    do { return try run(on: host) } catch let error as QueryError { throw BrokerError(error) }
  }

  private func run(on host: LocalEraserHost) throws -> Report {
    // Even with a database, the folder has `import.db`.
    try WrongTopicPrefix.check(in: options.directory)
    let servers = options.servers
    let counts = try WorkerThread.wait { try await PlatformTopics.counts(on: servers, creating: false) }
    let cluster = try host.connect()
    try checkPlatform(in: cluster, counts)
    let site = try ClusterSite(cluster, on: host, counts: counts, options.forSite)
    let mirrors: [ErasedCluster] = try site.mirrorClusters()
    try site.checkDeadLetters()
    var pass = ErasurePass(site, counts: counts, periods: options.periods)
    var report = Report(
      outcome: .waiting(until: site.now), views: options.results.description, isStandby: site.isStandby)
    let wereClean = try areResultsClean(for: Journal(in: site))
    if !site.isStandby {
      try refuseOrphanedArchives(counts, in: site)
      try requireBackupOfArchive(in: cluster)
      report.outcome = try advance(&pass, site)
      report.blankedRecords = pass.blanked
    }
    let journal = try Journal(in: site)
    if site.isStandby { try requireCopies(for: journal, in: site) }
    if let until = journal.erasedUntil, try options.isImmediate || !areResultsClean(for: journal) {
      // A continuous pass cleans only what it has cut. The results of a promoted standby may have missed earlier ones.
      let hasCleanedAll = report.outcome == .erased(until: until) && (wereClean || options.isImmediate)
      if !hasCleanedAll { try pass.cleanResults() }
      try options.results.noteCleaning(journal.value)
    }
    if site.isStandby, let until = journal.erasedUntil { report.outcome = .erased(until: until) }
    report.reportsWithEvidence = try SocialReader(options.results).evidenceCount()
    // Also between erasures, because the file is on one machine only, whose eraser may never have the turn.
    try ImportErasure.run(
      ledger: options.directory + "/import.db", gone: SocialReader(options.results).eachDeletedAccount)
    guard case .erased = report.outcome else { return report }
    report.buckets = try site.waitForDeletedFiles()
    let former = try site.formerBuckets()
    report.clustersWithDetachedBucket = former.filter(\.buckets.isDetached).map(\.servers)
    report.formerBuckets = Set(former.flatMap(\.buckets.urls)).sorted()
    if options.results.database != nil {
      let folders = Sink.allCases.map { SinkDirectory(options.directory, $0) }
      report.formerResults = try folders.filter { try !$0.generations().isEmpty }.map(\.path)
    }
    report.partitionsWithGaps = try partitionsWithGaps(counts, in: site) + journal.sourceGaps.sorted()
    report.partitionsWithMisplacedEvents = try SocialReader(options.results)
      .partitionsWithMisplacedEvents(among: counts[.userActions]).map { "\(LogName.events($0))" }
    report.otherPlatforms = try OtherPlatforms(beside: options, in: cluster, isStandby: site.isStandby)
    for mirror in mirrors { try report.otherPlatforms.add(mirror: mirror) }
    // An erasure may take hours.
    try site.checkDeadLetters()
    return report
  }

  /// The events leave the backup, so their copies must enter it.
  private func requireBackupOfArchive(in cluster: ErasedCluster) throws {
    let events: String = SocialTopic.userActions.nameInCluster
    let archive: String = LogName.history(PartitionName(.userActions, 0)).topic
    let isAtRisk: Bool = try cluster.ask(about: .topics([archive])) { access in
      func isExcluded(_ topic: String) throws -> Bool {
        try access.catalog.settings(of: .topic(topic))["remote.log.copy.disable"]?.lowercased() == "true"
      }
      guard access.metadata.topics[archive] != nil, try isExcluded(archive), try !isExcluded(events) else {
        return false
      }
      return access.reports.buckets()?.isEmpty != true
    }
    guard isAtRisk else { return }
    throw ErasureRefusal(
      description: "the backup would lose the old events of \(events), because \(archive) has "
        + "remote.log.copy.disable=true. Set it to false first")
  }

  /// Each erasure archives the partitions with a new gap, so their editions know all gaps up to the last cut.
  private func partitionsWithGaps(_ counts: PartitionCounts, in logs: any Logs) throws -> [String] {
    let brokers = BrokerLogs(servers: options.servers)
    let reported: [PartitionName] = try brokers.partitionsWithReportedLoss(among: counts[.userActions])
    return try PartitionNumbers(counts).names
      .filter { $0.topic == .userActions }
      .filter { try reported.contains($0) || Edition.newest(of: $0, in: logs)?.completeSince ?? 0 > 0 }
      .map { "\(LogName.events($0))" }
  }

  private func refuseOrphanedArchives(_ counts: PartitionCounts, in logs: any Logs) throws {
    for name in PartitionNumbers(counts).names where name.topic == .userActions {
      guard try logs.archiveState(of: name) == .orphaned else { continue }
      // A new mirror may not have all of the archive yet.
      if try EventLog(name, in: logs).awaitsHistory { throw ErasureError.historyMissing(name) }
      throw ErasureRefusal(
        description: "\(LogName.history(name)) has events that do not match \(LogName.events(name)), and may be their "
          + "only copy. Was a topic truncated, created again, or restored with new offsets? "
          + "See docs/guides/refusals.md#the-platform")
    }
  }

  /// Throws unless a standby has all that its journal covers. The journal follows even if other topics have stopped.
  private func requireCopies(for journal: Journal, in logs: any Logs) throws {
    for (partition, horizon) in journal.erasedBelow.sorted(by: { $0.key < $1.key })
    where partition.topic == .userActions {
      guard try logs.offset(of: .events(partition), at: .end) > horizon else {
        throw ErasureRefusal(
          description: "this region stands by, and lacks records of \(LogName.events(partition)) that the last erasure "
            + "has covered. See why: streamsocial mirror status -b \(options.servers)")
      }
      if try EventLog(partition, in: logs).awaitsHistory { throw ErasureError.historyMissing(partition) }
    }
  }

  private func areResultsClean(for journal: Journal) throws -> Bool {
    Journal(try options.results.lastCleaning()).erasedBelow == journal.erasedBelow
  }

  private func advance(_ pass: inout ErasurePass, _ site: ClusterSite) throws -> ErasurePass.Outcome {
    let deadline = site.now + options.periods.forDisks
    while true {
      do { return try pass.advance(anew: options.isImmediate) } catch ErasureError.contested
        where options.isImmediate && site.now < deadline
      {
        site.report("waiting for another erasure")
        try site.pause(milliseconds: .random(in: 1000...5000))
      }
    }
  }

  private func checkPlatform(in cluster: ErasedCluster, _ counts: PartitionCounts) throws {
    for topic in SocialTopic.allCases {
      let name = topic.nameInCluster
      let settings = try cluster.settings(of: name)
      if LogLoss.compacts(name: "cleanup.policy", value: settings["cleanup.policy"] ?? "") {
        throw ErasureRefusal(description: "\(LogLoss.compacting(topic)). Set cleanup.policy=delete first")
      }
      guard topic == .userActions else { continue }
      guard settings["retention.ms"] == "-1", settings["retention.bytes"] ?? "-1" == "-1" else {
        throw ErasureRefusal(
          description: "\(name) loses old events by its retention. Set retention.ms=-1 and retention.bytes=-1 first")
      }
    }
    let reader = SocialReader(options.results)
    let progress = try Sink.allCases.flatMap { try reader.progress(of: $0) }
    guard !progress.isEmpty else {
      throw ErasureRefusal(
        description: "there are no results in \(options.results). Name the platform with --data-dir or --database, "
          + "or wait until its consumers have begun")
    }
    // Deletions would seem to be in the wrong partitions.
    for (partition, made) in progress where made.partitions != Int64(counts[partition.topic]) {
      throw SinkError.partitionsChanged(
        topic: partition.topic.name, was: made.partitions, now: Int64(counts[partition.topic]))
    }
  }

  /// Erases until it is stopped. Blocks. After each attempt, `reportError` gets the reason for its failure, or nil.
  package func runContinuously(say: @escaping (String) -> Void, reportError: (String?) -> Void) {
    // Erasers on several machines look at different moments.
    let longest = min(600_000, max(1000, options.periods.beforeDeletion / 2))
    var last = ""
    var failures = 0
    func tell(_ text: String) {
      if text != last { say(text) }
      last = text
    }
    while !isStopped() {
      var wait = Int64.random(in: longest / 2...longest)
      do {
        let report = try run(progress: { _ in })
        switch report.outcome {
        case .erased(let until):
          let time: String = EraserOptions.text(time: until)
          tell("everything that was deleted before \(time) is erased\(report.exception). \(report.scope)")
          if let warning = report.backupWarning { say("warning: \(warning)") }
        case .waiting(let until):
          if !report.isStandby { tell("the next step is due at \(EraserOptions.text(time: until))") }
        }
        reportError(nil)
        failures = 0
      } catch is CancellationError {
        return
      } catch {
        let reason = "\(error)\(options.advice(for: error))"
        tell("erasure waits: \(reason)")
        reportError(reason)
        // The platform may only be starting.
        wait = min(wait, 1000 << min(failures, 10))
        failures += 1
      }
      let end = ContinuousClock.now + .milliseconds(wait)
      while .now < end, !isStopped() { usleep(200_000) }
    }
  }
}
