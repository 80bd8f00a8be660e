import Histories
import JSON
import Machine
import Metadata
import Primitives
import Quorum
import Tiering

/// A backup that has become the new cluster's: its manifests, and a catalog with the findings. The first node of a
/// restore writes it. All nodes are filled from it, so they are equal.
struct RestorePlan {
  let bucket: BucketTool
  private(set) var stored: StoredCatalog
  private(set) var findings: RestoreFindings

  /// The old cluster may have gone on after its last backup. The new one's epochs, producer ids and offsets of
  /// metadata begin far beyond. So clients believe it, and leaders of the old one can no longer write to the bucket.
  static let idMargin: Int64 = 1 << 32
  static func epoch(after old: LeaderEpoch) -> LeaderEpoch { LeaderEpoch(old.rawValue.adding(clamping: 100_000)) }

  /// Nil unless a restore has written the catalog.
  init?(_ stored: StoredCatalog?, in bucket: BucketTool) {
    guard let stored, let findings = stored.findings else { return nil }
    self.bucket = bucket
    self.stored = stored
    self.findings = findings
  }

  /// - Parameter tag: that of the catalog which the bucket has now.
  init(writing survey: Survey, to bucket: BucketTool, replacing tag: String?) throws {
    let findings = survey.findings
    let layout = bucket.layout
    try bucket.perform(.put(layout.owner, survey.history.owner))
    var epochs: [TopicIDPartition: LeaderEpoch] = [:]
    for partition in survey.backup.partitions {
      guard var manifest = survey.manifests[partition.id] else { continue }
      manifest.writer = Self.epoch(after: max(manifest.writer, partition.registration.leaderEpoch))
      manifest.revision = manifest.revision.adding(clamping: 1)
      epochs[partition.id] = manifest.writer
      try bucket.perform(.put(layout.manifest(of: partition.id), manifest.encoded))
    }
    if findings.copiedFrom != nil { try bucket.perform(.put(layout.original, Array(findings.cluster.utf8))) }
    let records = RestoredMetadata(old: survey.backup.image, epochs: epochs, findings: findings).records()
    let voters = findings.nodes.storesVoters ? findings.nodes.voters : nil
    let catalog = Catalog(
      end: survey.backup.catalog.end + Self.idMargin, topics: survey.backup.topics.map(\.id),
      snapshot: try MetadataSnapshot.encode(records + survey.history.records, voters: voters, now: findings.restoredAt))
    self.bucket = bucket
    self.findings = findings
    stored = try Self.write(catalog, findings, to: bucket, replacing: tag)
    // The reports are about the old cluster, and the findings now have their moments.
    for name in try bucket.tags(in: layout.reports).keys.sorted() { try bucket.perform(.delete(layout.reports + name)) }
  }

  private static func write(
    _ catalog: Catalog, _ findings: RestoreFindings, to bucket: BucketTool, replacing tag: String?
  ) throws -> StoredCatalog {
    var catalog = catalog
    catalog.restoration = Array(findings.json().text().utf8)
    let bytes = catalog.encoded
    let newTag = try bucket.replace(bucket.layout.catalog, tagged: tag, by: bytes)
    try bucket.perform(.put(bucket.layout.spareCatalog, bytes))
    return try StoredCatalog(catalog, tag: newTag)
  }

  /// Whether a leader has written a manifest since the plan was made.
  func hasRun() throws -> Bool {
    try stored.partitions.contains { partition in
      try bucket.manifest(of: partition.id).map { $0.writer != partition.registration.leaderEpoch } ?? false
    }
  }

  func noteRestored(_ node: BrokerID) throws {
    try bucket.perform(.put("\(bucket.layout.restoredDisks)\(findings.disk(of: node))", Array("\(node)".utf8)))
  }

  /// The nodes that were filled from this plan.
  func restoredNodes() throws -> [BrokerID] {
    let disks = try bucket.tags(in: bucket.layout.restoredDisks)
    return findings.nodes.ids.filter { disks[findings.disk(of: $0).description] != nil }
  }

  /// Deals with objects that went bad after other nodes were filled. The metadata stays, because they have it.
  ///
  /// - Parameter holder: a restored node with a replica of the partition. Its log must remain the only version.
  /// - Returns: what this node's log is made from.
  mutating func repair(_ partition: CatalogPartition, holder: BrokerID?, allowsLoss: Bool) throws -> Manifest {
    guard let row = findings.partitions.firstIndex(where: { $0.name == partition.name }) else {
      throw ObjectFailure.damaged("catalog")
    }
    let planned = findings.partitions[row]
    let before = try bucket.manifest(of: partition.id)
    let progress = Progress(totalBytes: before?.pieces.recordBytes ?? 0, bucket.bench)
    let check = PartitionCheck(partition: partition, source: bucket, copy: nil, readsAll: false, progress: progress)
    var result = try check.run(before, reported: planned.offsets)
    let lost = result.lost.filter { !planned.lost.contains($0) }
    var changed = findings
    changed.partitions[row].lost += lost
    changed.partitions[row].badObjects += result.badObjects.filter { !planned.badObjects.contains($0) }
    guard lost.isEmpty || allowsLoss else { throw RestoreRefusal.loss(changed) }
    if holder == nil || partition.staysInBucket {
      stored = try Self.write(stored.catalog, changed, to: bucket, replacing: stored.tag)
      findings = changed
    }
    if let holder, !result.lost.isEmpty {
      bucket.bench.reportProgress(
        "\(partition.name) will be copied from node \(holder), which was restored before the damage")
      return Manifest(partition.id, start: planned.offsets.lowerBound)
    }
    let lineage = Lineage(stored.image.configs[.clusterDefault])
    result.manifest.handOver(from: lineage, to: lineage.stamp(at: .zero), now: findings.restoredAt)
    result.manifest.writer = partition.registration.leaderEpoch
    result.manifest.revision = result.manifest.revision.adding(clamping: 1)
    try bucket.perform(.put(bucket.layout.manifest(of: partition.id), result.manifest.encoded))
    return result.manifest
  }
}
