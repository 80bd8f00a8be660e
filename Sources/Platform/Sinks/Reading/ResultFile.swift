import Database
import Social

/// One partition's results, open for reading. This works while the consumer writes, and also if it is dead.
final class ResultFile {
  let partition: PartitionName
  let generation: Int
  /// A damaged file is deleted, and the new one may have the same name.
  let inode: UInt64
  let connection: Connection
  /// The topic's number of partitions. It never changes.
  let partitions: Int32
  /// Compiled statements.
  private var statements: [String: Statement] = [:]

  /// Nil if there are no tables yet, or if the generation is not ready for readers.
  init?(_ folder: SinkDirectory, _ partition: PartitionName, generation: Int) throws(DatabaseError) {
    self.partition = partition
    self.generation = generation
    // Before opening: if the file is replaced in between, this only causes another opening.
    inode = folder.inode(partition, generation: generation)
    connection = try Connection(path: folder.file(partition, generation: generation), .read)
    guard let cursor = try Cursor.read(connection), cursor.isReady else { return nil }
    if try Migration.isNeeded(connection) {
      // The consumer may be dead, or wait for its cluster.
      try Migration.run(on: Connection(path: connection.path, .write), folder.sink, partition, folder)
    }
    partitions = Int32(clamping: cursor.partitions)
    try connection.execute("PRAGMA cache_size = -\(Self.cacheKilobytes(partitions))")
  }

  /// The memory for one file. All partitions of a topic share 6 MiB, so more partitions do not need more memory.
  private static func cacheKilobytes(_ partitions: Int32) -> Int32 { min(2048, max(128, 6144 / max(1, partitions))) }

  func cursor() throws(DatabaseError) -> Cursor? { try Cursor.read(statement(Cursor.query)) }

  func statement(_ sql: String) throws(DatabaseError) -> Statement {
    if let statement = statements[sql] { return statement }
    let statement = try connection.prepare(sql)
    statements[sql] = statement
    return statement
  }
}

/// The newest ready generation of each partition of a sink. `SocialReader` allows only one thread at a time to use this
/// object, with its connections and statements.
final class ResultFiles: @unchecked Sendable {
  private let folder: SinkDirectory
  private var open: [PartitionName: ResultFile] = [:]

  init(_ directory: String, _ sink: Sink) { folder = SinkDirectory(directory, sink) }

  /// Calls `body` with the files in the order of their names. Each file shows one consistent state. The transactions
  /// end with `body`, because open ones would prevent SQLite from emptying its logs. `partitions`: nil for all.
  func read<Result>(
    only partitions: Set<PartitionName>?, _ body: ([ResultFile]) throws(DatabaseError) -> Result
  ) throws(DatabaseError) -> Result {
    try refresh()
    let files = open.values.filter { partitions?.contains($0.partition) ?? true }.sorted { $0.partition < $1.partition }
    defer { for file in files { file.connection.rollBack() } }
    for file in files { try file.connection.execute("BEGIN") }
    return try body(files)
  }

  private func refresh() throws(DatabaseError) {
    let found = try folder.generations()
    for (partition, generations) in found {
      for generation in generations {
        if let file = open[partition], file.generation == generation,
          file.inode == folder.inode(partition, generation: generation)
        {
          break
        }
        // If a file cannot be opened, it was just created or deleted, so try an older one.
        if let file = try? ResultFile(folder, partition, generation: generation) {
          open[partition] = file
          break
        }
      }
    }
    for partition in open.keys where found[partition] == nil { open[partition] = nil }
  }
}

extension [ResultFile] {
  /// The file with all actions of a user. Nil if it does not exist.
  func file(ofUser user: UserID) -> ResultFile? {
    first {
      $0.partition.topic == .userActions
        && $0.partition.partition == user.partition(of: $0.partitions)
    }
  }
}
