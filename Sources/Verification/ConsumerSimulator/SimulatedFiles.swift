import Database
import Primitives
import SQLiteResults
import Sinks

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// Real SQLite files, which can return to their state at any step of a write.
final class SimulatedFiles: SimulatedStore {
  private let sink: Sink
  private let root: String
  private var directory: String
  private var random: RandomSource
  /// The number of steps until the next crash. `snapshot` is the copy of the files from that moment.
  private var fuse: Int?
  private var snapshot: String?
  private var snapshots = 0

  init(_ sink: Sink, seed: UInt64) {
    self.sink = sink
    random = RandomSource(seed: seed).stream("files")
    root = Self.newFolder()
    directory = "\(root)/0"
  }

  /// It is in memory if possible, because this does not test the disk.
  static func newFolder() -> String {
    let manager = FileManager.default
    let base = manager.fileExists(atPath: "/dev/shm") ? "/dev/shm" : manager.temporaryDirectory.path
    return "\(base)/streamsocial-sinks-\(UUID().uuidString)"
  }

  deinit { try? FileManager.default.removeItem(atPath: root) }

  var hasCrashed: Bool { snapshot != nil }
  /// A file changes its generation without its writer.
  var isReplaced: Bool { false }

  func writer() -> any ResultWriter {
    let writer = FileWriter(sink, counts: MemoryLog.counts, directory: directory)
    writer.onStep = { [unowned self] in crashMaybe() }
    return writer
  }

  func planCrash(after steps: Int?) { fuse = steps }
  func upkeep() {}

  func rebuild() {
    // After a power loss, a file may have no tables yet.
    _ = try? PartitionFile.rebuild(sink, in: directory)
  }

  func moveCursor(of partition: PartitionName, to offset: Int64) throws {
    guard let path = try? Verdict.newestFile(sink, partition, in: directory),
      FileManager.default.fileExists(atPath: path)
    else { return }
    let connection = try Connection(path: path, .write)
    if try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'cursor'") == 1 {
      try connection.execute("UPDATE cursor SET next = \(offset), tail = NULL")
    }
  }

  func violation(_ partitions: [PartitionName], _ log: MemoryLog) throws -> String? {
    try partitions.reduce(nil) { try $0 ?? Verdict.violation(sink, $1, log, in: directory) }
  }

  /// The files return to the snapshot, or stay as they are if there is none.
  func crash(losesCommits: Bool, endProcesses: () -> Void) throws {
    let files = snapshot ?? copyFiles()
    (snapshot, fuse) = (nil, nil)
    endProcesses()
    try? FileManager.default.removeItem(atPath: directory)
    directory = files
    if losesCommits { try damageLogs() }
  }

  /// Called between any two steps of the files.
  private func crashMaybe() {
    guard let left = fuse else { return }
    fuse = left > 0 ? left - 1 : nil
    if left == 0 { snapshot = copyFiles() }
  }

  /// Copies the databases and their logs in their present state. SQLite creates the log's index (`-shm`) again.
  /// (Copying would release the locks of other processes, but there are none.)
  private func copyFiles() -> String {
    snapshots += 1
    let target = "\(root)/\(snapshots)"
    let manager = FileManager.default
    try? manager.createDirectory(atPath: "\(target)/\(sink.rawValue)", withIntermediateDirectories: true)
    for name in (try? manager.contentsOfDirectory(atPath: "\(directory)/\(sink.rawValue)")) ?? []
    where !name.hasSuffix("-shm") {
      try? manager.copyItem(
        atPath: "\(directory)/\(sink.rawValue)/\(name)", toPath: "\(target)/\(sink.rawValue)/\(name)")
    }
    return target
  }

  /// After a power loss, only a part of the unsynced data may exist. So each database's log ends at any position, or
  /// lacks a page.
  private func damageLogs() throws {
    let folder = "\(directory)/\(sink.rawValue)"
    for name in try FileManager.default.contentsOfDirectory(atPath: folder).sorted() where name.hasSuffix("-wal") {
      var data = try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(name)"))
      if data.isEmpty { continue }
      let place = Int(random.next() % UInt64(data.count))
      if random.chance(0.5) {
        data = data.prefix(place)
      } else {
        data.replaceSubrange(place..<min(data.count, place + 4096), with: Data(count: min(4096, data.count - place)))
      }
      try data.write(to: URL(fileURLWithPath: "\(folder)/\(name)"))
    }
  }
}
