import BackupRounds
import CommitLog
import Machine
import Metadata
import Primitives
import Redundancy
import Settings
import Tiering

/// Reads a backup, and finds out what a restore of it gives. It changes nothing in the backup.
struct Survey {
  let backup: StoredCatalog
  /// The old brokers' files.
  let files: [BrokerID: StoredSettings]
  let history: RestoredHistory
  var findings: RestoreFindings
  /// They name only sound pieces.
  private(set) var manifests: [TopicIDPartition: Manifest] = [:]
  /// Whether offsets are lost that no earlier restore has given up.
  private(set) var hasNewLoss = false
  private let source: BucketTool
  private let report: BackupReport
  /// When a broker last ran without a backup. It then still deletes records in the bucket, but adds none.
  private let disabledAt: Int64
  /// Whether the catalog or a partition has not caught up since then.
  private var isBehind = false

  /// - Parameter target: the new cluster's place.
  init(of source: BucketTool, for target: BucketTool) throws {
    self.source = source
    // In this order, because what a report says stays true for later catalogs and manifests.
    report = try source.report()
    guard let backup = try source.catalog() else { throw RestoreRefusal.noBackup(cluster: source.cluster) }
    self.backup = backup
    files = try source.files(of: backup.image)
    disabledAt = try source.backupDisabledAt(files: files.values)
    let owner = try target.get(target.layout.owner)?.bytes
    history = RestoredHistory(backup.catalog, backup.image, owner: owner, now: source.bench.now())
    findings = RestoreFindings(cluster: source.cluster, newCluster: target.cluster, restoredAt: source.bench.now())
    let goal = report.reached[BackupReport.catalog]
    findings.catalogAt = goal.flatMap { $0.range.upperBound <= backup.catalog.end ? $0.at : nil }
    findings.missingSecrets = MissingSecret.all(in: backup.image)
    findings.usesSpareCatalog = backup.isSpare
    findings.hasRights = !backup.image.security.acls.entries.isEmpty
    findings.accessControl = AccessControl(
      hasAuthorizer: findings.hasRights
        || files.values.contains { $0.values[Setting.authorizerClassName.name]?.isEmpty == false },
      hasSecureListener: backup.image.brokers.values.contains(where: \.hasSecureListener))
    findings.dataLoss = try source.losses(of: backup.image)
    let backedUp = backup.partitions.filter { isBackedUp($0.name.topic) }.map(\.id) + [BackupReport.catalog]
    isBehind = backedUp.compactMap { report.reached[$0]?.at }.contains { $0 <= disabledAt }
    // An earlier restore has deleted the reports, and has changed the metadata.
    guard let earlier = backup.findings else { return }
    findings.restoredAt = max(findings.restoredAt, earlier.restoredAt.adding(clamping: 1))
    findings.catalogAt = findings.catalogAt ?? earlier.catalogAt
    findings.missingSecrets = earlier.missingSecrets
    if report.writtenAt == 0 { findings.dataLoss = earlier.dataLoss }
    findings.accessControl = earlier.accessControl
    findings.keptSettings = earlier.keptSettings
    findings.missingLines = earlier.missingLines
  }

  /// - Parameters:
  ///   - copy: where to copy the sound pieces. Nil if they stay where they are.
  ///   - tieredBytes: how much may be read of the topics that are neither copied nor downloaded.
  mutating func checkPartitions(copyingTo copy: BucketTool?, tieredBytes: Int) throws {
    var bytesLeft = tieredBytes
    let earlier = Dictionary((backup.findings?.partitions ?? []).map { ($0.name, $0) }) { first, _ in first }
    for topic in backup.topics {
      source.bench.reportProgress("\(copy == nil ? "Checking" : "Copying") \(topic.name)")
      let partitions = backup.partitions(of: topic)
      let stored = try partitions.map { try source.manifest(of: $0.id) }
      let bytes = stored.flatMap { $0?.pieces ?? [] }.recordBytes
      let progress = Progress(totalBytes: bytes, source.bench)
      let readsAll = bytes <= bytesLeft
      if copy == nil, partitions.contains(where: \.staysInBucket) {
        if readsAll { bytesLeft -= bytes } else { findings.unreadTopics.append(topic.name) }
      }
      for (partition, manifest) in zip(partitions, stored) {
        let check = PartitionCheck(
          partition: partition, source: source, copy: copy, readsAll: readsAll, progress: progress)
        try add(check, manifest, earlier: earlier[partition.name])
      }
    }
    try checkGroups(in: copy ?? source)
    findings.unknownFolders = try unknownFolders()
  }

  func isBackedUp(_ topic: String) -> Bool {
    backup.image.setting(TopicSettings.remoteLogCopyDisable, ofTopic: topic)?.flag != true
  }

