import CommitLog
import Consensus
import LogStore
import Machine
import NodeConfiguration
import Primitives
import Quorum
import Wire

/// A node's directory at its start: whose it is, how the last process ended, and the metadata in it.
struct NodeDirectory {
  let configuration: BrokerConfiguration
  let log: Logger
  let clusterID: String
  let id: UUID128
  /// Whether the metadata's files show that they were copied. Those of a disk's snapshot do not.
  let isCopy: Bool
  /// The copy's `cleanEpoch`, or `none`, if the directory was restored since the broker last registered. Deleting
  /// `quorum-state` declares a restored snapshot.
  let restoredEpoch: BrokerEpoch?
  /// The broker's epoch at its last shutdown. Nil if that was not clean.
  let cleanEpoch: BrokerEpoch?
  /// For files that may use the disk's reserve: all but the partitions' logs.
  let files: any FileSystem
  let stateFile: QuorumStateFile
  let metadataLog: MetadataLog
  let committed: CommittedCheckpoint
  /// The voters until the log names some.
  let voters: [QuorumVoter]
  private let reserve: DiskReserve
  private let directory: LogDirectory

  /// The directory must exist and belong to no other node.
  init(_ configuration: BrokerConfiguration, on machine: Machine, random seed: inout RandomSource, log: Logger) throws {
    let (loop, path) = (machine.control, configuration.logDirectory)
    guard !machine.files.exists(Self.removalMark(in: path)) else {
      throw ConfigurationError(
        "the node in \(path) was removed from its cluster. To use this machine again, empty that folder, delete the "
          + "node's settings, and run `streamsocial join`. To keep the id, empty it and run "
          + "`streamsocial nodes admit \(configuration.nodeID)`")
    }
    guard !machine.files.exists(BrokerConfiguration.restoreMark(in: path)) else {
      throw ConfigurationError("the restore of \(path) was interrupted; run `streamsocial restore` again")
    }
    let reserve = DiskReserve(machine.files, in: path)
    if let missing = reserve.missingToStart {
      throw ConfigurationError(
        "the disk of \(path) is full; free at least \(missing) bytes on it, then start the broker again")
    }
    let files = reserve.files(forLogs: false)
    let directory = LogDirectory(path: path, fileSystem: files)
    for obstacle in directory.setAsideObstacles() {
      log.warn("renamed, because a file needs this name", "path=\"\(obstacle)\"")
    }
    let clusterID = try configuration.clusterID(in: directory, files, random: seed, log)
    let metadataPath = "\(path)/\(QuorumWire.topic)-0"
    let stateFile = QuorumStateFile(
      path: "\(metadataPath)/quorum-state", files: files, voters: configuration.voters.map(\.id),
      clusterID: clusterID)
    // Before `open`, which writes this cluster's name into a directory that has none.
    try stateFile.checkCluster()
    let owner = try? directory.properties()
    let isOwn = owner?.clusterID == clusterID && owner?.nodeID == configuration.nodeID
    id = try directory.open(
      clusterID: clusterID, nodeID: configuration.nodeID, newDirectoryID: .random(using: &seed)
    ).directoryID
    let committed = CommittedCheckpoint(in: path, files)
    self.committed = committed
    if committed.offsetAtStart > .zero, !files.exists(metadataPath), Self.isSoleVoter(configuration, files) {
      throw Self.soleVoterRefusal(metadataPath, "is missing")
    }
    // Apache Kafka compacts and deletes segments without changing their lists.
    if stateFile.isApacheKafkas { try directory.forgetBoot() }
    // Before `quorum-state` is rewritten, which removes the evidence of a copy.
    if !stateFile.isOriginal { try directory.syncAfterCopy() }
    let isCopy = stateFile.isCopy
    self.isCopy = isCopy
    let isRestored = isCopy || (!stateFile.exists && committed.offsetAtStart > .zero && files.exists(metadataPath))
    if isCopy || (!isOwn && stateFile.exists) {
      log.warn(
        isCopy ? "metadata was copied or restored, and may be old" : "metadata may be another node's",
        "next=\"it is compared with the other voters'\"")
      // Somebody may have copied the files while the broker wrote them.
      if !isCopy || !directory.hasCleanShutdown { try directory.forgetBoot() }
      // A copy stays recognizable, so it is marked after its voters are checked.
      if !isCopy { try stateFile.markIncomplete() }
    }
    let cleanEpoch = try directory.takeCleanShutdown()
    restoredEpoch = isRestored ? cleanEpoch ?? BrokerEpoch.none : try directory.restoredEpoch()
    // The epoch follows when the logs have proved complete. Their recovery may remove the signs of damage.
    if restoredEpoch != nil, configuration.roles.isBroker { try directory.markRestored(epoch: .none) }
    log.info("starting", "cluster=\(clusterID) directory=\"\(path)\" clean_shutdown=\(cleanEpoch != nil)")

    let metadataName = TopicPartition(QuorumWire.topic, PartitionID(0))
    if let obstacle = directory.clearPlace(of: metadataName) {
      log.warn("renamed, because a folder belongs in this place", "path=\"\(obstacle)\"")
    }
    if !files.exists(metadataPath) { try directory.createFolder(of: metadataName, topicID: .metadataTopic) }
    // The last process may have ended between a rename and the fsync of its directory.
    if cleanEpoch == nil { for folder in [metadataPath, path] { try files.syncDirectory(folder) } }
    let newestEpoch = isCopy ? nil : try stateFile.newestEpoch()
    let metadataLog = try Self.openMetadataLog(
      configuration, stateFile, files, wasCleanShutdown: cleanEpoch != nil, isCopy: isCopy, on: loop)
    if configuration.roles.isController, metadataLog.voters == nil {
      try stateFile.checkVoters(of: configuration.nodeID, hasRecords: metadataLog.endOffset > .zero)
      try stateFile.backUpVoters()
    }
    // `renew` stores the configured voters, so it needs the check.
    if isCopy { try stateFile.markIncomplete() } else if configuration.roles.isController { try stateFile.renew() }
    if let damage = metadataLog.damage {
      log.warn("metadata log was damaged, and is copied again from the quorum's leader", "reason=\"\(damage)\"")
    }
    if metadataLog.endOffset < committed.offsetAtStart {
      let problem = "ends at offset \(metadataLog.endOffset), below the committed offset \(committed.offsetAtStart)"
      if Self.isSoleVoter(configuration, files) { throw Self.soleVoterRefusal(metadataPath, problem) }
      log.warn("metadata log \(problem)", "next=\"the node waits for a controller that has these records\"")
      try stateFile.markIncomplete()
    }
    // A broker alone stores neither epochs nor records durably. If it becomes a controller, it must not rely on them.
    if !configuration.roles.isController, try stateFile.read()?.isIncomplete != true { try stateFile.markIncomplete() }
    voters = configuration.voters.isEmpty ? metadataLog.formattedVoters : configuration.voters
    if let newestEpoch, metadataLog.lastEpoch > newestEpoch {
      log.warn(
        "quorum-state is older than the metadata log, so votes may be missing",
        "epoch=\(newestEpoch) next=\"the metadata is compared with the other voters'\"")
      try stateFile.markIncomplete()
    }
    (self.configuration, self.log, self.clusterID, self.cleanEpoch) = (configuration, log, clusterID, cleanEpoch)
    (self.files, self.reserve, self.directory) = (files, reserve, directory)
    (self.stateFile, self.metadataLog) = (stateFile, metadataLog)
  }

