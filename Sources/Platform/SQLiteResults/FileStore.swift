import Database
import Sinks
import Social
import Synchronization

/// Reads results from SQLite files.
package final class FileStore: ResultStore {
  private final class Locked: Sendable {
    let files: Mutex<ResultFiles>
    init(_ directory: String, _ sink: Sink) { files = Mutex(ResultFiles(directory, sink)) }
  }

  private let directory: String
  private let sinks: [Sink: Locked]
  private let hasSeenRequirement = Mutex(false)

  package var description: String { directory }

  package init(_ directory: String) {
    self.directory = directory
    sinks = Dictionary(uniqueKeysWithValues: Sink.allCases.map { ($0, Locked(directory, $0)) })
  }

  private func files<Result: Sendable>(
    _ sink: Sink, only partitions: Set<PartitionName>?, _ body: ([ResultFile]) throws(DatabaseError) -> Result
  ) throws(DatabaseError) -> Result {
    guard let locked = sinks[sink] else { return try body([]) }
    return try locked.files.withLock { files throws(DatabaseError) in try files.read(only: partitions, body) }
  }

  package func read<Result: Sendable>(_ sink: Sink, _ body: (any SinkRows) throws(DatabaseError) -> Result)
    throws(DatabaseError) -> Result
  {
    if sink == .timeline { try TimelineFloor(in: directory).check() }
    // First, because the timeline may become complete, and get its marker, after the files were listed.
    let needsAll = sink == .timeline && isTimelineRequired
    return try files(sink, only: nil) { files throws(DatabaseError) in
      guard !needsAll || Self.isComplete(files) else {
        let message = "a partition is missing or corrupt. Reads resume when the timeline consumer has rebuilt it"
        throw DatabaseError(code: 1, message: message, context: SinkDirectory(directory, sink).path)
      }
      return try body(FileRows(files: files))
    }
  }

  /// Throws if reads of the timeline fail. Once this has found it complete, they require all its partitions.
  package func checkTimeline() throws(DatabaseError) {
    try read(.timeline) { _ in }
    // A full disk must not stop reads.
    if try files(.timeline, only: nil, { Self.isComplete($0) }) { try? TimelineRequirement(in: directory).set() }
  }

  /// Whether the timeline's consumer has begun, but some partition has no results yet, as after a restore of the log.
  package func isBuildingTimeline() throws(DatabaseError) -> Bool {
    if try files(.timeline, only: nil, { Self.isComplete($0) }) { return false }
    return try !SinkDirectory(directory, .timeline).generations().isEmpty
  }

  private var isTimelineRequired: Bool {
    hasSeenRequirement.withLock { hasSeen in
      hasSeen = hasSeen || TimelineRequirement(in: directory).isSet
      return hasSeen
    }
  }

  private static func isComplete(_ files: [ResultFile]) -> Bool {
    guard let first = files.first, first.partition.topic == .userActions else { return false }
    return files.count { $0.partition.topic == .userActions } >= first.partitions
  }

  package func progress(of sink: Sink, only partitions: Set<PartitionName>?) throws(DatabaseError)
    -> [PartitionName: SocialReader.Progress]
  {
    try files(sink, only: partitions) { files throws(DatabaseError) in
      var progress: [PartitionName: SocialReader.Progress] = [:]
      for file in files { progress[file.partition] = try file.progress() }
      return progress
    }
  }

  package func asides(_ kind: AsideKind, of sink: Sink, only partitions: Set<PartitionName>?, limit: Int)
    throws(DatabaseError) -> [SocialReader.Aside]
  {
    try files(sink, only: partitions) { files throws(DatabaseError) in
      var asides: [SocialReader.Aside] = []
      for file in files {
        let rows = try file.statement(
          "SELECT offset, reason, value FROM aside WHERE \(kind.condition) ORDER BY offset DESC LIMIT ?")
        rows.bind(1, Int64(limit))
        asides += try rows.all { SocialReader.Aside(file.partition, $0) }
      }
      return asides
    }
  }

  package func errors(of sink: Sink) -> SinkErrors { SinkErrors(of: sink, in: directory) }

  package func rebuild(_ sink: Sink) throws(DatabaseError) -> Int {
    try PartitionFile.rebuild(sink, in: directory).count
  }

  package func skip(_ sink: Sink, _ partition: PartitionName) throws(DatabaseError) -> Int64? {
    if try SinkDirectory(directory, sink).generations(of: partition).isEmpty { return nil }
    return try PartitionFile.skip(sink, partition, in: directory)
  }

  // MARK: - The model for recommendations

  static func modelPath(in directory: String) -> String { "\(directory)/\(Sink.recommendations.rawValue)/model.db" }

  private var modelPath: String { Self.modelPath(in: directory) }

  package func modelVersion() throws(DatabaseError) -> Int64? {
    try readModel { file throws(DatabaseError) in try file.integer("SELECT version FROM ranking") }
  }

  package func model() throws(DatabaseError) -> StoredModel {
    try readModel { file throws(DatabaseError) -> StoredModel? in
      var model = StoredModel()
      let weights = try file.prepare("SELECT weights FROM author ORDER BY place")
      try weights.eachRow { model.weights += weights.bytes(0) }
      let ranking = try file.prepare("SELECT content FROM ranking")
      try ranking.eachRow { model.ranking += ranking.bytes(0) }
      return model
    } ?? StoredModel()
  }

  private func readModel<Value>(_ body: (Connection) throws(DatabaseError) -> Value?) throws(DatabaseError) -> Value? {
    do throws(DatabaseError) {
      let connection = try Connection(path: modelPath, .read)
      try connection.execute("BEGIN")
      // The first training has not stored its model yet, or an erasure has removed it.
      if try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'ranking'") == 0 { return nil }
      return try body(connection)
    } catch {
      // The next training replaces a damaged model.
      guard error.isMissing || error.isCorrupt else { throw error }
      return nil
    }
  }

  /// A damaged file is deleted first, because it has nothing else.
  package func replaceModel(_ model: ItemModel, _ authors: [UserID], ranking: [UInt8]) throws(DatabaseError) {
    do throws(DatabaseError) { try write(model, authors, ranking: ranking) } catch {
      guard error.isCorrupt else { throw error }
      SinkDirectory.removeDatabase(modelPath)
      try write(model, authors, ranking: ranking)
    }
  }

  private func write(_ model: ItemModel, _ authors: [UserID], ranking: [UInt8]) throws(DatabaseError) {
    SinkDirectory(directory, .recommendations).create()
    let connection = try Connection(path: modelPath, .write)
    // The file is never fsynced, because it may be large, and other processes' writes may have to wait for an fsync. If
    // a power loss damages it, the first training after the start replaces it.
    try connection.execute("PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL; PRAGMA secure_delete = ON")
    try connection.transaction { () throws(DatabaseError) in
      // With this index, reading all authors does not visit a page for each.
      try connection.execute(
        """
        DROP TABLE IF EXISTS author;
        CREATE TABLE author(user PRIMARY KEY, place INTEGER NOT NULL, weights BLOB NOT NULL);
        CREATE INDEX author_place ON author(place, user);
        CREATE TABLE IF NOT EXISTS ranking(version INTEGER NOT NULL, content BLOB NOT NULL);
        DELETE FROM ranking
        """)
      let insertRanking = try connection.prepare("INSERT INTO ranking VALUES (random(), ?)")
      ranking.withUnsafeBytes { insertRanking.bind(1, $0) }
      try insertRanking.run()
      let insert = try connection.prepare("INSERT INTO author VALUES (?, ?, ?)")
      for (place, author) in authors.enumerated() {
        insert.bind(1, author)
        insert.bind(2, Int64(place))
        model.row(place).withUnsafeBytes { insert.bind(3, $0) }
        try insert.run()
      }
    }
  }
}
