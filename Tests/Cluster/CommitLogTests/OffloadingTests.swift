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