  private func unknownFolders() throws -> [String] {
    let known = Set(backup.image.topics.keys).union(backup.image.topicsDeletedInBucket)
    let stored = try source.perform(.folders(source.layout.topics)).entries.compactMap { TopicID($0.name) }
    return stored.filter { !known.contains($0) }.map { source.layout.folder(of: $0) }.sorted()
  }

  private mutating func add(_ check: PartitionCheck, _ stored: Manifest?, earlier: RestoreFindings.Partition?) throws {
    let partition = check.partition
    let reached = report.reached[partition.id]
    var result = try check.run(stored, reported: reached?.range ?? earlier?.offsets)
    history.takeOver(&result.manifest)
    var lost = Set(result.lost)
    // An interrupted restore has dropped bad pieces from the manifest, but has not told anybody yet.
    if let stored, stored.writer >= RestorePlan.epoch(after: partition.registration.leaderEpoch) {
      lost.formUnion(stored.gaps)
    }
    if !lost.isSubset(of: earlier?.lost ?? []) { hasNewLoss = true }
    manifests[partition.id] = result.manifest
    var found = RestoreFindings.Partition(name: partition.name, offsets: result.manifest.start..<result.manifest.end)
    if isBackedUp(partition.name.topic) { found.completeAt = reached?.at ?? earlier?.completeAt }
    found.lost = lost.union(earlier?.lost ?? []).sorted { $0.lowerBound < $1.lowerBound }
    found.deletedLater = earlier?.deletedLater
    if isBehind, let reached {
      var deleted: Range<Offset> = .zero..<(stored?.start ?? .zero)
      // A newer report no longer shows which of these the backup had before.
      if reached.at <= disabledAt { deleted = reached.range.clamped(to: deleted) }
      if !deleted.isEmpty { found.deletedLater = deleted }
    }
    found.badObjects = result.badObjects
    findings.partitions.append(found)
  }

  private mutating func checkGroups(in bucket: BucketTool) throws {
    findings.groupsReturnTo = findings.completeAt
    let none = GroupCommits(findings)
    for partition in backup.partitions where partition.name.topic == InternalTopics.offsets {
      var commits = none
      try read(partition, in: bucket) { commits.read($0, aborted: $1.aborted) }
      findings.rewoundGroups.formUnion(commits.rewoundGroups)
      findings.groupsAhead.formUnion(commits.groupsAhead)
    }
    let unread = ShareProgress(findings, backup.image)
    for partition in backup.partitions where partition.name.topic == InternalTopics.shareStates {
      var progress = unread
      let start = manifests[partition.id]?.start ?? .zero
      try read(partition, in: bucket) { bytes, _ in progress.read(bytes, from: start) }
      findings.rewoundShareGroups.formUnion(progress.rewoundGroups)
      findings.shareGroupsAhead.formUnion(progress.groupsAhead)
    }
  }

  /// - Parameter visit: gets each piece's batches and index.
  private func read(
    _ partition: CatalogPartition, in bucket: BucketTool, visit: (UnsafeRawBufferPointer, PieceIndex) -> Void
  ) throws {
    for piece in manifests[partition.id]?.pieces ?? [] {
      // A cluster that still runs may have replaced it.
      guard let object = try bucket.get(bucket.layout.key(of: piece, in: partition.id))?.bytes,
        let index = try? piece.check(object)
      else { continue }
      object[..<piece.recordBytes].withUnsafeBytes { visit($0, index) }
    }
  }

  /// Finds the settings that the topics must get, and the topics whose retention deletes records at once.
  mutating func checkSettings(newFile: [String: String], keepsExpired: Bool) {
    let defaults = OldDefaults(image: backup.image, files: files, newFile: newFile)
    findings.missingLines += defaults.missingLines
    for topic in backup.topics {
      let own = backup.partitions(of: topic).compactMap { manifests[$0.id] }
      let now = findings.restoredAt
      // The catalog of an earlier restore has them already.
      var kept = backup.findings == nil ? defaults.settings(toKeepFor: topic, own, now: now) : []
      var config = defaults.config(of: topic.name, with: kept)
      config.retentionBytes = -1
      if own.contains(where: { $0.start(after: config, laterBytes: 0, now: now) > $0.start }) {
        if keepsExpired {
          let name = TopicSettings.retentionMs.name
          kept.removeAll { $0.name == name }
          kept.append(KeptSetting(topic: topic.name, name: name, value: "-1", reason: .expired))
        } else {
          findings.expiringTopics.append(topic.name)
        }
      }
      findings.keptSettings += kept
    }
  }

  /// Notes the new cluster's nodes, and what follows from them.
  mutating func place(on nodes: NewNodes) {
    findings.nodes = nodes
    findings.missingSecrets.removeAll { secret in
      Int32(secret.broker).map { !nodes.brokers.contains(BrokerID($0)) } ?? false
    }
    let lowered = backup.topics.filter { topic in
      topic.partitions.contains { $0.replicas.count - $0.removingReplicas.count > nodes.brokers.count }
    }
    findings.topicsWithFewerReplicas = lowered.map(\.name)
  }
}
