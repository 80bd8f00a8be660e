import CommitLog
import Machine
import Primitives
import SimulatedMachine
import Testing

@Suite struct ManyFiles {
  private func smallSegments() -> LogConfig {
    var config = LogConfig()
    config.segmentBytes = 1000
    return config
  }

  /// A hundred logs with several segments each are written and read in random order. They never have more open files
  /// than allowed, and lose nothing.
  @Test func filesAreOpenOnlyWhileTheyAreUsed() throws {
    let disk = MemoryFileSystem()
    let files = OpenFiles(limit: 8)
    var random = RandomSource(seed: 5)
    var logs: [PartitionLog] = []
    for number in 0..<100 {
      let log = try openLog(disk, smallSegments(), at: "log-\(number)")
      log.openFiles = files
      logs.append(log)
    }
    #expect(files.count == 8)
    for _ in 0..<2000 {
      let log = logs[Int.random(in: 0..<100, using: &random)]
      try log.add(try makeBatch(2, padding: 100))
      if random.chance(0.1), let flush = try log.beginFlush(.everything) {
        try log.finishFlush(flush, flush.perform())
      }
    }
    for log in logs {
      let headers = try readAll(log)
      #expect(headers.last?.nextOffset ?? .zero == log.logEndOffset)
      #expect(log.segmentBaseOffsets.count > 1)
    }
    // Eight logs' files, one that is being opened, and an index.
    #expect(files.count == 8 && disk.mostOpenFiles <= 16)
    for log in logs { try log.close(clean: true) }
    #expect(files.count == 0 && disk.openFiles == 0)
  }

  /// Goal: a log in use survives a time without free descriptors. Method: no file can be opened while records are
  /// appended and synced. The next start must find all of them.
  @Test func aLogInUseNeedsNoMoreFiles() throws {
    let disk = MemoryFileSystem()
    var config = LogConfig()
    config.indexIntervalBytes = 0
    let log = try openLog(disk, config)
    try log.add(try makeBatch())
    try log.flush()
    disk.maxOpenFiles = disk.openFiles
    for _ in 0..<2500 { try log.add(try makeBatch()) }
    try log.flush()
    #expect(log.recoveryPoint == Offset(2501))
    try log.add(try makeBatch())
    #expect(throws: LogError.self) { _ = try log.beginFlush(.everything) }
    disk.maxOpenFiles = nil
    let flush = try #require(try log.beginFlush(.everything))
    disk.maxOpenFiles = 0
    #expect(throws: LogError.self) { try log.finishFlush(flush, flush.perform()) }
    disk.maxOpenFiles = nil
    try log.add(try makeBatch())
    try log.flush()
    let again = try openLog(disk, config, recoveryPoint: log.recoveryPoint)
    #expect(again.logEndOffset == Offset(2503))
    #expect(try readAll(again).count == 2503)
  }

  /// If there are too many open files, the least recently used one is closed.
  @Test func whatIsUsedStaysOpen() throws {
    let disk = MemoryFileSystem()
    let files = OpenFiles(limit: 3)
    let logs = try (0..<3).map { try openLog(disk, at: "log-\($0)") }
    for log in logs {
      log.openFiles = files
      try log.add(try makeBatch())
    }
    try logs[0].add(try makeBatch())
    let late = try openLog(disk, at: "late")
    late.openFiles = files
    let before = disk.openCount
    try logs[0].add(try makeBatch())
    try logs[2].add(try makeBatch())
    #expect(disk.openCount == before, "both are open")
    try logs[1].add(try makeBatch())
    #expect(disk.openCount == before + 1)
  }

  /// Reading a slice whose segment was removed returns nothing, and no error.
  @Test func aSliceOfARemovedSegmentIsEmpty() throws {
    var config = smallSegments()
    config.retentionBytes = 1
    let log = try openLog(MemoryFileSystem(), config)
    while log.segmentBaseOffsets.count < 4 { try log.add(try makeBatch(2, padding: 100)) }
    let slice = try #require(
      try log.locate(from: .zero, maxBytes: 1 << 20, upTo: log.logEndOffset, minOneBatch: true))
    _ = try log.deleteOldSegments(now: start, highWatermark: log.logEndOffset)
    var buffer = [UInt8](repeating: 0, count: slice.length)
    #expect(try buffer.withUnsafeMutableBytes { try log.read(slice, into: $0) } == 0)
  }

  /// Large files are still open when their deletion is over, because freeing them takes long. Others see to that.
  @Test func othersCloseLargeDeletedFiles() throws {
    let disk = MemoryFileSystem()
    var config = LogConfig()
    config.segmentBytes = 9 << 20
    config.retentionBytes = 1
    let log = try openLog(disk, config)
    var deleted: [any StoredFile] = []
    log.openFiles.closeDeleted = { deleted.append($0) }
    let batch = try makeBatch(1, padding: 900_000)
    while log.segmentBaseOffsets.count < 3 { try log.add(batch) }
    let before = disk.openFiles
    #expect(try log.deleteOldSegments(now: start, highWatermark: log.logEndOffset) == 2)
    #expect(deleted.count == 2 && disk.openFiles == before)
    deleted = []
    #expect(disk.openFiles == before - 2)
  }

  /// If a log's file cannot be opened because no descriptor is free, the log does not fail, and continues later.
  @Test func aLackOfFilesIsNoFailedDisk() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch())
    log.openFiles = OpenFiles(limit: 1)
    // Another log uses the only place.
    let other = try openLog(disk, at: "other")
    other.openFiles = log.openFiles
    disk.maxOpenFiles = disk.openFiles
    let batch = try makeBatch()
    #expect(throws: LogError.self) { try log.add(batch) }
    #expect(!log.hasFailed && log.logEndOffset == Offset(1))
    disk.maxOpenFiles = nil
    #expect(try log.add(batch).baseOffset == Offset(1))
    #expect(try readAll(log).count == 2)
  }
}
