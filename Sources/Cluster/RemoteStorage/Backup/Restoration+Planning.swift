import Machine
import Primitives
import Settings
import Tiering

/// Which backup a restore takes, and which objects the new cluster gets.
extension Restoration {
  /// The plan that an earlier node has made, or else a new one.
  func plan() throws -> RestorePlan {
    let target = bucket(of: try newCluster())
    let stored = try target.catalog()
    if let earlier = RestorePlan(stored, in: target),
      [nil, target.cluster, earlier.findings.cluster].contains(cluster),
      earlier.findings.copiedFrom != nil || !makesCopy
    {
      try requireAccessControl(of: earlier.findings)
      if agrees(with: earlier.findings), try !earlier.hasRun() { return earlier }
      // The restored cluster may run, and has stored no catalog of its own yet.
      try target.awaitSilence(configuration.sources)
      bench.reportProgress(
        "This replaces an earlier restore. Nodes that it has filled must be emptied and restored again")
      return try replace(earlier)
    }
    let old = bucket(of: try sourceCluster(), in: source)
    let isInPlace = source == nil && old.cluster == target.cluster && !makesCopy
    guard isInPlace || stored == nil else { throw RestoreRefusal.idIsTaken(target.cluster) }
    if isInPlace, stored != nil { try target.awaitSilence(configuration.sources) }
    var survey = try Survey(of: old, for: target)
    try requireAccessControl(of: survey.findings)
    survey.findings.copiedFrom = isInPlace ? nil : address
    return try write(&survey, to: target, isInPlace: isInPlace, replacing: stored?.tag)
  }

  private func requireAccessControl(of old: RestoreFindings) throws {
    // A node without a broker has no listener for clients.
    let listeners = configuration.clientListeners
    let own = AccessControl(
      hasAuthorizer: configuration.hasAuthorizer,
      hasSecureListener: listeners.isEmpty || listeners.contains { $0.securityProtocol != .plaintext })
    guard !allowsOpenAccess, let dropped = old.accessControl.dropped(by: own) else { return }
    throw RestoreRefusal.openAccess(configuration.nodeID, lacks: dropped)
  }

  /// Makes a new plan from the objects of an earlier one.
  func replace(_ earlier: RestorePlan) throws -> RestorePlan {
    var survey = try Survey(of: earlier.bucket, for: earlier.bucket)
    survey.findings.cluster = earlier.findings.cluster
    survey.findings.copiedFrom = earlier.findings.copiedFrom
    return try write(&survey, to: earlier.bucket, isInPlace: true, replacing: earlier.stored.tag)
  }

  /// Whether the options ask for nothing that an earlier plan lacks. A stored plan may name no nodes.
  func agrees(with earlier: RestoreFindings) -> Bool {
    if keepsExpired, !earlier.expiringTopics.isEmpty { return false }
    if readsAll, !earlier.unreadTopics.isEmpty { return false }
    let wanted = brokers.isEmpty ? allNodes.filter(\.roles.isBroker).map(\.nodeID) : brokers
    return wanted.isEmpty || earlier.nodes.brokers.isEmpty || Set(wanted) == Set(earlier.nodes.brokers)
  }

  private func write(
    _ survey: inout Survey, to target: BucketTool, isInPlace: Bool, replacing tag: String?
  ) throws -> RestorePlan {
    let nodes = try newNodes(for: survey.backup, files: survey.files, isInPlace: isInPlace)
    survey.place(on: nodes)
    try survey.checkPartitions(copyingTo: isInPlace ? nil : target, tieredBytes: readsAll ? .max : tieredBytes)
    survey.checkSettings(newFile: configuration.values, keepsExpired: keepsExpired)
    guard allowsLoss || !survey.hasNewLoss else { throw RestoreRefusal.loss(survey.findings) }
    return try RestorePlan(writing: survey, to: target, replacing: tag)
  }

  /// - Parameter other: nil for the bucket in the node's settings.
  func bucket(of cluster: String, in other: (any ObjectStore)? = nil) -> BucketTool {
    BucketTool(store: other ?? store, cluster: cluster, bench: bench)
  }

  /// The old id, unless the user wants a copy. No deletion in a copy reaches the old objects.
  private func newCluster() throws -> String {
    guard let own = configuration.clusterID else { return try sourceCluster() }
    guard source == nil, !makesCopy else { return own }
    let old = try sourceCluster()
    // An earlier node may have made a copy.
    guard old != own, try bucket(of: own).catalog()?.findings?.cluster != old else { return own }
    guard try hasBackup(old) else { throw RestoreRefusal.noBackup(cluster: old) }
    guard own == madeUpID else { throw RestoreRefusal.otherID(old: old, own: own) }
    return old
  }

  /// The id of the cluster that was backed up.
  func sourceCluster() throws -> String {
    if let cluster { return cluster }
    let ids = try clustersWithBackups()
    if let own = configuration.clusterID, ids.contains(own) { return own }
    if ids.count == 1 { return ids[0] }
    guard !ids.isEmpty else { throw RestoreRefusal.noBackup(cluster: nil) }
    throw RestoreRefusal.severalBackups(try ids.map(summary))
  }

  /// The backups at the same address that were passed over in favour of the nodes' own cluster id.
  package func otherBackups(than findings: RestoreFindings) throws -> [RestoreRefusal.Choice] {
    guard cluster == nil else { return [] }
    return try clustersWithBackups().filter { $0 != findings.cluster && $0 != findings.newCluster }.map(summary)
  }

  private func clustersWithBackups() throws -> [String] {
    try bucket(of: "", in: source).perform(.folders("")).entries.map(\.name).filter { try hasBackup($0) }
  }

  private func summary(of id: String) throws -> RestoreRefusal.Choice {
    let backup = bucket(of: id, in: source)
    let report = try backup.report()
    let partitions = report.reached.filter { $0.key != BackupReport.catalog }
    let sizes: [Int64] = partitions.values.map { $0.range.upperBound - $0.range.lowerBound }
    return RestoreRefusal.Choice(
      cluster: id, writtenAt: report.writtenAt == 0 ? nil : report.writtenAt,
      original: try backup.get(backup.layout.original).map { String(decoding: $0.bytes, as: UTF8.self) },
      topics: Set(partitions.keys.map(\.topic)).count, offsets: sizes.reduce(0) { $0.adding(clamping: $1) })
  }

  private func hasBackup(_ id: String) throws(ObjectFailure) -> Bool {
    try bucket(of: id, in: source).hasCatalog()
  }
}
