import Machine
import Primitives
import Settings
import Tiering

/// Schedules a broker's tiered storage and backup tasks, like Kafka's RemoteLogManager. It exists only with a bucket.
///
/// Nothing here is on the produce path or delays an election: it polls the partitions periodically, and lets a
/// few of them work at once.
package final class Tiers {
  /// Whether the bucket belongs to this history of the cluster. Unless it does, the partitions only read there.
  package enum Ownership: Equatable {
    case unknown
    case own
    case refused(ObjectFailure)
  }

  package var ownership = Ownership.unknown
  package let bucket: Bucket
  let data: DataLoop
  let files: any FileSystem
  let cache: BlockCache
  var random: RandomSource
  /// Memory for the next piece. To get new memory from the system takes longer than to fill it.
  var spareBuffer: [UInt8] = []
  /// `streamsocial.backup.interval.ms`, or its default if there is no backup.
  package let interval: TimeSpan
  package let backsUp: Bool
  private var tiers: [TopicIDPartition: PartitionTier] = [:]
  private var queue: ArraySlice<PartitionTier> = []
  private var working = 0
  private var nextLook = Instant.zero
  private var lastWork = Instant.zero
  /// What this process has written into the `ChoiceFile`.
  private var notedChoice: Int64 = 0

  private static let maxConcurrentSteps = 4

  init(_ store: any ObjectStore, cluster: String, _ data: DataLoop, files: any FileSystem, random: RandomSource) {
    self.data = data
    self.files = files
    self.random = random
    bucket = Bucket(store, BucketLayout(cluster: cluster), data)
    cache = BlockCache(bucket, data, capacity: data.cluster.file.integer(.streamsocialRemoteCacheBytes))
    backsUp = data.cluster.file.integer(.streamsocialBackupIntervalMs) > 0
    interval = backsUp ? data.cluster.file.span(.streamsocialBackupIntervalMs) : .seconds(60)
  }

  var ownsBucket: Bool { ownership == .own && data.cluster.knowsHistory }

  /// The longest time between two attempts.
  package var maxRetryDelay: TimeSpan { min(.seconds(5), interval) }

  subscript(partition: HostedPartition) -> PartitionTier {
    if let known = tiers[partition.id], known.partition === partition { return known }
    let tier = PartitionTier(partition, self)
    // A late caller must not take the place of the partition's successor.
    if partition.isServed { tiers[partition.id] = tier }
    return tier
  }

  func tick(at now: Instant, _ partitions: some Collection<HostedPartition>) {
    guard now >= nextLook else { return }
    // Thousands of partitions are looked at less often.
    nextLook = now + .microseconds(Int64(partitions.count) * 200)
    noteChoice()
    let settings = data.cluster.settings
    bucket.uploads.bytesPerSecond = Double(settings.integer(.remoteLogManagerCopyMaxBytesPerSecond))
    bucket.downloads.bytesPerSecond = Double(settings.integer(.remoteLogManagerFetchMaxBytesPerSecond))
    tiers = tiers.filter { $0.value.partition.isServed }
    let due = partitions.map { self[$0] }.filter { !$0.isBusy && $0.hasWork(at: now) }
    for tier in due.sorted(by: { $0.partition.id < $1.partition.id }) { enqueue(tier) }
    if working == 0, now > lastWork + .seconds(10) { spareBuffer = [] }
    cache.tick(at: now)
  }

  private func noteChoice() {
    guard data.cluster.lineage.choice > notedChoice, ownsBucket else { return }
    notedChoice = data.cluster.lineage.choice
    ChoiceFile(in: data.storage.directory.path, files).write(notedChoice)
  }

  /// Lets the partition do one step when its turn comes, and more as long as it has some.
  func enqueue(_ tier: PartitionTier, isUrgent: Bool = false) {
    guard !tier.isBusy else { return }
    tier.isBusy = true
    queue.insert(tier, at: isUrgent ? queue.startIndex : queue.endIndex)
    work()
  }

  private func work() {
    while working < Self.maxConcurrentSteps, !data.isClosed, let tier = queue.popFirst() {
      working = working + 1
      lastWork = data.now
      tier.work { [self] in
        // In another turn, because a step may end before it returns.
        data.loop.nextTurn("work in the bucket") { [self] in
          working = working - 1
          tier.isBusy = false
          if tier.hasWork(at: data.now) { enqueue(tier) } else { work() }
        }
      }
    }
  }

  // MARK: the backup

  /// Lets the leaders upload what they have now. The caller knows that no other broker has led their partitions since
  /// `moment`, so this includes everything that was acknowledged before.
  package func backUp(_ partitions: some Collection<HostedPartition>, completeAt moment: Int64) {
    for partition in partitions.sorted(by: { $0.id < $1.id })
    where partition.checkListOffsets(currentEpoch: .none, needsHighWatermark: true) == nil {
      let tier = self[partition]
      tier.backUp(completeAt: moment)
      if tier.hasWork(at: data.now) { enqueue(tier) }
    }
  }

  /// Lets all leaders check their manifests and pieces, because an object has disappeared from the bucket.
  package func verifyBackup(missing key: String) {
    data.log.warn("an object has disappeared from the bucket, so the backup is verified", "key=\(key)")
    for tier in tiers.values { tier.uploads?.verifyBackup() }
  }

  package var isIdle: Bool { working == 0 }
  package var reached: [TopicIDPartition: Uploader.Goal] { tiers.compactMapValues(\.reached) }

  // MARK: figures

  package struct Figures: Sendable {
    package var counts = Bucket.Counts()
    package var cacheBytes = 0
    /// The records that the partitions have in the bucket which this broker leads. Nil unless it knows all manifests.
    package var storedBytes: Int? = 0
    /// The offsets of these partitions that are not known to be there.
    package var pendingRecords: Int64 = 0
    /// The partitions of which the bucket may still have deleted records.
    package var pendingDeletions = 0
    /// Milliseconds since the moment up to which the backup has all that this broker leads. Nil without a backup.
    package var backupLag: Int64?
    /// What has kept failing, sorted, each with the name of its partition.
    package var problems: [String] = []
    /// Whether one of them is that another history of the cluster has written to the bucket.
    package var hasFork = false
  }

  /// Includes a partition whose leadership has begun since the last tick, because an eraser relies on its lag.
  package func figures(of partitions: some Collection<HostedPartition>) -> Figures {
    var figures = Figures(counts: bucket.counts, cacheBytes: cache.bytes, backupLag: backsUp ? 0 : nil)
    for partition in partitions where partition.isServed { self[partition].add(to: &figures, at: data.now) }
    figures.problems.sort()
    return figures
  }

  /// The partition's folder in the bucket, if this broker leads it and has set pieces aside there.
  package func folderWithPiecesAside(of partition: HostedPartition) -> String? {
    tiers[partition.id]?.uploads?.manifest?.setAside.isEmpty == false ? bucket.layout.folder(of: partition.id) : nil
  }

  /// A failure is a problem when it has lasted this long.
  package var failureGracePeriod: TimeSpan { maxRetryDelay }

  /// Forgets the partitions, because they hold this object.
  func release() {
    tiers = [:]
    queue = []
    cache.release()
    bucket.release()
  }
}
