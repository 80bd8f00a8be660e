import CommitLog
import Primitives
import SimulatedMachine
import Testing

/// The first segment has two old records, and then a new one that lies behind its last index entry.
@Suite struct RecoveredTimeIndexes {
  private let disk = MemoryFileSystem()
  private let timeIndex = "log/00000000000000000000.timeindex"
  private let later = start + 5000
  private var config = LogConfig()

  init() throws {
    config.segmentBytes = 2000
    config.indexIntervalBytes = 500
    config.retentionMs = 1000
    let log = try openLog(disk, config)
    try log.add(try makeBatch(1, padding: 1000, timestamp: start))
    try log.add(try makeBatch(1, timestamp: start + 1))
    try log.add(try makeBatch(1, timestamp: later))
    try log.add(try makeBatch(1, padding: 1000, timestamp: later + 1))
    try #require(log.segmentBaseOffsets == [Offset(0), Offset(3)])
    try log.close(clean: true)
  }

  @Test func recoveryKeepsTheLastTimeEntry() throws {
    let before = try disk.contents(of: timeIndex, upTo: 100)
    var recovery = LogRecovery()
    recovery.repairs = true
    let log = try PartitionLog.open(
      directory: "log", config: config, fileSystem: disk, recoveryPoint: .zero, logStartOffset: nil,
      wasCleanShutdown: false, recovery: recovery, now: later)
    try log.close(clean: true)
    #expect(try disk.contents(of: timeIndex, upTo: 100) == before)
  }

  @Test func withoutTheLastTimeEntryANewRecordIsFoundAndKept() throws {
    let file = try disk.open(timeIndex, create: false)
    try #require(try file.size() == 24)
    try file.truncate(to: 12)
    let log = try openLog(disk, config, recoveryPoint: Offset(4), clean: true)
    #expect(try log.offset(forTimestamp: later)?.offset == Offset(2))
    #expect(try log.deleteOldSegments(now: later, highWatermark: log.logEndOffset) == 0)
  }
}
