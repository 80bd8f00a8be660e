import Database
import Libc
import Sinks
import Social

/// One database file of a partition. A new generation begins with a new version of the sink, if the log does not match,
/// or if an operator rebuilds the results. Readers use the old generation until the new one has caught up.
struct Generation {
  var number: Int
  var connection: Connection
  var cursor: Cursor

  /// `partitions`: the topic's number of partitions. One process may write them all, so they share 96 MiB of memory, and
  /// each gets at most 32 MiB.
  private static func open(_ path: String, partitions: Int32) throws(DatabaseError) -> Connection {
    let connection = try Connection(path: path, .write)
    let kilobytes = min(32_768, max(1024, 98_304 / max(1, partitions)))
    // A new file is not synced before it has tables. SQLite would sync it several times, and other processes' writes
    // may have to wait for each sync. If a power loss damages the file, it is made again.
    // Most events change a few bytes in pages far apart, so small pages halve what the disk must write.
    try connection.execute(
      """
      PRAGMA page_size = 2048; PRAGMA synchronous = OFF; PRAGMA cache_size = -\(kilobytes);
      PRAGMA wal_autocheckpoint = 8000; PRAGMA journal_size_limit = 67108864; PRAGMA temp_store = MEMORY
      """)
    try connection.useLog()
    if try connection.integer("SELECT count(*) FROM sqlite_schema") != 0 { try beginSyncs(of: connection) }
    return connection
  }

  /// From now on, a power loss may undo the last commits, but results and offset together. They are read from the log
  /// again.
  private static func beginSyncs(of connection: Connection) throws(DatabaseError) {
    try connection.execute("PRAGMA synchronous = NORMAL")
  }

  /// Makes the last commit survive a power loss. SQLite has no locks on the WAL file, so closing it releases none.
  func sync() throws(DatabaseError) {
    let descriptor = Libc.open(connection.path + "-wal", O_RDONLY | O_CLOEXEC)
    defer { if descriptor >= 0 { close(descriptor) } }
    guard descriptor >= 0, fsync(descriptor) == 0 else {
      throw DatabaseError(code: 1, message: "fsync failed: \(errorText(errno))", context: connection.path)
    }
  }

  /// Like `claim`, but deletes a damaged file, because the log still has all its data.
  static func claimSound(
    _ sink: Sink, _ partition: PartitionName, _ counts: PartitionCounts, _ log: inout Range<Int64>,
    _ folder: SinkDirectory, acceptsGap: LogGap.Consent, _ refreshLog: () -> Range<Int64>?
  ) throws(DatabaseError) -> Generation? {
    do throws(DatabaseError) {
      return try claim(sink, partition, counts, &log, folder, acceptsGap: acceptsGap, refreshLog)
    } catch {
      guard error.isCorrupt, let damaged = try folder.generations(of: partition).first else { throw error }
      folder.remove(partition, generation: damaged)
      // If the file cannot be deleted, stop here. Otherwise this would loop forever.
      if try folder.generations(of: partition).first == damaged { throw error }
      return nil
    }
  }

  /// Opens the newest generation, or creates the first one. After this, no other process can write to it. Nil if
  /// another process started a newer one at the same time; then try again.
  private static func claim(
    _ sink: Sink, _ partition: PartitionName, _ counts: PartitionCounts, _ log: inout Range<Int64>,
    _ folder: SinkDirectory, acceptsGap: LogGap.Consent, _ refreshLog: () -> Range<Int64>?
  )
    throws(DatabaseError) -> Generation?
  {
    let numbers = try folder.generations(of: partition)
    let number = numbers.first ?? 1
    let mayHaveGap: Bool = LogGap.isForbidden(before: log, of: partition, acceptsGap)
    let refusal = DatabaseError(code: 1, message: LogGap.refusal, context: folder.path)
    if mayHaveGap, numbers.isEmpty { throw refusal }
    let connection = try open(folder.file(partition, generation: number), partitions: counts[partition.topic])
    try FileMigration.run(on: connection, partition, folder)
    try FileMigration.rebuildIfPrivatePeriodsAreMissing(connection, sink)
    let cursor = try connection.transaction { () throws(DatabaseError) in
      // The former owner may have written since the log's end was asked. A rebuild up to that end would undo its writes.
      if let found = try Cursor.read(connection), max(found.next, found.target) > log.upperBound {
        guard let current = refreshLog() else {
          throw DatabaseError(
            code: 1, message: "the brokers did not confirm the log end offset", context: connection.path)
        }
        log = current
      }
      if mayHaveGap, try Cursor.read(connection)?.next ?? 0 < log.lowerBound { throw refusal }
      return try take(connection, sink, counts[partition.topic], log, folder)
    }
    try beginSyncs(of: connection)
    guard try folder.generations(of: partition).first == number else { return nil }
    return Generation(number: number, connection: connection, cursor: cursor)
  }

