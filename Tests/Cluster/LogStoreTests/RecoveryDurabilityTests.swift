import CommitLog
import Machine
import Primitives
import Redundancy
import SimulatedMachine
import Testing

@testable import LogStore

@Test(arguments: [true, false]) func recordsSurviveAFailedFsyncARestartAndAPowerLoss(usesJournal: Bool) throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  if !usesJournal { log.config.flushMessages = .max }
  for _ in 0..<20 { try log.add(String(repeating: "x", count: 1000)) }
  bench.run()
  bench.disk.failNextSync = true
  #expect(throws: LogError.self) { try log.flush() }

  try bench.start()
  try bench.foundLog()?.flush()
  try bench.cutPowerAndStart()
  #expect(bench.foundLog()?.logEndOffset == Offset(20) && bench.foundLog()?.damaged == [])
}

@Test(arguments: 1...5) func aCopiedDirectorySurvivesAPowerLoss(seed: UInt64) throws {
  let bench = try JournalBench(seed: seed)
  try bench.makeLog().add("one", "two")
  bench.stop()

  bench.disk.replaceWithUnsyncedCopy()
  try bench.directory.syncAfterCopy()
  try bench.cutPowerAndStart()
  #expect(bench.store.isWhole && bench.foundLog()?.logEndOffset == Offset(2))
}

@Test func theFsyncsOfACleanStartDoNotGrowWithItsLogs() throws {
  let counts = try [Int32(1), 20].map { logs in
    let bench = try JournalBench()
    bench.disk.writtenAt = 1000
    for index in 0..<logs { try bench.makeLog(index).add("one") }
    bench.stop()
    let before = bench.disk.syncCount
    try bench.start()
    return bench.disk.syncCount - before
  }
  #expect(counts[0] == counts[1])
}

@Test(arguments: 1...10) func aPowerLossLeavesTheOldOrTheNewCheckpoint(seed: UInt64) throws {
  let bench = try JournalBench(seed: seed)
  let name = TopicPartition("posts", PartitionID(0))
  try bench.directory.write(.recoveryPoint, [name: Offset(1)])
  let draft = bench.directory.draft(.recoveryPoint, [name: Offset(2)])
  #expect(draft.write() == nil)
  try draft.publish()

  bench.host.losePower()
  #expect(try bench.directory.read(.recoveryPoint)[name] != nil)
}

/// Those of `words` that are in a `-stray` folder.
private func quarantined(_ words: [String], on bench: JournalBench) throws -> [String] {
  let folders = try bench.directory.partitions().filter { $0.state == .stray }.map { "logs/\($0.name)" }
  let bytes = try folders.flatMap { folder in
    try bench.disk.list(folder).flatMap { try bench.disk.contents(of: "\(folder)/\($0)") }
  }
  return words.filter { bytes.contains(Array($0.utf8)) }
}

@Test(arguments: [true, false]) func validBatchesInAndBehindACorruptRoundAreQuarantined(logLacksThem: Bool) throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  let rounds = [["first"], ["corrupt", "beside"], ["behind"]]
  for round in rounds {
    for word in round { try log.add(word) }
    bench.run()
  }
  let journal = bench.journalFiles[0]
  let place = try #require(try bench.disk.contents(of: journal).firstRange(of: Array("corrupt".utf8)))
  bench.disk.flipBit(of: journal, at: place.lowerBound, bit: 0)
  if logLacksThem { try bench.directory.removeFolder(named: "posts-0") }

  try bench.start()
  let end = try #require(bench.foundLog()).logEndOffset
  bench.store.losses.confirmSuspected(TopicPartition("posts", PartitionID(0)), logEnd: end)
  let places = bench.store.losses.unacknowledged.map(\.place)
  #expect(places == [logLacksThem ? "offsets 1 to 3 of posts-0" : "unknown offsets of posts-0"])
  try bench.cutPowerAndStart()
  #expect(try quarantined(rounds.flatMap { $0 }, on: bench) == (logLacksThem ? ["beside", "behind"] : []))
}

@Test(arguments: [true, false]) func batchesWithoutALogAreQuarantinedUnlessItWasDeleted(isDeleted: Bool) throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  log.config.flushMessages = .max
  try log.add("old")
  try log.flush()
  log.config.flushMessages = 1
  try log.add("journaled")
  bench.run()
  if isDeleted {
    bench.store.remove(
      log, id: TopicIDPartition(postsID, PartitionID(0)), name: TopicPartition("posts", PartitionID(0)))
  } else {
    try bench.directory.removeFolder(named: "posts-0")
  }

  try bench.start()
  #expect(try quarantined(["journaled"], on: bench).isEmpty == isDeleted)
}

@Test(arguments: [true, false], [0, 2000] as [Int64])
func aMissingLogIsSuspectedUnlessItWasDeleted(isDeleted: Bool, millisecondsUntilCrash: Int64) throws {
  let bench = try JournalBench()
  let name = TopicPartition("posts", PartitionID(0))
  try bench.makeLog().add("one")
  bench.store.noteHighWatermark(Offset(1), of: name)
  bench.stop()
  try bench.start()
  bench.run(milliseconds: 200)
  let log = try #require(bench.foundLog())
  if isDeleted { bench.store.remove(log, id: TopicIDPartition(postsID, name.partition), name: name) }
  bench.run(milliseconds: millisecondsUntilCrash)
  if !isDeleted { try bench.directory.removeFolder(named: "posts-0") }

  for _ in 1...2 {
    try bench.start()
    #expect(bench.store.losses.isSuspected(name) != isDeleted)
    #expect(bench.store.shortenedLogs.isEmpty == isDeleted)
  }
}

/// NFS cannot remove a folder while a deleted file in it is open.
@Test func aCleanStopClosesTheJournalFiles() throws {
  let bench = try JournalBench()
  try bench.makeLog().add("one")
  bench.stop()
  #expect(bench.disk.openFiles == 0 && !bench.disk.exists(bench.folder))
}

@Test(arguments: [true, false]) func batchesBehindALostAppendAreQuarantined(wasDurable: Bool) throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  log.config.flushMessages = .max
  try log.add("old")
  try log.flush()
  log.config.flushMessages = 1
  try log.add("journaled")
  bench.run()
  bench.host.losePower()
  try bench.directory.removeFolder(named: "posts-0")
  let name = TopicPartition("posts", PartitionID(0))
  try bench.directory.createFolder(of: name, topicID: postsID, durable: true)
  try bench.directory.write(.recoveryPoint, [name: Offset(wasDurable ? 1 : 0)])

  try bench.start()
  #expect(try quarantined(["journaled"], on: bench).isEmpty == false)
}
