import CommitLog
import Machine
import Metadata
import Primitives
import Quorum
import Settings
import Tiering
import Wire

/// Fills the empty directory of a stopped node from a backup. Every node of the new cluster is restored before any starts.
package struct Restoration {
  /// The bucket with the backup. Nil if it is the one in the node's settings.
  package var source: (any ObjectStore)?
  /// The id of the cluster that was backed up. Nil if there is no choice.
  package var cluster: String?
  /// The brokers of the new cluster. If empty, the voters in the settings.
  package var brokers: [BrokerID] = []
  /// Whether to go on without objects that are missing or damaged.
  package var allowsLoss = false

  private let configuration: BrokerConfiguration
  private let store: any ObjectStore
  private let bench: Workbench
  private let directory: LogDirectory

  /// The file that keeps a node from starting until its restore is complete.
  static func mark(in directory: String) -> String { directory + "/restore-is-incomplete" }

  /// - Parameter store: the bucket in the node's settings.
  package init(_ configuration: BrokerConfiguration, _ store: any ObjectStore, _ bench: Workbench) {
    (self.configuration, self.store, self.bench) = (configuration, store, bench)
    directory = LogDirectory(path: configuration.logDirectory, fileSystem: bench.files)
  }

  package func run() throws -> RestoreFindings {
    let (files, mark) = (bench.files, Self.mark(in: directory.path))
    let content = try files.list(directory.path).filter { $0 != ".lock" && $0 != "lost+found" }
    guard content.isEmpty || files.exists(mark) else {
      if let findings = try? findingsIfRestored() { return findings }
      throw ConfigurationError("\(directory.path) is not empty. A restore never replaces data: move it away first")
    }
    guard configuration.voters.contains(where: { $0.id == configuration.nodeID }) || !configuration.roles.isController,
      !configuration.voters.isEmpty
    else {
      throw ConfigurationError("a restore needs controller.quorum.voters. Other nodes can join when the cluster runs")
    }
    let (plan, id) = try plan()
    let findings = try RestoreFindings(of: plan)
    try files.replace(mark, with: [], durable: true)
    try directory.removeBucketGuard()
    for folder in try directory.partitions() { try directory.removeFolder(named: folder.name) }
    let node = configuration.nodeID
    _ = try directory.open(clusterID: id, nodeID: node, newDirectoryID: findings.disk(of: node))
    try RestoredLogs(tool(store, id), directory, try MetadataImage(plan), findings, configuration).fill()
    try writeMetadata(plan, cluster: id)
    try files.unlink(mark)
    try files.syncDirectory(directory.path)
    return findings
  }

  private func tool(_ store: any ObjectStore, _ cluster: String) -> BucketTool {
    BucketTool(store: store, layout: BucketLayout(cluster: cluster), bench: bench)
  }

  /// Nil unless an interrupted command for several nodes has finished this one.
  private func findingsIfRestored() throws -> RestoreFindings? {
    guard let own = try directory.properties() else { return nil }
    let bucket = tool(store, own.clusterID)
    let findings = try RestoreFindings(of: Catalog(bucket.perform(.get(bucket.layout.catalog)).bytes))
    guard own.directoryID == findings.disk(of: configuration.nodeID) else { return nil }
    bench.tell("Node \(configuration.nodeID) is already restored")
    return findings
  }

  /// The new cluster's catalog and id. If an earlier node has made that catalog, it stays.
  private func plan() throws -> (Catalog, cluster: String) {
    let id = try configuration.clusterID ?? sourceCluster(in: tool(source ?? store, ""))
    let target = tool(store, id)
    let stored = try target.get(target.layout.catalog)
    if let plan = try stored.map({ try Catalog($0.bytes) }), !plan.restoration.isEmpty,
      try cluster == nil || [cluster, id].contains(RestoreFindings(of: plan).cluster)
    {
      // Without a backup there are no reports, so nothing would show that the cluster still runs.
      guard configuration.span(.streamsocialBackupIntervalMs) > .zero, try hasRun(plan, target) else {
        return (plan, id)
      }
      // It has stored no catalog of its own yet, and maybe no report.
      try awaitSilence(target, inFull: true)
      let planner = RestorePlanner(
        source: target, target: target, isInPlace: true, brokers: try newBrokers(), allowsLoss: allowsLoss)
      return (try planner.plan(cluster: id, replacing: stored?.tag), id)
    }
    let old = try sourceCluster(in: tool(source ?? store, ""))
    let isInPlace = source == nil && old == id
    guard isInPlace || stored == nil else {
      throw ConfigurationError(
        "the bucket already has a cluster with the id \(id). Give the new nodes another cluster.id. If they belong to "
          + "that cluster and it runs, just start them")
    }
    if isInPlace { try awaitSilence(target) }
    let planner = RestorePlanner(
      source: tool(source ?? store, old), target: target, isInPlace: isInPlace, brokers: try newBrokers(),
      allowsLoss: allowsLoss)
    return (try planner.plan(cluster: old, replacing: stored?.tag), id)
  }

  /// Whether a leader has written a manifest since the plan was made.
  private func hasRun(_ plan: Catalog, _ bucket: BucketTool) throws -> Bool {
    try MetadataImage(plan).sortedTopics.contains { topic in
      try topic.partitions.enumerated().contains { number, registration in
        let id = TopicIDPartition(topic.id, PartitionID(Int32(clamping: number)))
        return try bucket.manifest(of: id)?.writer != registration.leaderEpoch
      }
    }
  }

  private func sourceCluster(in bucket: BucketTool) throws -> String {
    if let cluster { return cluster }
    let ids = try bucket.perform(.folders("")).entries.map(\.name).filter { id in
      do throws(ObjectFailure) { _ = try bucket.perform(.head(BucketLayout(cluster: id).catalog)) } catch {
        guard error.kind == .missing else { throw error }
        return false
      }
      return true
    }
    if let own = configuration.clusterID, ids.contains(own) { return own }
    if ids.count == 1 { return ids[0] }
    throw ConfigurationError(
      ids.isEmpty
        ? "there is no backup at the bucket's address. It must be the old cluster's streamsocial.remote.url"
        : "the bucket has backups of several clusters. Choose one with --cluster: \(ids.joined(separator: ", "))")
  }

  private func newBrokers() throws(ConfigurationError) -> [BrokerID] {
    guard brokers.isEmpty else { return Set(brokers).sorted() }
    guard configuration.roles.isBroker, configuration.roles.isController else {
      throw ConfigurationError("brokers and controllers are separate here, so name the brokers' ids with --broker-ids")
    }
    return configuration.voters.map(\.id).sorted()
  }

  /// Two clusters must not share their objects. One that runs writes its reports twice in an interval.
  private func awaitSilence(_ bucket: BucketTool, inFull: Bool = false) throws {
    let quorum = configuration.span(.controllerQuorumFetchTimeoutMs) * 4
    let silence = max(.zero, configuration.span(.streamsocialBackupIntervalMs)) + quorum
    let last = try bucket.report().writtenAt
    let left = inFull ? silence : min(silence, silence - .milliseconds(bench.now().subtracting(clamping: last)))
    guard left > .zero else { return }
    bench.tell("Waiting \(left.milliseconds / 1000 + 1) s to see that the old cluster no longer writes to the bucket")
    bench.sleep(left)
    guard try bucket.report().writtenAt == last else {
      throw ConfigurationError(
        "the cluster still runs. A node that has lost its disk needs no restore: just start it. For a copy of the "
          + "cluster, give the new nodes another cluster.id")
    }
  }

  private func writeMetadata(_ plan: Catalog, cluster: String) throws {
    let name = TopicPartition(QuorumWire.topic, PartitionID(0))
    try directory.createFolder(of: name, topicID: .metadataTopic)
    try MetadataLog.found(in: directory.folder(of: name), snapshot: plan.snapshot, end: plan.end, files: bench.files)
    try Node.declareMetadataComplete(configuration, files: bench.files, random: bench.random)
  }
}
