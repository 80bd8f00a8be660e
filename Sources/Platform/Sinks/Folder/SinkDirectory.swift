import Database
import Libc
import PosixFiles
import Social

/// One partition of one topic, for example `user-actions-1`.
public struct PartitionName: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var topic: SocialTopic
  public var partition: Int32

  public init(_ topic: SocialTopic, _ partition: Int32) {
    self.topic = topic
    self.partition = partition
  }

  /// Parses `user-actions-1`. Nil if there is no such topic.
  public init?(_ text: some StringProtocol) {
    guard let dash = text.lastIndex(of: "-"), let topic = SocialTopic(name: text[..<dash]),
      let partition = Int32(text[text.index(after: dash)...]), partition >= 0
    else { return nil }
    self.init(topic, partition)
  }

  public var description: String { "\(topic.name)-\(partition)" }

  public func hash(into hasher: inout Hasher) { hasher.combine(partition &* 4 &+ Int32(topic.rawValue)) }

  public static func < (a: PartitionName, b: PartitionName) -> Bool {
    (a.topic.rawValue, a.partition) < (b.topic.rawValue, b.partition)
  }
}

/// The folder with a sink's files, for example `DIRECTORY/search-index/user-actions-1.3.db`, where 3 is the generation.
///
/// Files are never renamed, because SQLite's log beside them would then belong to another database.
public struct SinkDirectory: Sendable {
  package let directory: String
  package let sink: Sink
  package var path: String { "\(directory)/\(sink.rawValue)" }

  package init(_ directory: String, _ sink: Sink) { (self.directory, self.sink) = (directory, sink) }

  package func sibling(_ sink: Sink) -> SinkDirectory { SinkDirectory(directory, sink) }

  package func file(_ partition: PartitionName, generation: Int) -> String { "\(path)/\(partition).\(generation).db" }

  /// Distinguishes a file from a later one with the same name. 0 if there is none.
  package func inode(_ partition: PartitionName, generation: Int) -> UInt64 {
    PosixFileSystem().serial(of: file(partition, generation: generation)) ?? 0
  }

  /// Changes when a file is created or removed. Nil just after that, because file systems keep coarse times.
  package var stamp: Int64? { PosixFileSystem().lastWrite(to: path).flatMap { $0 / 1000 < Int64(time(nil)) - 2 ? $0 : nil } }

  /// Creates the folder if it is missing.
  package func create() { Self.create(path) }

  /// Creates a folder and its parents if they are missing. Errors show later, when a file in it is opened.
  public static func create(_ path: String) { try? PosixFileSystem().makeDirectories(path) }

  /// Makes a new file's name outlive a power cut. False if that fails, and then `errno` says why.
  package static func syncName(of file: String) -> Bool { (try? PosixFileSystem().syncName(of: file)) != nil }

  /// The names of all files. Throws if the folder cannot be read. If that counted as empty, everything would be
  /// rebuilt.
  func names() throws(DatabaseError) -> [String] {
    do { return try PosixFileSystem().list(path) } catch {
      if error.code == ENOENT { return [] }
      throw DatabaseError.unreadable(path, reason: errorText(error.code))
    }
  }

  /// The generations of each partition, the newest first.
  package func generations() throws(DatabaseError) -> [PartitionName: [Int]] {
    var found: [PartitionName: [Int]] = [:]
    for name in try names() {
      if let (partition, generation) = Self.parse(name) { found[partition, default: []].append(generation) }
    }
    return found.mapValues { $0.sorted(by: >) }
  }

  package func generations(of partition: PartitionName) throws(DatabaseError) -> [Int] { try generations()[partition] ?? [] }

  package func remove(_ partition: PartitionName, generation: Int) {
    Self.removeDatabase(file(partition, generation: generation))
  }

  package static func removeDatabase(_ file: String) {
    // Delete the database first, because the other two files have no meaning without it.
    for suffix in ["", "-wal", "-shm"] { unlink(file + suffix) }
  }

  static func parse(_ name: String) -> (PartitionName, Int)? {
    let parts = name.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 3, parts[2] == "db", let generation = Int(parts[1]), generation > 0,
      let partition = PartitionName(parts[0])
    else { return nil }
    return (partition, generation)
  }
}
