import Database
import Libc
import PosixFiles
import Sinks
import Social

/// Erasure in the result files. It runs beside the consumers, which wait while their file is rewritten.
package struct FileCleaning {
  private let directory: String

  package init(_ directory: String) { self.directory = directory }

  /// The offset that every file of a partition has reached, also one that is being rebuilt.
  package func positions(of sink: Sink) throws(DatabaseError) -> [PartitionName: Int64] {
    var positions: [PartitionName: Int64] = [:]
    try eachFile(of: sink) { partition, connection throws(DatabaseError) in
      let next = try Cursor.read(connection)?.next ?? 0
      positions[partition] = min(next, positions[partition] ?? next)
    }
    return positions
  }

  package func clean(_ cleaning: ResultCleaning) throws(DatabaseError) {
    for sink in Sink.allCases {
      try eachFile(of: sink) { partition, connection throws(DatabaseError) in
        guard let horizon = cleaning.horizons[partition], try Cursor.read(connection) != nil else { return }
        try FileMigration.run(on: connection, partition, SinkDirectory(directory, sink))
        try connection.transaction { () throws(DatabaseError) in
          try connection.execute("UPDATE aside SET value = x'' WHERE offset < \(horizon)")
          if sink == .timeline { try Self.hideHandles(connection) }
          if sink == .timeline { try Self.removeEvidence(connection, cleaning) }
          // The index keeps the terms of deleted posts, even after `optimize` if it has only one segment.
          if sink == .searchIndex { try connection.execute("INSERT INTO search(search) VALUES ('rebuild')") }
        }
        try connection.removeDeletedBytes()
      }
      try syncFolder(of: sink)
    }
  }

  /// Otherwise a power loss could bring back files that were deleted, such as an older generation.
  private func syncFolder(of sink: Sink) throws(DatabaseError) {
    let path = SinkDirectory(directory, sink).path
    do { try PosixFileSystem().syncDirectory(path) } catch {
      if error.code != ENOENT { throw DatabaseError.unreadable(path, reason: errorText(error.code)) }
    }
  }

  /// Removes the copy of the follows from the model for recommendations. The next training writes a new one.
  package func removeRanking() throws(DatabaseError) {
    let path = FileStore.modelPath(in: directory)
    do throws(DatabaseError) {
      let connection = try Connection(path: path, .update, patienceMilliseconds: 60_000)
      try connection.execute("DROP TABLE IF EXISTS ranking")
      try connection.removeDeletedBytes()
    } catch {
      guard error.isMissing || error.isCorrupt else { throw error }
      if error.isCorrupt { SinkDirectory.removeDatabase(path) }
    }
    try syncFolder(of: .recommendations)
  }

  private var notePath: String { directory + "/erased.json" }

  /// Empty if a file has missed that erasure, because it was restored from an older copy, and if the note has no
  /// serial number to tell that by.
  package func lastCleaning() throws(DatabaseError) -> [UInt8] {
    let note: [UInt8] = try storedNote()
    let serial = ErasureSerial(inNote: note)
    if serial.isZero { return [] }
    for sink in Sink.allCases {
      var isClean: Bool = true
      try eachFile(of: sink, .read) { _, connection throws(DatabaseError) in
        // A new file gets its tables and its serial together, so both are read in one transaction.
        try connection.execute("BEGIN")
        defer { connection.rollBack() }
        if try !serial.isReached(by: connection), try Cursor.read(connection) != nil { isClean = false }
      }
      guard isClean else { return [] }
    }
    return note
  }

  func storedNote() throws(DatabaseError) -> [UInt8] {
    do { return try PosixFileSystem().contents(of: notePath) } catch {
      if error.code == ENOENT { return [] }
      throw DatabaseError.unreadable(notePath, reason: errorText(error.code))
    }
  }

  package func noteCleaning(_ note: [UInt8]) throws {
    var serial = ErasureSerial(inNote: try storedNote())
    serial.advance(unixSeconds: Int64(time(nil)))
    try stampFiles(with: serial)
    try PosixFileSystem().replace(notePath, with: serial.added(to: note), durable: true)
    // A file that was created meanwhile has the former serial.
    try stampFiles(with: serial)
  }

  private func stampFiles(with serial: ErasureSerial) throws(DatabaseError) {
    for sink in Sink.allCases {
      try eachFile(of: sink) { _, connection throws(DatabaseError) in try serial.stamp(connection) }
    }
  }

  private var checkpointPath: String { directory + "/deletion-checkpoint.json" }

  package func deletionCheckpoint() -> [UInt8] { (try? PosixFileSystem().contents(of: checkpointPath)) ?? [] }

  package func saveDeletionCheckpoint(_ value: [UInt8]) throws {
    try PosixFileSystem().replace(checkpointPath, with: value, durable: false)
  }

  private func eachFile(
    of sink: Sink, _ mode: Connection.Mode = .update, _ body: (PartitionName, Connection) throws(DatabaseError) -> Void
  ) throws(DatabaseError) {
    let folder = SinkDirectory(directory, sink)
    for (partition, generations) in try folder.generations().sorted(by: { $0.key < $1.key }) {
      for generation in generations {
        let path = folder.file(partition, generation: generation)
        do throws(DatabaseError) {
          try body(partition, try Connection(path: path, mode, patienceMilliseconds: 60_000))
        } catch {
          // Its consumer may have replaced it.
          guard folder.inode(partition, generation: generation) == 0 else { throw error }
        }
      }
    }
  }

  private static func hideHandles(_ connection: Connection) throws(DatabaseError) {
    let rows = try connection.prepare("SELECT DISTINCT key FROM former WHERE user IN gone").all { $0.text(0) }
    let update = try connection.prepare(
      "UPDATE OR REPLACE former SET key = ?2, value = ?2 WHERE key = ?1 AND user IN gone")
    for key in rows where Pseudonym.of(key: key) != key {
      update.bind(1, key)
      update.bind(2, Pseudonym.of(key: key))
      try update.run()
    }
  }

  private static func removeEvidence(_ connection: Connection, _ cleaning: ResultCleaning) throws(DatabaseError) {
    let reports: [PostID] = try connection.prepare("SELECT user, id FROM evidence").all { $0.entry(0) }
    let delete = try connection.prepare("DELETE FROM evidence WHERE user = ? AND id = ?")
    for report in reports where cleaning.hasLostEvidence(report) {
      delete.bind(keyOf: report)
      try delete.run()
    }
  }
}
