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
import Wire

/// Carries out erasures on a platform, once or continuously.
package struct Eraser: Sendable {
  package struct Report: Sendable {
    package var outcome: ErasurePass.Outcome
    package var blankedRecords = 0
    /// The reports that still have their `Evidence`, which may be a deleted text.
    package var reportsWithEvidence = 0
    /// Only the results and `import.db` were cleaned, because the logs follow their source.
    package var isStandby = false
    /// The last reports of the brokers that have a bucket, also in mirrors. Empty unless something is erased.
    package var buckets: [BucketReport] = []
    /// The addresses of the clusters that no longer use a bucket which may still have their backup.
    package var clustersWithDetachedBucket: [String] = []
    /// The URLs of the buckets that were replaced by another one.
    package var formerBuckets: [String] = []
    /// The folders with SQLite results of a platform that now uses PostgreSQL.
    package var formerResults: [String] = []
    /// The path of the `FolderNote` of a platform that has moved from PostgreSQL to SQLite.
    package var formerDatabaseNote: String?
    /// The consumer groups of other platforms on the same topics, whose views were not cleaned.
    package var otherPlatformGroups: [String] = []

    /// The addresses of the buckets in which the erased records stay as old versions.
    package var bucketsWithVersions: [String] {
      Set(buckets.compactMap(\.store).filter(\.keepsVersions).map(\.address)).sorted()
    }

    /// What must follow the words "is erased". Empty if they hold without exception.
    package var exception: String {
      var places: [String] = []
      if !clustersWithDetachedBucket.isEmpty {
        places.append(
          "in the bucket that the cluster at \(clustersWithDetachedBucket.joined(separator: " and ")) no longer uses. "
            + "If that backup still exists, delete it, or configure the bucket again and repeat the erasure")
      }
      if !formerBuckets.isEmpty {
        places.append(
          "in any backup that is left at the former bucket URL \(formerBuckets.joined(separator: " and ")). "
            + "See docs/guides/erasure.md#former-buckets")
      }
      if !formerResults.isEmpty {
        places.append(
          "in the SQLite files of \(formerResults.joined(separator: ", ")). "
            + "Delete these folders if the platform now uses only PostgreSQL")
      }
      if let formerDatabaseNote {
        places.append(
          "in the PostgreSQL database that this platform used before. Erase with its --database, too. "
            + "If it is retired, drop its schemas and then delete \(formerDatabaseNote)")
      }
      if !otherPlatformGroups.isEmpty {
        places.append(
          "in the views of another platform, which has the groups \(otherPlatformGroups.joined(separator: ", ")). "
            + "Erase with its --database or --data-dir, too. If it is retired, delete its views and then its groups")
      }
      if !bucketsWithVersions.isEmpty {
        places.append(
          "in the old versions that the object store keeps at \(bucketsWithVersions.joined(separator: " and ")). "
            + "Delete them there; see docs/reference/stores.md#versions-and-archives")
      }
      return places.isEmpty ? "" : ", except " + places.joined(separator: ". It also remains ")
    }
  }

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
    try checkTopicPrefix()
    let servers = options.servers
    let counts = try WorkerThread.wait { try await PlatformTopics.counts(on: servers, creating: false) }
    let cluster = try host.connect()
    try checkPlatform(in: cluster, counts)
    let site = try ClusterSite(cluster, on: host, counts: counts, options.forSite)
    try site.checkDeadLetters()
    var pass = ErasurePass(site, counts: counts, periods: options.periods)
    var report = Report(outcome: .waiting(until: site.now), isStandby: site.isStandby)
    let wereClean = try areResultsClean(for: Journal(in: site))
    if !site.isStandby {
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
    } else {
      let note: FolderNote = .formerDatabase(in: options.directory)
      if note.text != nil { report.formerDatabaseNote = note.path }
    }
    // A standby has copies of its source's groups.
    if !site.isStandby { report.otherPlatformGroups = try otherPlatformGroups(in: cluster) }
    // An erasure may take hours.
    try site.checkDeadLetters()
    return report
  }

  /// Includes the ignored groups, because their views keep the text all the same.
  private func otherPlatformGroups(in cluster: ErasedCluster) throws -> [String] {
    let own: [String] = try options.results.database?.generations().map(\.group) ?? [Sink.timeline.fileGroup]
    let groups: [GroupFacts] = try cluster.ask(about: .allTopics) { access in
      try access.coordinators.groups(requiresStable: false) { GroupOwner(group: $0) != nil }
    }
    return GroupOwner.foreignGroups(among: groups.map(\.id), own: own)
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

  /// With a forgotten prefix, another platform's log would be erased.
  private func checkTopicPrefix() throws {
    let given: String = TopicPrefix.ofThisProcess
    // A database and a prefix identify a platform without its folder.
    guard options.results.database == nil || given.isEmpty else { return }
    guard let used = FolderNote.topicPrefix(in: options.directory).text, used != given else { return }
    let remedy: String =
      used.isEmpty ? "Remove --topic-prefix and $\(TopicPrefix.variable)" : "Add --topic-prefix \(used)"
    throw ErasureRefusal(
      description: "the platform in \(options.directory) reads \(used)\(SocialTopic.userActions.name), not "
        + "\(SocialTopic.userActions.nameInCluster). \(remedy), or give another --data-dir")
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
          tell("everything that was deleted before \(EraserOptions.text(time: until)) is erased\(report.exception)")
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

extension Eraser.Report {
  /// A line about the copies that reports keep. Empty if there are none.
  package var evidenceLine: String {
    guard reportsWithEvidence > 0 else { return "" }
    return
      "Copies of reported posts and profiles, which stay for \(Evidence.lifeDays) days even if these were deleted: "
      + "\(reportsWithEvidence)\n"
  }
}
