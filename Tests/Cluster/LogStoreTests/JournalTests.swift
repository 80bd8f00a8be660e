import CommitLog
import Machine
import Primitives
import SimulatedMachine
import Testing

@testable import LogStore

private let seeds: [UInt64] = Array(1...20)
private let firstSegment = "logs/posts-0/00000000000000000000.log"
private let firstPartition = TopicPartition("posts", PartitionID(0))

private func size(of path: String, on bench: JournalBench) throws -> Int {
  try bench.disk.open(path, create: false).size()
}

@Test func oneSyncServesAHundredLogs() throws {
  let bench = try JournalBench()
  let logs = try (0..<100).map { try bench.makeLog($0) }
  for log in logs { try log.add("first") }
  // The first tick also fsyncs a checkpoint file.
  bench.run(milliseconds: 60)

  let before = bench.disk.syncCount
  for log in logs { try log.add("second") }
  #expect(logs.allSatisfy { $0.awaitsSync && !$0.needsOwnFlush })
  bench.run()

  #expect(bench.disk.syncCount == before + 1)
  #expect(logs.allSatisfy { !$0.awaitsSync && $0.recoveryPoint == .zero })
}

@Test(arguments: seeds) func aReplayBringsBackWhatOnlyTheJournalHas(seed: UInt64) throws {
  let bench = try JournalBench(seed: seed)
  try bench.makeLog().add("one", "two", "three")
  bench.run()

  try bench.cutPowerAndStart()
  #expect(bench.foundLog()?.logEndOffset == Offset(3))
  #expect(!bench.disk.exists(bench.folder))

  try bench.cutPowerAndStart()
  #expect(bench.foundLog()?.logEndOffset == Offset(3))
}

@Test func aReplayMendsZerosAndAMissingFolder() throws {
  let bench = try JournalBench()
  try bench.makeLog(0).add("one", "two", "three")
  try bench.makeLog(1).add("one", "two")
  bench.run()
  let sound = try bench.disk.contents(of: firstSegment)

  try bench.disk.open(firstSegment, create: false).write(bytes: [UInt8](repeating: 0, count: 40), at: 90)
  try bench.directory.removeFolder(named: "posts-1")
  try bench.start()

  let segments = try bench.disk.list("logs/posts-0").filter { $0.hasSuffix(".log") }
  #expect(try segments.flatMap { try bench.disk.contents(of: "logs/posts-0/\($0)") } == sound)
  #expect(bench.foundLog(0)?.damaged == [])
  #expect(bench.foundLog(1)?.logEndOffset == Offset(2))
}

@Test func aCopyCountsOnlyOnceTheRecordsBeforeItAreDurable() throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  log.config.flushMessages = .max
  try log.add("not synced")
  log.config.flushMessages = 1
  try log.add("copied")
  bench.run()
  #expect(log.awaitsSync && log.needsOwnFlush)

  try log.flush()
  try log.add("copied, too")
  bench.run()
  #expect(!log.awaitsSync && log.recoveryPoint == Offset(2))
}

@Test func aLargeAppendIsWrittenOnlyOnce() throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  try log.add(String(repeating: "x", count: 900_000))
  bench.run()
  #expect(log.needsOwnFlush && bench.journalFiles.isEmpty)
}

@Test(arguments: seeds) func truncatedRecordsStayAway(seed: UInt64) throws {
  let bench = try JournalBench(seed: seed)
  let log = try bench.makeLog()
  try log.add("kept", "cut", "cut")
  bench.run()
  try log.truncate(to: Offset(1))
  try log.flush()
  #expect(log.reversibleCut == Offset(1))
  bench.run()
  #expect(log.reversibleCut == nil)

  try bench.cutPowerAndStart()
  #expect(bench.foundLog()?.logEndOffset == Offset(1))
}

@Test func anOldCopyDoesNotFollowAnotherLeadersRecord() throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  try log.add("kept", "cut", "cut")
  bench.run()
  try log.truncate(to: Offset(1))
  try log.add("new", epoch: 1)

  // The process is killed before the journal has the cut.
  try bench.start()
  #expect(bench.foundLog()?.logEndOffset == Offset(2))
}

@Test(arguments: [postsID, TopicID(high: 7, low: 2)]) func aRemovedLogGivesNothingToItsSuccessor(next: TopicID) throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  try log.add("one", "two", "three")
  bench.run()
  bench.store.remove(log, id: TopicIDPartition(postsID, PartitionID(0)), name: firstPartition)
  try bench.makeLog(topic: next).add("new")
  bench.run()

  try bench.cutPowerAndStart()
  #expect(bench.foundLog()?.logEndOffset == Offset(1))
  #expect(try bench.directory.owner(of: firstPartition) == next)
}

@Test func deletedRecordsLeaveTheJournalBeforeTheirSegmentGoes() throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  log.config.retentionMs = 1
  try log.add("a secret")
  bench.run()
  #expect(try log.deleteOldSegments(now: 1000, highWatermark: log.logEndOffset) == 0)

  bench.run(milliseconds: 2500)
  for path in bench.journalFiles { #expect(try !bench.disk.contents(of: path).contains(Array("a secret".utf8))) }
  #expect(try log.deleteOldSegments(now: 1000, highWatermark: log.logEndOffset) == 1)
}

@Test func recordsBelowTheLogsStartDoNotCountAsFlushed() throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  log.config.segmentBytes = 1100
  try log.add(String(repeating: "x", count: 1000))
  try log.flush()
  try log.add("hidden", "kept")
  try log.advanceLogStart(to: Offset(2))
  log.cover.heldFrom = Offset(1)

  #expect(try log.deleteOldSegments(now: 0, highWatermark: log.logEndOffset) == 1)
  #expect(log.recoveryPoint == Offset(1))
}

