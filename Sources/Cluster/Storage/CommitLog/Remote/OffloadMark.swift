import Machine
import Primitives
import Records

/// A file in a partition's folder. It says that the log begins before its first segment, because older records are in a
/// bucket.
///
/// It is durable before any segment is removed, so a start can finish the removal.
struct OffloadMark {
  static let name = "records-in-bucket"

  /// The log's start when the mark was written.
  var start: Offset
  /// The base offset of the first segment that stays.
  var upTo: Offset
  /// The epochs of the records below `upTo`. No scan of the segments could find them again.
  var epochs: EpochCache
  /// A second copy of the producers' snapshot at `upTo`, for the same reason. A stored mark may lack it.
  var snapshot: [UInt8] = []

  /// Tells the snapshot from the numbers of the first line.
  private static let snapshotPrefix = "producers:"

  var bytes: [UInt8] {
    let text = "\(start) \(upTo) \(Self.snapshotPrefix)\(Base64.text(snapshot))\n\(epochs.checkpoint)"
    return Array("\(Self.checksum(text))\n\(text)".utf8)
  }

  private static func checksum(_ text: some StringProtocol) -> String {
    String(Array(text.utf8).withUnsafeBytes { CRC32C.checksum($0) }, radix: 16)
  }

  /// Nil if the folder has no mark. A damaged one means that everything before the first segment is in the bucket: a
  /// start that is too low is corrected later, but one that is too high would delete records there.
  static func read(in folder: String, _ files: any FileSystem) throws(LogError) -> OffloadMark? {
    let path = folder + "/" + name
    guard files.exists(path) else { return nil }
    let content = try io { () throws(FileError) in try files.contents(of: path, upTo: LogSegment.longestIndex) }
    let parts = String(decoding: content ?? [], as: UTF8.self).split(separator: "\n", maxSplits: 1)
    if parts.count == 2, parts[0] == checksum(parts[1]) {
      let lines = parts[1].split(separator: "\n", maxSplits: 1)
      let words = lines.first?.split(separator: " ") ?? []
      let numbers = words.compactMap { Int64($0) }
      let encoded = words.first { $0.hasPrefix(snapshotPrefix) }?.dropFirst(snapshotPrefix.count)
      let snapshot = encoded.flatMap { Base64.bytes(String($0)) } ?? []
      if numbers.count == 2, let epochs = lines.last.flatMap({ EpochCache(checkpoint: String($0)) }) {
        return OffloadMark(start: Offset(numbers[0]), upTo: Offset(numbers[1]), epochs: epochs, snapshot: snapshot)
      }
    }
    let names = try io { () throws(FileError) in try files.list(folder) }
    let first = names.compactMap { LogOpener.offset(of: $0, suffix: ".log") }.min() ?? .zero
    let text = (try? files.contents(of: folder + "/leader-epoch-checkpoint")).map {
      String(decoding: $0, as: UTF8.self)
    }
    var epochs = text.flatMap(EpochCache.init(checkpoint:)) ?? EpochCache()
    epochs.truncate(to: first)
    return OffloadMark(start: .zero, upTo: first, epochs: epochs)
  }

  /// Makes the folder's first segment begin at `upTo`. A crash may have left some older ones, with gaps between them.
  func removeOlderSegments(in folder: String, _ files: any FileSystem) throws(LogError) {
    let names = try io { () throws(FileError) in try files.list(folder) }
    for name in names {
      let base = [".log", ".index", ".timeindex", ".txnindex", ".snapshot"].lazy
        .compactMap { LogOpener.offset(of: name, suffix: $0) }.first
      guard let base, base < upTo else { continue }
      SegmentList(directory: folder, fileSystem: files).remove()
      try io { () throws(FileError) in try files.unlink(folder + "/" + name) }
    }
    let next = names.compactMap { LogOpener.offset(of: $0, suffix: ".log") }.filter { $0 >= upTo }.min()
    guard next != upTo else { return }
    if let next { try DamageNote(directory: folder, fileSystem: files).add(upTo..<next) }
    _ = try io { () throws(FileError) in try files.open(folder + "/" + LogSegment.name(upTo) + ".log", create: true) }
  }

  /// These epochs, followed by those that `local` has from `upTo` on.
  func epochs(followedBy local: EpochCache) -> EpochCache {
    var all = epochs
    if all.entries.isEmpty, let first = local.epoch(at: upTo) { all.assign(first, startOffset: upTo) }
    for entry in local.entries where entry.startOffset >= upTo {
      all.assign(entry.epoch, startOffset: entry.startOffset)
    }
    return all
  }
}

/// The first step of removing segments that are in a bucket: files that another thread makes durable.
///
/// Unchecked: it uses only files that the log's thread leaves alone meanwhile.
package struct OffloadDraft: @unchecked Sendable {
  let mark: OffloadMark
  /// Nil if the log has a snapshot at `upTo`.
  let producers: ProducerStateTable?
  let folder: String
  let generation: Int
  let files: any FileSystem

  var path: String { folder + "/" + OffloadMark.name + ".tmp" }
  var snapshotPath: String { folder + "/" + LogSegment.name(mark.upTo) + ".snapshot" }

  /// Before `PartitionLog.commit`.
  package func write() -> FileError? {
    do throws(FileError) {
      try LogDirectory(path: files.parent(of: folder), fileSystem: files).addBucketGuard()
      let file = try files.open(path, create: true)
      try file.truncate(to: 0)
      try file.write(bytes: mark.bytes, at: 0)
      try file.sync()
      for kept in [snapshotPath, folder + "/partition.metadata"] where files.exists(kept) {
        try files.open(kept, create: false).sync()
      }
      try files.syncDirectory(folder)
      return nil
    } catch { return error }
  }

  /// After `PartitionLog.commit`.
  package func sync() -> FileError? {
    do throws(FileError) { try files.syncDirectory(folder) } catch { return error }
    return nil
  }
}

/// Apache Kafka would start on logs without their first segments, and serve them as if they were whole. But it refuses
/// a directory with a folder that names no partition, and prints the folder's name.
extension LogDirectory {
  private var guardPath: String { path + "/records_are_in_a_bucket.run_streamsocial_log_download_first" }

  /// Whether some logs may have records that are only in a bucket.
  package var hasBucketGuard: Bool { fileSystem.exists(guardPath) }

  /// Also makes the partitions' folders durable.
  func addBucketGuard() throws(FileError) {
    try fileSystem.makeDirectory(guardPath)
    try fileSystem.syncDirectory(path)
  }

  /// A place for a log that is not complete yet.
  var downloadFolder: String { guardPath + "/download" }

  package func removeBucketGuard() throws(LogError) {
    guard hasBucketGuard else { return }
    try removeDownload()
    try io { () throws(FileError) in
      try fileSystem.removeDirectory(guardPath)
      try fileSystem.syncDirectory(path)
    }
  }

  func removeDownload() throws(LogError) {
    guard fileSystem.exists(downloadFolder) else { return }
    try LogDirectory(path: guardPath, fileSystem: fileSystem).removeFolder(named: "download")
  }
}
