import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

@Suite struct Truncating {
  @Test func truncationForgetsEpochsProducersAndSegments() throws {
    var config = LogConfig()
    config.segmentBytes = 400
    let disk = MemoryFileSystem()
    let log = try openLog(disk, config)
    for index in 0..<20 {
      try log.add(try makeBatch(2, producer: 9, epoch: 0, sequence: Int32(index * 2)), epoch: Int32(index / 5))
    }
    try log.flush()
    let before = try bytes(of: log)
    try log.truncate(to: Offset(21))
    // The batch 20…21 is removed completely.
    #expect(log.logEndOffset == Offset(20))
    #expect(log.recoveryPoint == Offset(20))
    #expect(log.latestEpoch == LeaderEpoch(1))
    #expect(log.producers.producer(ProducerID(9))?.lastSequence == 19)
    #expect(try bytes(of: log) == Array(before[..<(before.count / 2)]))
    #expect(try log.add(try makeBatch(1), epoch: 4).baseOffset == Offset(20))
    let again = try openLog(disk, config, recoveryPoint: Offset(20))
    #expect(try bytes(of: again) == bytes(of: log))
    #expect(again.epochs == log.epochs)
    try log.truncateFully(startingAt: Offset(500))
    #expect(log.logStartOffset == Offset(500) && log.logEndOffset == Offset(500) && log.sizeInBytes == 0)
    #expect(log.latestEpoch == nil && log.producers.count == 0)
    #expect(try log.add(try makeBatch()).baseOffset == Offset(500))
  }

  /// The old segment's producers would be outdated by the records in between, which the log never had.
  @Test func aPowerFailurePutsNoOldSegmentBeforeARestartedLog() throws {
    var recovery = LogRecovery()
    recovery.keepsGaps = true
    for seed in UInt64(1)...40 {
      let disk = MemoryFileSystem()
      let log = try openLog(disk)
      try log.add(try makeBatch(2, producer: 9, epoch: 0, sequence: 0))
      try log.flush()
      try disk.syncDirectory(disk.parent(of: "log"))
      try log.truncateFully(startingAt: Offset(10))
      var random = RandomSource(seed: seed)
      disk.crash(using: &random)
      let again = try PartitionLog.open(
        directory: "log", config: LogConfig(), fileSystem: disk, recoveryPoint: .zero, logStartOffset: nil,
        wasCleanShutdown: false, recovery: recovery, now: start)
      #expect(again.logEndOffset < Offset(10) || again.producers.count == 0, "seed \(seed)")
    }
  }

  /// A follower at offset 0 would never reach the end of such a leader.
  @Test func aPowerFailureLeavesNoOffsetsBeforeARestartedEmptyLog() throws {
    var recovery = LogRecovery()
    recovery.keepsGaps = true
    for seed in UInt64(1)...40 {
      let disk = MemoryFileSystem()
      let log = try openLog(disk)
      try disk.syncDirectory("log")
      try disk.syncDirectory(disk.parent(of: "log"))
      try log.truncateFully(startingAt: Offset(10))
      var random = RandomSource(seed: seed)
      disk.crash(using: &random)
      let again = try PartitionLog.open(
        directory: "log", config: LogConfig(), fileSystem: disk, recoveryPoint: .zero, logStartOffset: nil,
        wasCleanShutdown: false, recovery: recovery, now: start)
      #expect(again.logStartOffset == again.logEndOffset, "seed \(seed)")
    }
  }

  /// A leader that wrote nothing leaves an epoch that begins at its log's end. If the next leader does not know this
  /// epoch, the truncation removes no records, but must still remove the epoch (KAFKA-10706).
  @Test func truncationAtTheEndForgetsAnEpochWithoutRecords() throws {
    let log = try openLog(MemoryFileSystem())
    try log.add(makeBatch(2), epoch: 0)
    try log.beginEpoch(LeaderEpoch(1))
    #expect(log.latestEpoch == LeaderEpoch(1))
    try log.truncate(to: log.logEndOffset)
    #expect(log.latestEpoch == LeaderEpoch(0))
    #expect(log.logEndOffset == Offset(2))
  }

  /// Goal: new records never overwrite truncated ones, even if the truncation fails. Otherwise a power failure could mix
  /// both. Method: the disk is full during the truncation, and the broker starts again.
  @Test func afterAFailedTruncationNothingIsOverwritten() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    for _ in 0..<4 { try log.add(try makeBatch()) }
    try log.flush()
    disk.capacity = 0
    #expect(throws: LogError.self) { try log.truncate(to: Offset(2)) }
    #expect(log.hasFailed)
    disk.capacity = nil
    let again = try openLog(disk)
    #expect(again.logEndOffset == Offset(2) && again.segmentBaseOffsets == [.zero, Offset(2)])
    let first = "log/00000000000000000000.log"
    let left = try disk.contents(of: first)
    try again.add(try makeBatch())
    #expect(try again.logEndOffset == Offset(3) && disk.contents(of: first) == left)
  }
}
