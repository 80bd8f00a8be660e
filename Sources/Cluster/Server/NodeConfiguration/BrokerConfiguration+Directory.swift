import CommitLog
import Consensus
import Machine
import Primitives
import Quorum
import Wire

extension BrokerConfiguration {
  /// Declares that this node's metadata is complete, although its disk looks new. For operators who are sure: in a new
  /// cluster with a missing machine, or if nothing else is left of the cluster. The node must not be running.
  package func declareMetadataComplete(files: any FileSystem, random: RandomSource) throws {
    let directory = LogDirectory(path: logDirectory, fileSystem: files)
    let id = try clusterID(in: directory, files, random: random, nil)
    try declareMetadataComplete(of: id, files: files, random: random)
  }

  /// The file that keeps a node from starting until its restore is complete.
  package static func restoreMark(in directory: String) -> String { directory + "/restore-is-incomplete" }

  /// A restore may give a node another id than its settings have.
  package func declareMetadataComplete(of clusterID: String, files: any FileSystem, random: RandomSource) throws {
    let directory = LogDirectory(path: logDirectory, fileSystem: files)
    var random = random
    let folder = "\(logDirectory)/\(QuorumWire.topic)-0"
    let file = QuorumStateFile(
      path: "\(folder)/quorum-state", files: files, voters: voters.map(\.id), clusterID: clusterID)
    try file.checkCluster()
    _ = try directory.open(
      clusterID: clusterID, nodeID: nodeID, newDirectoryID: .random(using: &random))
    if !file.isOriginal { try directory.syncAfterCopy() }
    if !files.exists(folder) {
      try directory.createFolder(of: TopicPartition(QuorumWire.topic, PartitionID(0)), topicID: .metadataTopic)
    }
    // This comes before `quorum-state` exists, because a missing log next to that file counts as damage.
    let log = try MetadataLog(
      directory: folder, files: files, wasCleanShutdown: false, wallClock: { 0 }, beforeLoss: {})
    // Deleting the file before this declaration is the last resort if the other voters are gone for good.
    if log.voters == nil, file.exists { try file.checkVoters(of: nodeID, hasRecords: log.endOffset > .zero) }
    try log.declareComplete()
    try CommittedCheckpoint(in: directory.path, files).lower(to: log.endOffset)
    var state = try file.read() ?? QuorumState()
    if log.lastEpoch > state.epoch { state = QuorumState(epoch: log.lastEpoch) }
    state.isIncomplete = false
    try file.write(state)
  }

  /// The id of the node's cluster: from the settings, or else from its directory. A new node that is its whole
  /// cluster chooses one.
  package func clusterID(
    in directory: LogDirectory, _ files: any FileSystem, random: RandomSource, _ log: Logger?
  ) throws -> String {
    var found: LogDirectory.Properties?
    do throws(LogError) { found = try directory.properties() } catch {
      guard let log, case .malformedFile(let file, let reason) = error else { throw error }
      log.warn("file is damaged, and is written again", "file=\"\(file)\" reason=\"\(reason)\"")
    }
    if let id = clusterID ?? found?.clusterID { return id }
    if let id = try FounderNote(at: founderNotePath, files)?.clusterID ?? newClusterID { return id }
    if voters.map(\.id) == [nodeID], bootstrapServers.isEmpty, !files.exists("\(logDirectory)/\(QuorumWire.topic)-0") {
      var random = random.stream("cluster")
      return UUID128.random(using: &random).description
    }
    throw ConfigurationError(
      "\(logDirectory) does not name a cluster and cluster.id is not set; give all nodes of the cluster the same "
        + "cluster.id")
  }
}
