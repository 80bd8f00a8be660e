import CommitLog
import Machine
import Primitives

/// The plan for the log of a new partition, which another thread creates.
///
/// Unchecked: the directory and the file system have nothing but a path, and only one thread at a time uses the log.
package struct NewLog: @unchecked Sendable {
  package let id: TopicIDPartition
  package let name: TopicPartition
  let config: LogConfig
  let directory: LogDirectory
  let files: any FileSystem
  let log: Logger
  /// The partition's log, if it was found at the start. Its topic requires a sync before anybody is told about the
  /// recovered records.
  var found: PartitionLog?
  /// Whether the partition may have had a log with records when the broker started.
  var hasLostItsEnd = false
  /// The partition's folder, if it was set aside because the metadata did not know the partition.
  var stray: String?

  /// The created log, or the error.
  package struct Made: @unchecked Sendable {
    package var plan: NewLog
    package var result: Result<PartitionLog, LogError>
  }

  package func make(wallClock: Int64) -> Made {
    var result = opened(wallClock: wallClock)
    if case .failure = result, let obstacle = directory.clearPlace(of: name) {
      log.warn("renamed, because a folder belongs in this place", "path=\"\(obstacle)\"")
      result = opened(wallClock: wallClock)
    }
    return Made(plan: self, result: result)
  }

  /// Creates the folder, `partition.metadata` and the first segment. If the folder is already there, a power loss has
  /// left it without its topic's id. Then its records are kept as recovery finds them.
  private func opened(wallClock: Int64) -> Result<PartitionLog, LogError> {
    do throws(LogError) {
      if let found {
        found.config = config
        try found.flush()
        return .success(found)
      }
      let folder = directory.folder(of: name)
      if let owner = try directory.owner(of: name), owner != id.topic {
        // The log of a deleted topic could not be removed. Its records must not appear in this one.
        let aside = try directory.setAside(name, unique: owner, now: wallClock)
        self.log.warn("log of another topic quarantined", "partition=\(name) folder=\(aside)")
      }
      if let stray, !files.exists(folder), files.exists(directory.path + "/" + stray) {
        try directory.takeBack(stray, as: name)
      }
      let isNew = !files.exists(folder)
      try directory.createFolder(of: name, topicID: id.topic, durable: false)
      let log =
        isNew
        ? try PartitionLog.create(directory: folder, config: config, fileSystem: files, now: wallClock)
        : try PartitionLog.open(
          directory: folder, config: config, fileSystem: files, recoveryPoint: .zero, logStartOffset: nil,
          wasCleanShutdown: false, recovery: LogRecovery(keepsGaps: true, repairs: true), now: wallClock)
      // The folder may belong to an earlier topic of the same name.
      if !isNew { log.doubtfulFrom = log.logStartOffset }
      if hasLostItsEnd { log.hasLostItsEnd = true }
      return .success(log)
    } catch {
      return .failure(error)
    }
  }
}
