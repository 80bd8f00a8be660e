import ClusterQueries
import Consumers
import Erasure
import Results
import Sinks
import Social
import Wire

/// The conditions under which an erasure would lose living data, or miss deletions. Each check throws, and blocks.
struct ErasureChecks {
  let options: EraserOptions
  let cluster: ErasedCluster
  let site: ClusterSite
  let counts: PartitionCounts

  func beforeAnyStep() throws {
    try checkPlatform()
    let mirrors: [ErasedCluster] = try site.mirrorClusters()
    try site.checkDeadLetters()
    guard !site.isStandby else { return }
    try refuseOrphanedArchives()
    try requireBackupOfArchive()
    for holder in [cluster] + mirrors where !options.isWithoutBackup { try requireRunningBackup(in: holder) }
  }

  /// Throws unless a standby has all that its journal covers. The journal follows even if other topics have stopped.
  func requireCopies(for journal: Journal) throws {
    for (partition, horizon) in journal.erasedBelow.sorted(by: { $0.key < $1.key })
    where partition.topic == .userActions {
      guard try site.offset(of: .events(partition), at: .end) > horizon else {
        throw ErasureRefusal(
          description: "this region stands by, and lacks records of \(LogName.events(partition)) that the last erasure "
            + "has covered. See why: streamsocial mirror status -b \(options.servers)")
      }
      if try EventLog(partition, in: site).awaitsHistory { throw ErasureError.historyMissing(partition) }
    }
  }

  /// The deletion also reaches a backup from before it was disabled, but the archive does not.
  private func requireRunningBackup(in holder: ErasedCluster) throws {
    let reports: [BucketReport] = try holder.ask { access in
      guard let reports = access.reports.buckets() else {
        throw QueryError(.passing, "a broker does not report on its backup")
      }
      return reports
    }
    guard reports.contains(where: { $0.backupLag < 0 }) else { return }
    throw ErasureRefusal(
      description: "the S3 backup is disabled at \(holder.servers), so an earlier backup in its bucket would lose the "
        + "old events. Enable streamsocial.backup.interval.ms. If you need no such backup, add --without-backup")
  }

  /// The events leave the backup, so their copies must enter it.
  private func requireBackupOfArchive() throws {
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

  private func refuseOrphanedArchives() throws {
    for name in PartitionNumbers(counts).names where name.topic == .userActions {
      guard try site.archiveState(of: name) == .orphaned else { continue }
      // A new mirror may not have all of the archive yet.
      if try EventLog(name, in: site).awaitsHistory { throw ErasureError.historyMissing(name) }
      throw ErasureRefusal(
        description: "\(LogName.history(name)) has events that do not match \(LogName.events(name)), and may be their "
          + "only copy. Was a topic truncated, created again, or restored with new offsets? "
          + "See docs/guides/refusals.md#the-platform")
    }
  }

  private func checkPlatform() throws {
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
}