  /// Withdraws an operator's order. With a negative version, the file is continued while a rebuild would lose results.
  func cancelRebuild(of sink: Sink) throws(DatabaseError) -> DatabaseError {
    try connection.execute("PRAGMA user_version = \(-sink.version)")
    let message: String = "the rebuild is cancelled, because the log has lost events since it was ordered"
    return DatabaseError(code: 1, message: message, context: connection.path)
  }

  /// Notes that this owner begins to write the next record. The note outlasts a crash, unlike the write.
  func noteAttempt() throws(DatabaseError) {
    try connection.execute("UPDATE cursor SET claimed = next WHERE epoch = \(cursor.epoch)")
  }

  /// Tells readers that the file has records that the log has lost.
  func markDiverged() throws(DatabaseError) {
    try connection.execute(
      "UPDATE cursor SET time = \(SocialReader.Progress.divergedTime) WHERE epoch = \(cursor.epoch)")
  }

  /// Increases the epoch, or creates the tables. The caller must have an open transaction.
  private static func take(
    _ connection: Connection, _ sink: Sink, _ partitions: Int32, _ log: Range<Int64>, _ folder: SinkDirectory
  ) throws(DatabaseError) -> Cursor {
    var cursor: Cursor
    if let found = try Cursor.read(connection) {
      guard found.isPossible else { throw .damaged("the table cursor of \(connection.path)") }
      cursor = found
      cursor.epoch += 1
      // Retention can delete the record before `next`. Then nothing is left to compare the file with, and a rebuild
      // would lose results. So continue with the first record that is left.
      if log.lowerBound >= cursor.next { (cursor.next, cursor.tail) = (log.lowerBound, nil) }
      // This is the newest generation again, because a power loss destroyed a newer one that had just begun.
      cursor.isSuperseded = false
      // If the log has lost its end, it may never reach the old target.
      cursor.target = min(cursor.target, log.upperBound)
      cursor.isReady = cursor.isReady || (cursor.target...log.upperBound).contains(cursor.next)
    } else {
      try connection.execute(Cursor.schema + PartitionTables.schema + sink.schema)
      try connection.execute("PRAGMA user_version = \(sink.version)")
      try FileMigration.markCurrent(connection)
      // If the note is unreadable, the file counts as not erased.
      try ErasureSerial(inNote: (try? FileCleaning(folder.directory).storedNote()) ?? []).stamp(connection)
      // Readers must not use it before it has caught up. Otherwise deleted posts would reappear for a while.
      cursor = Cursor(
        next: log.lowerBound, isReady: log.isEmpty, target: log.upperBound, partitions: Int64(partitions))
    }
    if sink == .timeline { cursor.epoch += Cursor.epochStep - cursor.epoch % Cursor.epochStep }
    if sink == .searchIndex { try SearchFile.renewTerms(connection) }
    try cursor.write(connection)
    return cursor
  }

  /// Whether the file matches this log and can be continued. A migrated one, or an older one with the present tables, is
  /// continued only if a rebuild would lose results.
  func fits(_ sink: Sink, _ log: Range<Int64>, isCompacted: Bool) throws(DatabaseError) -> Bool {
    let isCurrent = try connection.integer("PRAGMA user_version") == sink.version
    let mustServe = try isUsable(by: sink) && (log.lowerBound > 0 || isCompacted)
    return (isCurrent || mustServe) && cursor.next <= log.upperBound
  }

  /// Whether it has the present tables, and no operator has ordered a rebuild.
  func isUsable(by sink: Sink) throws(DatabaseError) -> Bool {
    (Sink.firstVersionOfTables...sink.version).contains(abs(try connection.integer("PRAGMA user_version") ?? 0))
  }

  func refusal(of sink: Sink) -> DatabaseError {
    DatabaseError(code: 1, message: OnlyCopy.refusal(of: sink), context: connection.path)
  }

  /// Starts the next generation. Nil if another process has claimed this one. The transaction prevents others from
  /// claiming it in the meantime.
  func next(
    _ sink: Sink, _ partition: PartitionName, _ counts: PartitionCounts, _ log: Range<Int64>, _ folder: SinkDirectory
  )
    throws(DatabaseError) -> Generation?
  {
    try connection.transaction { () throws(DatabaseError) in
      guard try Cursor.read(connection)?.epoch == cursor.epoch else { return nil }
      let other = try Self.open(
        folder.file(partition, generation: number + 1), partitions: counts[partition.topic])
      let begun = try other.transaction { () throws(DatabaseError) in
        try Self.take(other, sink, counts[partition.topic], log, folder)
      }
      try Self.beginSyncs(of: other)
      try connection.execute("UPDATE cursor SET superseded = 1")
      return Generation(number: number + 1, connection: other, cursor: begun)
    }
  }
}
