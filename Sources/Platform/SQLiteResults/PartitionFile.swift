import Database
import Primitives
import Sinks
import Social

/// One sink's results for one partition, and their offset. Both change in one transaction, so every record counts once,
/// even after crashes.
///
/// ```
/// let file = try PartitionFile.claim(.searchIndex, of: partition, counts: counts, log: start..<end, in: directory)
/// // Read the partition from file.position on.
/// switch try file.apply(records) {
/// case .applied: break
/// case .readAgain: // Read from file.position on.
/// case .fenced: // Another process has claimed the partition. Claim it again if it is still assigned.
/// }
/// ```
///
/// Use it from one thread at a time. Release the object to release the partition.
public final class PartitionFile {
  public let sink: Sink
  public let partition: PartitionName
  private let folder: SinkDirectory
  private let counts: PartitionCounts
  private let log: Range<Int64>

  private var generation: Generation
  private var tables: PartitionTables
  private var admit: Statement
  private var finish: Statement
  private var continuity: Continuity
  /// Whether `tables` has data in memory from a transaction that was rolled back.
  private var isStale = false
  /// How many records to write one at a time.
  private var careful: Int
  private var hasWritten = false
  var retention: NotificationRetention?
  /// Called between any two steps, so that tests can simulate a crash there.
  package var onStep: (() -> Void)?
  /// For tests of a full disk.
  package var connection: Connection { generation.connection }

  /// The offset to read next.
  public var position: Int64 { continuity.position(next: next) }
  /// The offset of the first record that is not in the tables. Commit it to Kafka, so that tools can show the lag.
  public var next: Int64 { generation.cursor.next }
  /// The number of records in this file that were set aside, because they are not valid events of this partition.
  public var asideCount: Int64 { generation.cursor.asides }

  /// Claims the partition for the caller. The previous owner can no longer write.
  ///
  /// `log` has the partition's current offsets, from the first to the end. `rebuild` rebuilds the results from the
  /// log's start. Readers use the old ones until the new ones have caught up.
  public static func claim(
    _ sink: Sink, of partition: PartitionName, counts: PartitionCounts, log: Range<Int64>, in directory: String,
    rebuild: Bool = false, isCompacted: Bool = false
  ) throws(SinkError) -> PartitionFile {
    try claim(
      sink, of: partition, counts: counts, log: log, in: directory, rebuild: rebuild, isCompacted: isCompacted,
      acceptsGap: { _, _ in true }, refreshLog: { log })
  }

  /// `refreshLog` is asked for the current offsets if the results are ahead of `log`.
  static func claim(
    _ sink: Sink, of partition: PartitionName, counts: PartitionCounts, log: Range<Int64>, in directory: String,
    rebuild: Bool, isCompacted: Bool, acceptsGap: LogGap.Consent, refreshLog: () -> Range<Int64>?
  ) throws(SinkError) -> PartitionFile {
    var log = log
    let folder = SinkDirectory(directory, sink)
    folder.create()
    let partitionsBefore: Int64
    do throws(DatabaseError) {
      while true {
        let claimed = try Generation.claimSound(
          sink, partition, counts, &log, folder, acceptsGap: acceptsGap, refreshLog)
        guard var generation = claimed else { continue }
        var isFitting = try generation.fits(sink, log, isCompacted: isCompacted)
        if flaw("results are not compared with their log") { isFitting = true }
        if rebuild || !isFitting {
          if generation.cursor.next > log.upperBound { try generation.markDiverged() }
          let isOnlyCopy = OnlyCopy.applies(to: partition, log: log, isCompacted: isCompacted)
          if isOnlyCopy, !rebuild, try generation.isUsable(by: sink) { throw generation.refusal(of: sink) }
          if LogGap.isForbidden(before: log, of: partition, acceptsGap),
            try generation.connection.integer("PRAGMA user_version") == 0
          {
            throw try generation.cancelRebuild(of: sink)
          }
          guard let next = try generation.next(sink, partition, counts, log, folder) else { continue }
          generation = next
        }
        let file = try PartitionFile(sink, partition, folder, counts, log, generation)
        file.continuity.isCompacted = isCompacted
        let was = generation.cursor.partitions
        if was == Int64(counts[partition.topic]) { return file }
        partitionsBefore = was
        break
      }
    } catch {
      throw .database(error)
    }
    throw .partitionsChanged(
      topic: partition.topic.name, was: partitionsBefore, now: Int64(counts[partition.topic]))
  }

