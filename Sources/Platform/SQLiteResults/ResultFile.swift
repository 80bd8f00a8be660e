import Database
import Sinks
import Social

/// One partition's results, open for reading. This works while the consumer writes, and also if it is dead.
final class ResultFile {
  /// Hashing a whole statement takes about as long as running it, and few have the same length.
  private struct StatementKey: Hashable {
    let sql: String

    func hash(into hasher: inout Hasher) { hasher.combine(sql.utf8.count) }
  }

  let partition: PartitionName
  let generation: Int
  /// A damaged file is deleted, and the new one may have the same name.
  let inode: UInt64
  let connection: Connection
  /// The topic's number of partitions. It never changes.
  let partitions: Int32
  /// Compiled statements.
  private var statements: [StatementKey: Statement] = [:]

  /// Nil if there are no tables yet, or if the generation is not ready for readers.
  init?(_ folder: SinkDirectory, _ partition: PartitionName, generation: Int) throws(DatabaseError) {
    self.partition = partition
    self.generation = generation
    // Before opening: if the file is replaced in between, this only causes another opening.
    inode = folder.inode(partition, generation: generation)
    connection = try Connection(path: folder.file(partition, generation: generation), .read)
    guard let cursor = try Cursor.read(connection), cursor.isReady else { return nil }
    partitions = Int32(clamping: cursor.partitions)
  }

  /// Migrates the tables of an earlier release. Call it before the first query.
  func prepare(in folder: SinkDirectory) throws(DatabaseError) {
    // The consumer may be dead, or wait for its cluster.
    try FileMigration.run(on: connection, partition, folder)
    if folder.sink == .searchIndex { try connection.execute(FileSearch.vocabulary) }
    try connection.execute("PRAGMA cache_size = -\(Self.cacheKilobytes(partitions))")
  }

  /// The memory for one file. All partitions of a topic share 6 MiB, so more partitions do not need more memory.
  private static func cacheKilobytes(_ partitions: Int32) -> Int32 { min(2048, max(128, 6144 / max(1, partitions))) }

  func progress() throws(DatabaseError) -> SocialReader.Progress? {
    try Cursor.read(statement(Cursor.query)).map {
      SocialReader.Progress(next: $0.next, time: $0.time, asides: $0.asides, partitions: $0.partitions).inCurrentLog
    }
  }

  /// The first one begins a transaction, so a read costs nothing in the files that it does not need.
  func statement(_ sql: String) throws(DatabaseError) -> Statement {
    if !connection.isInTransaction { try compiled("BEGIN").run() }
    return try compiled(sql)
  }

  fileprivate func endTransaction() {
    if connection.isInTransaction { try? compiled("ROLLBACK").run() }
  }

  private func compiled(_ sql: String) throws(DatabaseError) -> Statement {
    let key = StatementKey(sql: sql)
    if let statement = statements[key] { return statement }
    let statement = try connection.prepare(sql)
    statements[key] = statement
    return statement
  }
}

/// The newest ready generation of each partition of a sink. `FileStore` allows only one thread at a time to use this
/// object, with its connections and statements.
final class ResultFiles: @unchecked Sendable {
  private let folder: SinkDirectory
  private var open: [PartitionName: ResultFile] = [:]
  /// The same in the order of their names.
  private var ordered: [ResultFile] = []
  /// While the folder has this stamp, `open` has its newest files.
  private var stamp: Int64?

  init(_ directory: String, _ sink: Sink) { folder = SinkDirectory(directory, sink) }

  /// Calls `body` with the files in the order of their names. Each file shows one consistent state. The transactions
  /// end with `body`, because open ones would prevent SQLite from emptying its logs. `partitions`: nil for all.
  func read<Result>(
    only partitions: Set<PartitionName>?, _ body: ([ResultFile]) throws(DatabaseError) -> Result
  ) throws(DatabaseError) -> Result {
    try refresh()
    let files = partitions.map { $0.sorted().compactMap { open[$0] } } ?? ordered
    defer { for file in files { file.endTransaction() } }
    return try body(files)
  }

  private func refresh() throws(DatabaseError) {
    let present = folder.stamp
    guard present == nil || present != stamp else { return }
    let found = try folder.generations()
    for (partition, generations) in found {
      // The newest one may become ready and delete the others meanwhile, so it gets a second try.
      for generation in generations + generations.dropLast().prefix(1) {
        if let file = open[partition], file.generation == generation,
          file.inode == folder.inode(partition, generation: generation)
        {
          break
        }
        // If a file cannot be opened, it was just created or deleted, so try an older one.
        guard let file = try? ResultFile(folder, partition, generation: generation) else { continue }
        do throws(DatabaseError) { try file.prepare(in: folder) } catch {
          // Another process may be migrating it. Its blocks are in effect, but may predate `TimelineRequirement`.
          if folder.sink == .timeline, open[partition] == nil, !error.isCorrupt { throw error }
          continue
        }
        open[partition] = file
        break
      }
    }
    for partition in open.keys where found[partition] == nil { open[partition] = nil }
    ordered = open.values.sorted { $0.partition < $1.partition }
    // A generation becomes ready without a change of the folder.
    stamp = found.allSatisfy { open[$0.key]?.generation == $0.value.first } ? present : nil
  }
}

struct FileRows: SinkRows {
  let files: [ResultFile]

  /// The file with all actions of a user. Nil if it does not exist.
  private func place(ofUser user: UserID) -> Int? {
    guard let first = files.first, first.partition.topic == .userActions else { return nil }
    let name = PartitionName(.userActions, user.partition(of: first.partitions))
    let place = Int(name.partition)
    return place < files.count && files[place].partition == name ? place : files.firstIndex { $0.partition == name }
  }

  func lookUp(_ sql: String, _ keys: [[any QueryValue]], isOwn: Bool, _ row: (Int, any ResultRow) -> Void)
    throws(DatabaseError)
  {
    if keys.isEmpty { return }
    var statements = [Statement?](repeating: nil, count: files.count)
    func run(_ number: Int, inFile place: Int) throws(DatabaseError) {
      let statement = if let known = statements[place] { known } else { try files[place].statement(sql) }
      statements[place] = statement
      let key = keys[number]
      for index in key.indices { key[index].bind(to: statement, at: Int32(index) + 1) }
      try statement.eachRow { row(number, statement) }
    }
    for number in keys.indices {
      if !isOwn {
        for place in files.indices { try run(number, inFile: place) }
      } else if let user = keys[number][0].asUser, let place = place(ofUser: user) {
        try run(number, inFile: place)
      }
    }
  }

  var isRemote: Bool { false }

  func run(_ lookUps: [LookUp]) throws(DatabaseError) {
    for one in lookUps { try lookUp(one.sql, one.keys, isOwn: one.isOwn, one.row) }
  }

  func scan(_ sql: String, _ row: (any ResultRow) -> Void) throws(DatabaseError) {
    try lookUp(sql, [[]], isOwn: false) { row($1) }
  }

  func progress(around users: Set<UserID>) throws(DatabaseError) -> [UserID: SocialReader.Progress] {
    var progress: [UserID: SocialReader.Progress] = [:]
    for user in users { if let place = place(ofUser: user) { progress[user] = try files[place].progress() } }
    return progress
  }
}
