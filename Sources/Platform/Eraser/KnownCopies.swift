import BrokerLogs
import Consumers
import Erasure
import Results
import Sinks
import Social
import Wire

/// The copies that the cluster, its mirrors and the platform have recorded, and that no erasure reaches.
package struct KnownCopies: Sendable {
  /// The addresses of the buckets in which the erased records stay as old versions.
  package private(set) var bucketsWithVersions: [String] = []
  /// The addresses of the clusters that no longer use a bucket which may still have their backup.
  package private(set) var clustersWithDetachedBucket: [String] = []
  /// The URLs of the buckets that were replaced by another one.
  package private(set) var formerBuckets: [String] = []
  /// The folders with SQLite results of a platform that now uses PostgreSQL.
  package private(set) var formerResults: [String] = []
  package private(set) var otherPlatforms = OtherPlatforms()
  /// The partitions of `user-actions` that have lost events, here or in the source of a `repartition`. Deletions among
  /// those events cannot be carried out.
  package private(set) var partitionsWithGaps: [String] = []
  /// Those whose events are in other partitions. Deletions among these events cannot be carried out either.
  package private(set) var partitionsWithMisplacedEvents: [String] = []
  /// The offsets at which the gaps end, so that a new gap in the same partition is another copy.
  private var gapEnds: [Int64] = []
  private var machine = ""

  var all: [RemainingCopy] { buckets + views + deletions + otherPlatforms.copies }

  /// Whether only another machine of the platform can tell that this copy is gone.
  func isOnOtherMachine(_ name: String) -> Bool {
    let own: String = RemainingCopy.name(.formerViews, facts: [machine])
    return name.hasPrefix(RemainingCopy.Kind.formerViews.rawValue) && name != own
  }

  private var buckets: [RemainingCopy] {
    let detached: [RemainingCopy] = clustersWithDetachedBucket.map { servers in
      RemainingCopy(
        .detachedBucket, facts: [servers],
        "in the bucket that the cluster at \(servers) no longer uses. "
          + "If that backup still exists, delete it, or configure the bucket again and repeat the erasure")
    }
    let former: [RemainingCopy] = formerBuckets.map { url in
      RemainingCopy(
        .formerBucket, facts: [url],
        "in any backup that is left at the former bucket URL \(url). See docs/guides/erasure.md#former-buckets")
    }
    let versioned: [RemainingCopy] = bucketsWithVersions.map { url in
      RemainingCopy(
        .oldVersions, facts: [url],
        "in the old versions that the object store keeps at \(url). "
          + "Let a lifecycle rule expire them; see docs/reference/stores.md#versions-and-archives")
    }
    return detached + former + versioned
  }

  private var views: [RemainingCopy] {
    guard !formerResults.isEmpty else { return [] }
    let place: String =
      "in the SQLite files of \(formerResults.joined(separator: ", ")). "
      + "Delete these folders if the platform now uses only PostgreSQL"
    return [RemainingCopy(.formerViews, facts: [machine], place)]
  }

  private var deletions: [RemainingCopy] {
    var copies: [RemainingCopy] = []
    if !partitionsWithGaps.isEmpty {
      let place: String =
        "in the log, if the deletion was among the events that \(partitionsWithGaps.joined(separator: ", ")) lost "
        + "to retention, compaction, DeleteRecords or a failure. Send such a deletion again, and repeat the erasure"
      copies.append(RemainingCopy(.lostDeletions, facts: partitionsWithGaps + ["\(gapEnds)"], place))
    }
    if !partitionsWithMisplacedEvents.isEmpty {
      let place: String =
        "in the log and the views, if the deletion was among the quarantined events that belong to "
        + "\(partitionsWithMisplacedEvents.joined(separator: ", ")). "
        + "`streamsocial repartition` moves them to the right partitions"
      copies.append(RemainingCopy(.misplacedDeletions, facts: partitionsWithMisplacedEvents, place))
    }
    return copies
  }
}

extension KnownCopies {
  /// Blocks until the brokers have removed the files and objects of deleted records.
  init(
    after journal: Journal, _ options: EraserOptions, counts: PartitionCounts, in cluster: ErasedCluster,
    _ site: ClusterSite
  ) throws {
    let reports: [BucketReport] = try site.waitForDeletedFiles()
    bucketsWithVersions = Set(reports.compactMap(\.store).filter(\.keepsVersions).map(\.address)).sorted()
    let former = try site.formerBuckets()
    clustersWithDetachedBucket = former.filter(\.buckets.isDetached).map(\.servers)
    formerBuckets = Set(former.flatMap(\.buckets.urls)).sorted()
    machine = PlatformIdentity(directory: options.directory).name
    if options.results.database != nil {
      let folders = Sink.allCases.map { SinkDirectory(options.directory, $0) }
      formerResults = try folders.filter { try !$0.generations().isEmpty }.map(\.path)
    }
    try findGaps(counts, in: site, servers: options.servers)
    partitionsWithGaps += journal.sourceGaps.sorted()
    partitionsWithMisplacedEvents = try SocialReader(options.results)
      .partitionsWithMisplacedEvents(among: counts[.userActions]).map { "\(LogName.events($0))" }
    otherPlatforms = try OtherPlatforms(beside: options, in: cluster, site, isRepartitioned: journal.isRepartitioned)
  }

  /// Each erasure archives the partitions with a new gap, so their editions know all gaps up to the last cut.
  private mutating func findGaps(_ counts: PartitionCounts, in logs: any Logs, servers: String) throws {
    let reported: [PartitionName] = try BrokerLogs(servers: servers)
      .partitionsWithReportedLoss(among: counts[.userActions])
    for name in PartitionNumbers(counts).names where name.topic == .userActions {
      let edition: Edition? = try Edition.newest(of: name, in: logs)
      guard reported.contains(name) || edition?.completeSince ?? 0 > 0 else { continue }
      partitionsWithGaps.append("\(LogName.events(name))")
      gapEnds.append(edition?.completeFrom ?? 0)
    }
  }
}
