import CommitLog
import Primitives
import SimulatedMachine
import Testing

/// No segment has these producers, so a log that forgot them would store a repeated batch twice.
@Test func aLogThatContinuesAfterABucketKeepsItsProducersThroughAPowerFailure() throws {
  let leader = try openLog(MemoryFileSystem())
  try leader.add(try makeBatch(5, producer: 7, epoch: 0, sequence: 0))
  for seed in UInt64(1)...30 {
    let disk = MemoryFileSystem()
    try disk.makeDirectory("/data")
    let log = try openLog(disk, at: "/data/posts-0")
    let draft = log.draft(
      start: .zero, upTo: Offset(5), leader.epochs, producers: leader.producers,
      in: LogDirectory(path: "/data", fileSystem: disk))
    try #require(draft.write() == nil)
    try #require(try log.commit(draft))
    try disk.syncDirectory("/data/posts-0")
    var random = RandomSource(seed: seed)
    disk.crash(using: &random)
    let reopened = try openLog(disk, at: "/data/posts-0")
    #expect(reopened.logEndOffset == Offset(5))
    #expect(reopened.producers.producer(ProducerID(7))?.lastSequence == 4, "seed \(seed)")
  }
}

@Test func aSegmentWithATimestampInTheFutureAgesFromItsEnd() throws {
  var config = LogConfig()
  config.isTiered = true
  config.localRetentionMs = 1000
  let log = try openLog(MemoryFileSystem(), config)
  func ends(after milliseconds: Int64) throws -> [Offset] {
    try log.offloadableEnds(now: start + milliseconds, highWatermark: log.logEndOffset, mayRoll: true)
  }
  try log.add(try makeBatch(timestamp: start + 3_000_000))
  #expect(try ends(after: 2000) == [])
  try log.add(try makeBatch(timestamp: start + 2500), now: start + 2500)
  #expect(try ends(after: 3000) == [])
  #expect(try ends(after: 3001) == [Offset(1)])
  #expect(try ends(after: 3501) == [Offset(1), Offset(2)])
}

/// A tiered log whose first segment has ended after the five records of producer 7.
private struct EndedSegment {
  static let snapshot = "/data/posts-0/00000000000000000005.snapshot"
  let disk = MemoryFileSystem()
  let log: PartitionLog

  init() throws {
    var config = LogConfig()
    config.isTiered = true
    config.localRetentionMs = 0
    try disk.makeDirectory("/data")
    log = try openLog(disk, config, at: "/data/posts-0")
    try log.add(try makeBatch(5, producer: 7, epoch: 0, sequence: 0))
    try #require(try log.offloadableEnds(now: start + 1000, highWatermark: Offset(5), mayRoll: true) == [Offset(5)])
  }

  func draft() -> OffloadDraft? {
    log.draft(offloadingBelow: Offset(5), in: LogDirectory(path: "/data", fileSystem: disk))
  }

  func damageSnapshot() { disk.flipBit(of: Self.snapshot, at: 20, bit: 0) }
}

@Test(arguments: [true, false]) func theProducersOfOffloadedRecordsOutliveTheirSnapshot(isMissing: Bool) throws {
  let ended = try EndedSegment()
  let draft = try #require(ended.draft())
  try #require(draft.write() == nil)
  try #require(try ended.log.commit(draft))
  if isMissing { try ended.disk.unlink(EndedSegment.snapshot) } else { ended.damageSnapshot() }
  let reopened = try openLog(ended.disk, at: "/data/posts-0")
  #expect(reopened.sizeInBytes == 0)
  #expect(reopened.producers.producer(ProducerID(7))?.lastSequence == 4)
}

@Test func segmentsStayIfTheSnapshotAfterThemIsDamaged() throws {
  let ended = try EndedSegment()
  ended.damageSnapshot()
  #expect(ended.draft() == nil)
}