  /// Corrupt metadata is dropped and fetched from the other voters. A sole voter has none, so it refuses to start.
  private static func openMetadataLog(
    _ configuration: BrokerConfiguration, _ stateFile: QuorumStateFile, _ files: any FileSystem, wasCleanShutdown: Bool,
    isCopy: Bool, on loop: any Loop
  ) throws -> MetadataLog {
    let path = "\(configuration.logDirectory)/\(QuorumWire.topic)-0"
    // Without the fsynced offset, corruption cannot be told from the torn write of a crash.
    let refusesLoss = isSoleVoter(configuration, files) && SyncedMark(in: path, files).read() != nil
    let refusal = FileError(.inputOutput, operation: "recovery", path: path)
    do {
      return try MetadataLog(
        directory: path, files: files, wasCleanShutdown: wasCleanShutdown, wallClock: { loop.wallClock },
        newestEpoch: isCopy ? nil : stateFile.newestEpoch(),
        beforeLoss: { () throws(FileError) in
          if refusesLoss { throw refusal }
          try stateFile.markIncomplete()
        })
    } catch LogError.file(refusal) {
      throw soleVoterRefusal(path, "is corrupt")
    }
  }

  private static func isSoleVoter(_ configuration: BrokerConfiguration, _ files: any FileSystem) -> Bool {
    configuration.voters.map(\.id) == [configuration.nodeID] && configuration.bootstrapServers.count <= 1
      && configuration.founderNotePath.map(files.exists) != true
  }

  private static func soleVoterRefusal(_ path: String, _ problem: String) -> ConfigurationError {
    ConfigurationError(
      "the metadata log in \(path) \(problem), and no other controller has a replica. " + CommittedCheckpoint.advice)
  }

  /// The file that a node leaves when it is removed from its cluster. Supervisors look for it, too.
  static func removalMark(in directory: String) -> String { directory + "/removed" }

  /// Opens the partitions' logs, and recovers those that were not closed cleanly.
  func openLogs(on machine: Machine, random: RandomSource) throws(LogError) -> LogStore {
    // A disk that is detached and mounted again loses the page cache, too.
    let boot: String? = machine.boot.map { boot in machine.mount.map { "\(boot)/\($0)" } ?? boot }
    // Logs may use a quarter of the files and sockets that the process may have open.
    let storage = LogStore(
      directory: directory, files: reserve.files(forLogs: true),
      openFiles: OpenFiles(limit: min(machine.control.descriptorLimit / 4, 1 << 16)), reserve: reserve,
      nodeID: configuration.nodeID, configuration: configuration.sources, wasCleanShutdown: cleanEpoch != nil,
      boot: boot, random: random, log: log)
    try storage.load(wallClock: machine.control.wallClock)
    return storage
  }
}
