import CommitLog
import Machine
import Metadata
import NodeConfiguration
import Primitives
import Tiering

/// Fills the empty directory of a stopped node from a backup. Every node of the new cluster is restored before any starts.
///
/// The first node makes a `Survey` of the backup, and writes a `RestorePlan`. Each node fills its `RestoredDirectory`.
package struct Restoration {
  /// The bucket with the backup. Nil if it is the one in the node's settings.
  package var source: (any ObjectStore)?
  /// The backup's address, for the findings.
  package var address = ""
  /// The id of the cluster that was backed up. Nil if there is no choice.
  package var cluster: String?
  /// The brokers of the new cluster. Empty unless the user has named them.
  package var brokers: [BrokerID] = []
  /// The settings of all new nodes. Empty unless the command has them.
  package var allNodes: [BrokerConfiguration] = []
  /// Whether to go on without objects that are missing or damaged.
  package var allowsLoss = false
  /// Whether the node may lack the old cluster's access control.
  package var allowsOpenAccess = false
  /// Whether the old objects may stay behind. With a `source`, they always do.
  package var makesCopy = false
  /// Whether to check the records of all tiered topics.
  package var readsAll = false
  /// How much of the tiered topics is checked otherwise. They stay in the bucket, and to read all may take days.
  var tieredBytes = 1 << 30
  /// Whether topics whose retention would delete records at once get an unlimited one.
  package var keepsExpired = false
  /// An id that no user has chosen. Nodes that have it take the old cluster's instead.
  package var madeUpID: String?

  let configuration: BrokerConfiguration
  let store: any ObjectStore
  let bench: Workbench

  /// - Parameter store: the bucket in the node's settings.
  package init(_ configuration: BrokerConfiguration, _ store: any ObjectStore, _ bench: Workbench) {
    self.configuration = configuration
    self.store = store
    self.bench = bench
  }

  package func run() throws -> RestoreFindings {
    if let findings = try checkDirectory() {
      bench.reportProgress("Node \(configuration.nodeID) is already restored")
      return findings
    }
    return try fill(from: plan(), mayPlanAgain: true)
  }

  /// Reads the whole backup, and returns what a restore would give. It writes nothing, and the cluster may run.
  ///
  /// - Parameter knowsNodes: false if the settings only say where the bucket is.
  package func check(knowsNodes: Bool = true) throws -> RestoreFindings {
    let backup = bucket(of: try sourceCluster(), in: source)
    var survey = try Survey(of: backup, for: backup)
    try survey.checkPartitions(copyingTo: nil, tieredBytes: .max)
    survey.checkSettings(newFile: configuration.values, keepsExpired: keepsExpired)
    let isInPlace = source == nil && !makesCopy
    if knowsNodes { survey.place(on: try newNodes(for: survey.backup, files: survey.files, isInPlace: isInPlace)) }
    let unfinished = survey.findings.partitions.filter { $0.completeAt == nil && survey.isBackedUp($0.name.topic) }
    survey.findings.unfinishedPartitions = unfinished.map(\.name)
    return survey.findings
  }

  /// Throws if the directory has data. Returns the findings if an earlier command has finished this node.
  package func checkDirectory() throws -> RestoreFindings? {
    let path = configuration.logDirectory
    let mark = BrokerConfiguration.restoreMark(in: path)
    // `rm -r DIRECTORY/*` leaves hidden files, and none of them has records.
    let content = try bench.files.list(path).filter { name in
      !name.hasPrefix(".") && name != "lost+found" && !"\(path)/\(name)".hasPrefix(mark)
    }
    if content.isEmpty || bench.files.exists(mark) { return nil }
    guard let own = try? LogDirectory(path: path, fileSystem: bench.files).properties(),
      let findings = try bucket(of: own.clusterID).catalog()?.findings,
      own.directoryID == findings.disk(of: configuration.nodeID), agrees(with: findings)
    else { throw RestoreRefusal.directoryNotEmpty(path: path) }
    return findings
  }

  /// - Parameter mayPlanAgain: whether a new plan may replace this one, if objects have gone bad and no node has it.
  private func fill(from first: RestorePlan, mayPlanAgain: Bool) throws -> RestoreFindings {
    var plan = first
    var directory = try RestoredDirectory(for: plan, configuration)
    for topic in plan.stored.topics {
      let partitions = plan.stored.partitions(of: topic).filter(directory.lacks)
      if !partitions.isEmpty { bench.reportProgress("Restoring \(topic.name) on node \(configuration.nodeID)") }
      for partition in partitions {
        do {
          try directory.add(partition, from: manifest(of: partition, in: plan))
        } catch let failure as ObjectFailure {
          try directory.writeMark()
          guard failure.isLasting else { throw failure }
          let others = try plan.restoredNodes().filter { $0 != configuration.nodeID }
          if others.isEmpty, mayPlanAgain { return try fill(from: replace(plan), mayPlanAgain: false) }
          let holder = others.first { partition.registration.replicas.contains($0) }
          try directory.add(partition, from: plan.repair(partition, holder: holder, allowsLoss: allowsLoss))
        }
      }
    }
    try directory.finish()
    return plan.findings
  }

  private func manifest(of partition: CatalogPartition, in plan: RestorePlan) throws -> Manifest {
    guard let manifest = try plan.bucket.manifest(of: partition.id) else { throw ObjectFailure.damaged("manifest") }
    guard manifest.writer == partition.registration.leaderEpoch else {
      throw RestoreRefusal.restoredClusterRuns(path: configuration.logDirectory)
    }
    return manifest
  }
}
