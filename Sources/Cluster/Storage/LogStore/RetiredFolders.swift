import CommitLog
import Machine
import Primitives
import Settings

/// Folders of logs that this node no longer uses. Their files are removed on another thread.
final class RetiredFolders {
  /// Folders that were set aside, because the metadata does not know their partitions.
  var strays = StrayFolders()
  /// Folders of deleted logs, already renamed. They are removed in this order.
  private var deleted: [(due: Instant, name: TopicPartition, folder: String)] = []
  /// How long stray folders are kept, in milliseconds.
  private let strayRetention: Int64
  private let directory: LogDirectory
  private let log: Logger
  /// Without a loop, nothing is removed.
  var loop: (any Loop)?

  init(_ directory: LogDirectory, _ configuration: SettingSources, _ log: Logger) {
    self.directory = directory
    self.log = log
    strayRetention = Int64(configuration.integer(.streamsocialStrayRetentionMs))
  }

  /// Renames a partition's folder at once, and removes its files a second later. If the machine loses power before the
  /// new name is durable, the next start finds a log that the metadata does not know.
  func delete(_ name: TopicPartition, unique: UUID128, at now: Instant) throws(LogError) {
    let folder = try directory.markDeleted(name, unique: unique, durable: false)
    deleted.append((now + .seconds(1), name, folder))
  }

  /// Renames a partition's folder and keeps it. Returns the new name.
  func setAside(
    _ name: TopicPartition, topicID: TopicID, unique: UUID128, wallClock: Int64
  ) throws(LogError) -> String {
    let folder = try directory.setAside(name, unique: unique, now: wallClock)
    strays.add(
      LogDirectory.PartitionFolder(
        name: folder, partition: name, state: .stray, topicID: topicID, strayedAt: wallClock))
    return folder
  }

  /// Removes the files of logs that were deleted at least a second ago.
  ///
  /// - Parameter prepare: runs first. It also gets the logs that are not due yet, so that one write serves many.
  func removeDeleted(at now: Instant, prepare: (Set<TopicPartition>) -> Void) {
    let due = deleted.prefix { $0.due <= now }.map(\.folder)
    guard !due.isEmpty else { return }
    prepare(Set(deleted.map(\.name)))
    deleted.removeFirst(due.count)
    remove(due)
  }

  /// Removes stray folders whose retention has ended.
  func removeOldStrays(wallClock: Int64) {
    let old = strays.takeOld(now: wallClock, retention: strayRetention)
    guard !old.isEmpty else { return }
    for folder in old { log.warn("stray folder removed", "folder=\(folder) retention_ms=\(strayRetention)") }
    remove(old)
  }

  private func remove(_ folders: [String]) {
    let removal = FolderRemoval(directory: directory, folders: folders)
    guard let loop else { return }
    let log = log
    loop.offload {
      removal.perform()
    } then: { failures in
      for (folder, reason) in failures { log.warn("folder cannot be removed", "folder=\(folder) reason=\"\(reason)\"") }
    }
  }
}

/// Removes folders on another thread. Unchecked: the directory has only a path and the file system.
private struct FolderRemoval: @unchecked Sendable {
  let directory: LogDirectory
  let folders: [String]

  /// Returns the folders that could not be removed, with the reasons.
  func perform() -> [(folder: String, reason: String)] {
    folders.compactMap { folder in
      do throws(LogError) {
        try directory.removeFolder(named: folder)
        return nil
      } catch {
        return (folder, "\(error)")
      }
    }
  }
}
