import Machine
import Primitives

/// `cp`, `tar` and `rsync` do not fsync. The recovery points and the clean-shutdown mark of a copy describe the
/// original's disk, so copied files must be made durable before anything relies on them.
extension LogDirectory {
  /// Makes the whole directory durable.
  package func syncAfterCopy() throws(LogError) {
    if flaw("a copied directory is not synced") { return }
    let folders = try partitions().filter { $0.state == .live }
    guard !folders.isEmpty else { return }
    // This is faster than one file at a time, and includes the parent directories. Only fsync reports errors reliably.
    fileSystem.writeBackFileSystem(of: path)
    try io { () throws(FileError) in
      for folder in folders { try fileSystem.syncFiles(in: "\(path)/\(folder.name)") }
      try fileSystem.syncFiles(in: path)
    }
  }

  /// Makes one log durable if a segment that counts as flushed is newer than the recovery point checkpoint.
  package func syncIfCopied(_ log: PartitionLog, wasCleanShutdown: Bool) throws(LogError) {
    guard log.recoveryPoint > .zero else { return }
    let checkpointedAt = fileSystem.lastWrite(to: "\(path)/\(Checkpoint.recoveryPoint.rawValue)") ?? 0
    let isCopy = log.segments.contains { segment in
      guard segment.baseOffset < log.recoveryPoint else { return false }
      let createdAt = (fileSystem.birth(of: segment.file.path) ?? 0) / 1_000_000
      let writtenAt = wasCleanShutdown ? fileSystem.lastWrite(to: segment.file.path) ?? 0 : 0
      return max(createdAt, writtenAt) > checkpointedAt
    }
    guard isCopy else { return }
    try io { () throws(FileError) in
      try fileSystem.syncFiles(in: log.directory)
      try fileSystem.syncDirectory(path)
    }
  }
}
