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
  /// The backup's address, for the findings.
  package var address = ""
  /// The id of the cluster that was backed up. Nil if there is no choice.
  package var cluster: String?
  /// The brokers of the new cluster. If empty, the voters in the settings.
  package var brokers: [BrokerID] = []
  /// Whether to go on without objects that are missing or damaged.
  package var allowsLoss = false
  /// Whether the old objects may stay behind. With a `source`, they always do.
  package var makesCopy = false
  /// An id that no user has chosen. Nodes that have it take the old cluster's instead.
  package var madeUpID: String?
  package var form = CommandForm()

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
    let image = try MetadataImage(plan)
    try RestoredLogs(tool(store, id), directory, image, findings, configuration).fill()
    try writeMetadata(plan, cluster: id)
    try files.unlink(mark)
    try files.syncDirectory(directory.path)
    if configuration.authorizer == nil, !image.security.acls.entries.isEmpty {
      bench.tell(
        "warning: the backup has rights, but node \(node) has no authorizer, so everybody may do everything there. "
          + (madeUpID == nil ? "Set authorizer.class.name before it starts" : "Give `up` the option --secure"))
    }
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
    let id = try newCluster()
    let target = tool(store, id)
    let stored = try target.get(target.layout.catalog)
    if let plan = try stored.map({ try Catalog($0.bytes) }), let earlier = try findings(of: plan),
      [nil, id, earlier.cluster].contains(cluster), earlier.copiedFrom != nil || !makesCopy
    {
      // Without a backup there are no reports, so nothing would show that the cluster still runs.
      guard configuration.span(.streamsocialBackupIntervalMs) > .zero, try hasRun(plan, target) else {
        return (plan, id)
      }
      // It has stored no catalog of its own yet, and maybe no report.
      try awaitSilence(of: id, inFull: true)
      let planner = RestorePlanner(
        source: target, target: target, isInPlace: true, brokers: try newBrokers(), allowsLoss: allowsLoss,
        newFile: configuration.values)
      return (try planner.plan((earlier.cluster, id, earlier.copiedFrom), replacing: stored?.tag), id)
    }
    let old = try sourceCluster()
    let isInPlace = source == nil && old == id && !makesCopy
    guard isInPlace || stored == nil else {
      throw ConfigurationError(
        "the bucket already has a cluster with the id \(id). If these nodes belong to it and it runs, just start them. "
          + "For a copy, \(newPlace), and repeat the command")
    }
    if isInPlace { try awaitSilence(of: id) }
    let planner = RestorePlanner(
      source: tool(source ?? store, old), target: target, isInPlace: isInPlace, brokers: try newBrokers(),
      allowsLoss: allowsLoss, newFile: configuration.values)
    return (try planner.plan((old, id, isInPlace ? nil : address), replacing: stored?.tag), id)
  }

  /// Nil unless a restore has written this catalog.
  private func findings(of catalog: Catalog) throws -> RestoreFindings? {
    catalog.restoration.isEmpty ? nil : try RestoreFindings(of: catalog)
  }

  /// The old id, unless the user wants a copy. No deletion in a copy reaches the old objects.
  private func newCluster() throws -> String {
    guard let own = configuration.clusterID else { return try sourceCluster() }
    guard source == nil, !makesCopy else { return own }
    let (old, bucket) = (try sourceCluster(), tool(store, own))
    // An earlier node may have made a copy.
    guard old != own,
      try bucket.get(bucket.layout.catalog).flatMap({ try findings(of: Catalog($0.bytes)) })?.cluster != old
    else { return own }
    guard try tool(store, old).get(BucketLayout(cluster: old).catalog) != nil else {
      throw ConfigurationError("the bucket has no backup of a cluster with the id \(old)")
    }
    guard own == madeUpID else {
      throw ConfigurationError(
        """
        the backup is of cluster \(old), but these nodes have the id \(own). Nothing was restored.
        If the old cluster is gone, give all nodes cluster.id=\(old), and repeat the command. They then take its objects over.
        For a copy, whose deletions and erasures never reach the old objects: \(form.restore) --copy
        """)
    }
    return old
  }

  /// What gives a copy a folder of its own in the bucket.
  private var newPlace: String {
    configuration.clusterID != nil && configuration.clusterID == madeUpID
      ? "use a new --data-dir and --port with the bucket's --broker-property options"
      : "give all nodes a new id, such as cluster.id=\(exampleID)"
  }

  private var exampleID: UUID128 {
    var random = bench.random
    return .random(using: &random)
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

  private func sourceCluster() throws -> String {
    if let cluster { return cluster }
    let bucket = tool(source ?? store, "")
    let ids = try bucket.perform(.folders("")).entries.map(\.name).filter { id in
      do throws(ObjectFailure) { _ = try bucket.perform(.head(BucketLayout(cluster: id).catalog)) } catch {
        guard error.kind == .missing else { throw error }
        return false
      }
      return true
    }
    if let own = configuration.clusterID, ids.contains(own) { return own }
    if ids.count == 1 { return ids[0] }
    guard !ids.isEmpty else {
      throw ConfigurationError(
        source != nil
          ? "there is no backup at the address of --from. It must be the old cluster's streamsocial.remote.url"
          : "there is no backup at the nodes' streamsocial.remote.url. Give them the old cluster's address, or copy "
            + "the backup from there: \(form.restore) --from OLD_ADDRESS")
    }
    let choices = try ids.map { id in
      let last = try tool(bucket.store, id).report().writtenAt
      let time = last == 0 ? "at an unknown time" : String(decoding: Timestamp.text(milliseconds: last), as: UTF8.self)
      return "\n  last written \(time): \(form.restore) --cluster \(ControlCharacters.escaped(CommandForm.word(id)))"
    }
    throw ConfigurationError("the bucket has backups of several clusters. Choose one:" + choices.joined())
  }

  private func newBrokers() throws(ConfigurationError) -> [BrokerID] {
    guard brokers.isEmpty else { return Set(brokers).sorted() }
    guard configuration.roles.isBroker, configuration.roles.isController else {
      throw ConfigurationError("brokers and controllers are separate here, so name the brokers' ids with --broker-ids")
    }
    return configuration.voters.map(\.id).sorted()
  }

  /// Two clusters must not share their objects. One that runs writes its reports twice in an interval.
  private func awaitSilence(of id: String, inFull: Bool = false) throws {
    let bucket = tool(store, id)
    let report = try bucket.report()
    let (last, quorum) = (report.writtenAt, configuration.span(.controllerQuorumFetchTimeoutMs) * 4)
    let interval: TimeSpan =
      last == 0 ? configuration.span(.streamsocialBackupIntervalMs) : .milliseconds(report.interval)
    let silence = max(.zero, interval) + quorum
    let left = inFull ? silence : min(silence, silence - .milliseconds(bench.now().subtracting(clamping: last)))
    guard left > .zero else { return }
    bench.tell("Waiting \(left.milliseconds / 1000 + 1) s to see that the old cluster no longer writes to the bucket")
    bench.sleep(left)
    guard try bucket.report().writtenAt == last else {
      let copy = configuration.clusterID ?? id == id ? ", \(newPlace), and add --copy" : ": \(form.restore) --copy"
      throw ConfigurationError(
        "the cluster \(id) still runs. A node that has lost its disk needs no restore: just start it.\nFor a copy "
          + "beside that cluster\(copy)")
    }
  }

  private func writeMetadata(_ plan: Catalog, cluster: String) throws {
    let name = TopicPartition(QuorumWire.topic, PartitionID(0))
    try directory.createFolder(of: name, topicID: .metadataTopic)
    try MetadataLog.found(in: directory.folder(of: name), snapshot: plan.snapshot, end: plan.end, files: bench.files)
    try Node.declareMetadataComplete(configuration, of: cluster, files: bench.files, random: bench.random)
  }
}