  private init(
    _ sink: Sink, _ partition: PartitionName, _ folder: SinkDirectory, _ counts: PartitionCounts, _ log: Range<Int64>,
    _ generation: Generation
  ) throws(DatabaseError) {
    self.sink = sink
    self.partition = partition
    self.folder = folder
    self.counts = counts
    self.log = log
    self.generation = generation
    continuity = Continuity(tail: generation.cursor.tail)
    careful = generation.cursor.isStuck ? Continuity.carefulCount : 0
    let connection = generation.connection
    tables = try PartitionTables(connection, sink, partition, counts, generation.cursor)
    admit = try Self.admission(connection)
    finish = try Self.completion(connection)
    removeOlder()
  }

  private static func admission(_ connection: Connection) throws(DatabaseError) -> Statement {
    var condition = "epoch = ?4 AND next = ?5 AND NOT superseded"
    if flaw("a former owner may write") { condition = "?4 = ?4 AND ?5 = ?5" }
    return try connection.prepare("UPDATE cursor SET next = ?1, tail = ?2, time = ?3 WHERE \(condition)")
  }

  private static func completion(_ connection: Connection) throws(DatabaseError) -> Statement {
    try connection.prepare("UPDATE cursor SET clock = ?, asides = ?, ready = ?")
  }

  /// Skips the next record of a sink's consumer, for example because it crashes the process. Returns its offset. The
  /// current owner loses the partition, and skips the record after claiming it again. Throws if no write of that record
  /// has failed. For operators.
  public static func skip(_ sink: Sink, _ partition: PartitionName, in directory: String) throws(DatabaseError) -> Int64
  {
    let folder = SinkDirectory(directory, sink)
    let file = folder.file(partition, generation: try folder.generations(of: partition).first ?? 1)
    // Do not create a missing file, because then there is nothing to skip.
    _ = try Connection(path: file, .read)
    let connection = try Connection(path: file, .write)
    return try connection.transaction { () throws(DatabaseError) in
      guard let cursor = try Cursor.read(connection), cursor.isStuck else {
        let refusal = "no record stops \(sink.rawValue) in \(partition), so none is skipped"
        throw DatabaseError(code: 1, message: refusal, context: file)
      }
      try connection.execute(
        "INSERT OR IGNORE INTO skip VALUES (\(cursor.next)); UPDATE cursor SET epoch = epoch + \(Cursor.epochStep)")
      return cursor.next
    }
  }

  /// Rebuilds a sink's results from the log's start. The current owner of a partition loses it, and starts the rebuild
  /// after claiming it again. Readers use the old results until the new ones have caught up. Returns all existing
  /// partitions. For operators.
  public static func rebuild(_ sink: Sink, in directory: String) throws(DatabaseError) -> [PartitionName] {
    let folder = SinkDirectory(directory, sink)
    let partitions = try folder.generations()
    for (partition, generations) in partitions.sorted(by: { $0.key < $1.key }) {
      guard let newest = generations.first else { continue }
      let connection = try Connection(path: folder.file(partition, generation: newest), .write)
      // No sink has this version, so the next claim starts a new generation.
      try connection.transaction { () throws(DatabaseError) in
        try connection.execute("PRAGMA user_version = 0; UPDATE cursor SET epoch = epoch + \(Cursor.epochStep)")
      }
    }
    return partitions.keys.sorted()
  }

  /// Whether the partition still belongs to this object.
  public func isOwned() throws(DatabaseError) -> Bool {
    try generation.connection.integer("SELECT epoch FROM cursor") == generation.cursor.epoch
  }

