import Machine
import Primitives

/// Puts the records that are only in a bucket back before the segments of a log that is not open.
///
/// The mark is removed last. If the download is interrupted, the next start removes what it has added.
package struct LogDownload {
  /// The offsets that the folder lacks.
  package let missing: Range<Offset>
  package var epochs: EpochCache { mark.epochs }
  private let mark: OffloadMark
  private let directory: LogDirectory
  private let name: TopicPartition
  private var folder: String { directory.folder(of: name) }
  private var files: any FileSystem { directory.fileSystem }

  /// Nil if the log has no mark.
  package init?(_ name: TopicPartition, in directory: LogDirectory) throws(LogError) {
    guard let mark = try OffloadMark.read(in: directory.folder(of: name), directory.fileSystem) else { return nil }
    (self.mark, self.directory, self.name) = (mark, directory, name)
    let start = max(mark.start, (try? directory.read(.logStart))?[name] ?? .zero)
    missing = min(start, mark.upTo)..<mark.upTo
  }

  /// An empty log in another place. Append the missing batches to it as a follower.
  package func begin(at start: Offset, now: Int64) throws(LogError) -> PartitionLog {
    try mark.removeOlderSegments(in: folder, files)
    try directory.removeDownload()
    try io { () throws(FileError) in
      try directory.addBucketGuard()
      try files.makeDirectory(directory.downloadFolder)
    }
    var config = LogConfig()
    config.segmentMs = .max
    let log = try PartitionLog.create(directory: directory.downloadFolder, config: config, fileSystem: files, now: now)
    try log.truncateFully(startingAt: start, now: now)
    return log
  }

  /// Moves the segments of that log into the partition's folder.
  package func finish(with log: PartitionLog) throws(LogError) {
    try log.close(clean: true)
    var starts = (try? directory.read(.logStart)) ?? [:]
    let start = max(log.logStartOffset, starts[name] ?? .zero)
    starts[name] = start
    try directory.write(.logStart, starts)
    let stored = try directory.text(name.description + "/leader-epoch-checkpoint").flatMap(EpochCache.init(checkpoint:))
    var epochs = mark.epochs(followedBy: stored ?? EpochCache())
    epochs.advanceStart(to: start)
    try io { () throws(FileError) in
      for file in try files.list(log.directory) where log.sizeInBytes > 0 {
        guard let base = Int64(file.prefix(20)), Offset(base) < mark.upTo else { continue }
        try files.rename(log.directory + "/" + file, to: folder + "/" + file)
      }
      // Without a sound file, the next start finds the epochs in the segments.
      if stored != nil {
        try files.replace(folder + "/leader-epoch-checkpoint", with: Array(epochs.checkpoint.utf8), durable: true)
      }
      try files.syncDirectory(folder)
      try files.unlink(folder + "/" + OffloadMark.name)
      try files.syncDirectory(folder)
    }
    try directory.removeDownload()
  }
}