@Test(arguments: 1...8) func recordsOfAnEmptiedLogDoNotReturnAfterItsCleanClose(seed: UInt64) throws {
  let bench = try JournalBench(seed: seed)
  let log = try bench.makeLog()
  try log.add("never committed")
  try log.flush()
  try log.truncate(to: .zero)
  try log.close(clean: true)

  try bench.cutPowerAndStart()
  #expect(bench.foundLog()?.logEndOffset ?? .zero == .zero)
}

@Test func theJournalStaysWithinTwoFiles() throws {
  let bench = try JournalBench(settings: ["log.segment.bytes": "1048576"])
  let log = try bench.makeLog()
  for _ in 0..<200 {
    try log.add(String(repeating: "x", count: 30_000))
    bench.run()
    #expect(try bench.journalFiles.reduce(0) { try $0 + size(of: $1, on: bench) } <= 4 << 20)
  }
  #expect(log.durableEnd == Offset(200) && log.recoveryPoint > Offset(150))
}

/// A journal whose last round begins at byte 8192 and has three sectors.
private func benchWithTwoRounds(filler: String = "x") throws -> JournalBench {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  for text in ["one", String(repeating: filler, count: 1200)] {
    try log.add(text)
    bench.run()
  }
  return bench
}

@Test(arguments: 1..<8, ["x", "\0"]) func aTornLastRoundIsNoDamage(lostSectors: Int, filler: String) throws {
  let bench = try benchWithTwoRounds(filler: filler)
  let file = try bench.disk.open(bench.journalFiles[0], create: false)
  for sector in 0..<3 where lostSectors >> sector & 1 == 1 {
    try file.write(bytes: [UInt8](repeating: 0, count: 512), at: 8192 + sector * 512)
  }
  try bench.start()
  #expect(bench.store.isWhole && bench.foundLog()?.hasLostItsEnd == false)
}

/// The positions are in each field of the header, in the label, in the records, in the padding, and in unused space.
@Test(arguments: [0, 8, 12, 13, 15, 16, 44, 50, 1100, 2000, 4096], ["x", "\0"])
func aFlippedBitInTheLastRoundIsNoTornWrite(position: Int, filler: String) throws {
  let bench = try benchWithTwoRounds(filler: filler)
  bench.disk.flipBit(of: bench.journalFiles[0], at: 8192 + position, bit: 3)
  try bench.start()
  #expect(bench.store.wasJournalDamaged == (position < 2000))
}

@Test(arguments: ["first block", "first round", "file", "folder"]) func aDamagedJournalIsReported(part: String) throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  for text in ["one", "two"] {
    try log.add(text)
    bench.run()
  }
  let path = bench.journalFiles[0]
  switch part {
  case "first block": bench.disk.flipBit(of: path, at: 10, bit: 0)
  case "first round": bench.disk.flipBit(of: path, at: 4096 + 50, bit: 0)
  case "file": try bench.disk.unlink(path)
  default: try bench.directory.removeFolder(named: LogDirectory.journalName)
  }
  try bench.start()
  #expect(!bench.store.isWhole && bench.foundLog()?.hasLostItsEnd == true)
}

@Test func aDamagedFirstBlockCostsNoRecord() throws {
  let bench = try JournalBench()
  try bench.makeLog().add("one", "two")
  bench.run()
  bench.disk.flipBit(of: bench.journalFiles[0], at: 10, bit: 0)
  try bench.directory.removeFolder(named: "posts-0")
  try bench.start()
  #expect(bench.store.wasJournalDamaged && bench.foundLog()?.logEndOffset == Offset(2))
}

@Test func aReplayClosesAGapBetweenSegments() throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  log.config.segmentBytes = 200
  for text in ["one", "two", "three", "four", "five"] {
    try log.add(text)
    bench.run()
  }
  #expect(log.segmentCount == 3)

  try bench.disk.open(firstSegment, create: false).truncate(to: 0)
  try bench.cutPowerAndStart()
  let found = try #require(bench.foundLog())
  #expect(try found.gaps(from: .zero) == [] && found.logEndOffset == Offset(5))
}

@Test(arguments: seeds) func noSegmentOutlivesTheRecordsBeforeIt(seed: UInt64) throws {
  let bench = try JournalBench(seed: seed)
  let log = try bench.makeLog()
  log.config.segmentBytes = 200
  try log.add("one")
  bench.run()
  try log.add("not synced yet", "in the next segment")
  #expect(log.segmentCount == 2)

  try bench.cutPowerAndStart()
  #expect(try bench.foundLog()?.gaps(from: .zero) == [])
}

@Test func aFailedSyncEndsTheJournal() throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  try log.add("one")
  bench.run()
  var failures = 0
  bench.store.journal?.failed = { _ in failures += 1 }

  bench.disk.failNextSync = true
  try log.add("two")
  bench.run()
  try log.add("three")
  bench.run()
  #expect(failures == 1 && log.durableEnd == Offset(1))
}

@Test(arguments: seeds) func aCleanStopLeavesNoJournalAndNoGuard(seed: UInt64) throws {
  let bench = try JournalBench(seed: seed)
  let identity = try bench.disk.contents(of: "logs/meta.properties")
  try bench.makeLog().add("one")
  bench.run()
  #expect(bench.directory.hasJournalGuard)
  #expect(try bench.directory.properties()?.clusterID == "ours")

  bench.store.close(brokerEpoch: BrokerEpoch(1)) {}
  bench.world.run(for: .seconds(1))
  #expect(!bench.disk.exists(bench.folder))
  #expect(try bench.disk.contents(of: "logs/meta.properties") == identity)

  try bench.cutPowerAndStart()
  #expect(bench.store.isWhole && bench.foundLog()?.logEndOffset == Offset(1))
}