  /// Adds records to the tables, in the order of the log. Records that are already in them are skipped. If this throws,
  /// call it again later with the same records.
  public func apply(_ records: [LogRecord]) throws(DatabaseError) -> WriteOutcome {
    guard case .write(var rest, let outcome) = continuity.take(records, next: next, tail: generation.cursor.tail) else {
      return try beginAgain()
    }
    while careful > 0, let first = rest.popFirst() {
      if try !write([first], last: first) { return .fenced }
      careful -= 1
    }
    if let last = rest.last, try !write(rest, last: last) { return .fenced }
    return outcome
  }

  /// The file was made from another log, so rebuild the results from this one.
  private func beginAgain() throws(DatabaseError) -> WriteOutcome {
    try generation.markDiverged()
    if OnlyCopy.applies(to: partition, log: log, isCompacted: continuity.isCompacted) {
      throw generation.refusal(of: sink)
    }
    guard let next = try generation.next(sink, partition, counts, log, folder) else { return .fenced }
    let tables = try PartitionTables(next.connection, sink, partition, counts, next.cursor)
    admit = try Self.admission(next.connection)
    finish = try Self.completion(next.connection)
    self.tables = tables
    generation = next
    continuity = Continuity(tail: next.cursor.tail)
    return .readAgain
  }

  /// Writes results and offset in one transaction. False if another process owns the file now.
  private func write(_ records: ArraySlice<LogRecord>, last: LogRecord) throws(DatabaseError) -> Bool {
    let connection = generation.connection
    var cursor = generation.cursor
    if isStale {
      try tables.load(cursor)
      isStale = false
    }
    do throws(DatabaseError) {
      if !hasWritten, retention != nil {
        // The generation's own connection would sort a large table in memory.
        try Connection(path: connection.path, .update).execute(NotificationRetention.index)
      }
      if !hasWritten || careful > 0 { try generation.noteAttempt() }
      hasWritten = true
      try connection.execute("BEGIN IMMEDIATE")
      onStep?()
      admit.bind(5, cursor.next)
      cursor.next = last.offset &+ 1
      cursor.tail = last.fingerprint
      cursor.time = LogClock.possible(last.timestamp)
      admit.bind(1, cursor.next)
      admit.bind(2, last.fingerprint)
      admit.bind(3, cursor.time)
      admit.bind(4, cursor.epoch)
      try admit.run()
      guard connection.changes == 1 else {
        connection.rollBack()
        return false
      }
      if flaw("an offset is committed before its results") { try connection.execute("COMMIT; BEGIN IMMEDIATE") }
      for record in records {
        onStep?()
        try tables.apply(record)
      }
      try tables.flush()
      if let retention { try tables.enforce(retention, after: records) }
      cursor.clock = tables.clock.milliseconds
      cursor.asides = tables.asides
      let becomesReady = !cursor.isReady && cursor.next >= cursor.target
      cursor.isReady = cursor.isReady || becomesReady
      finish.bind(1, cursor.clock)
      finish.bind(2, cursor.asides)
      finish.bind(3, Int64(cursor.isReady ? 1 : 0))
      try finish.run()
      onStep?()
      try connection.commit()
      generation.cursor = cursor
      // The other sinks only count, or propose posts that the timeline then checks.
      if sink == .timeline || sink == .notifications, cursor.isReady, tables.takeRestriction() { try generation.sync() }
      if becomesReady { removeOlder() }
      onStep?()
      return true
    } catch {
      connection.rollBack()
      isStale = true
      guard error.isCorrupt else { throw error }
      // The next claim rebuilds it from the log.
      folder.remove(partition, generation: generation.number)
      return false
    }
  }

  /// Deletes older generations when readers can use this one.
  private func removeOlder() {
    guard generation.cursor.isReady else { return }
    for number in (try? folder.generations(of: partition)) ?? [] where number < generation.number {
      folder.remove(partition, generation: number)
    }
  }
}
