import CommitLog
import Metadata
import Primitives
import Records
import SimulatedMachine
import Testing

@testable import LogStore

/// Goal: a log that ends below its high watermark counts as incomplete, even if its last batch is complete
/// (docs/internals/storage.md).
@Test func aLogThatEndsBelowItsHighWatermarkHasLostItsEnd() throws {
  let (store, files) = try foundLogs(partitions: 2, records: 3)
  for (index, offset) in [Int64(3), 4].enumerated() {
    let name = TopicPartition("posts", PartitionID(Int32(index)))
    // After an unclean start, no stored high watermark is above the synced records.
    try #require(store.open[name]).flush()
    store.noteHighWatermark(Offset(offset), of: name)
  }
  store.tick(at: .milliseconds(1), wallClock: 0)
  let next = try openLogs(files)
  #expect(next.open.sorted { $0.key < $1.key }.map(\.value.hasLostItsEnd) == [false, true])
}

/// Goal: a log that lost its end counts as incomplete after further starts, too, until it has been in sync again
/// (docs/internals/storage.md). Method: one of two logs ends with an incomplete batch.
@Test func aLostEndIsRememberedUntilTheLogIsInSync() throws {
  let (_, files) = try foundLogs(partitions: 2, records: 3)
  let torn = try files.open("logs/posts-1/00000000000000000000.log", create: false)
  try torn.truncate(to: try torn.size() - 1)
  func lostEnds(_ store: LogStore) -> [Bool] {
    store.open.sorted { $0.key < $1.key }.map(\.value.hasLostItsEnd)
  }
  for _ in 0..<3 { #expect(try lostEnds(openLogs(files)) == [false, true]) }
  let store = try openLogs(files)
  let name = TopicPartition("posts", PartitionID(1))
  let log = try #require(store.open[name])
  let registration = try #require(try postsImage([[1], [1]]).partition(TopicIDPartition(postsID, PartitionID(1))))
  #expect(try !store.restarts(for: log, name, registration))
  store.tick(at: .milliseconds(250), wallClock: 0)
  #expect(try lostEnds(openLogs(files)) == [false, false])
}

/// Goal: a clean shutdown does not hide that records may be missing. Method: a broker that found
/// a gap after a power failure stops before it could copy the records from a leader.
@Test(arguments: [false, true]) func aDoubtOutlivesAStopInOrder(isInDoubt: Bool) throws {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let process = SimulatedHost("a", in: world).start()
  let (store, files) = try foundLogs(partitions: 1, records: 3)
  store.loop = process.data
  let name = TopicPartition("posts", PartitionID(0))
  let log = try #require(store.open[name])
  if isInDoubt { log.doubtfulFrom = Offset(1) }
  var isClosed = false
  store.close(brokerEpoch: BrokerEpoch(5)) { isClosed = true }
  world.run(for: .seconds(10))
  #expect(isClosed)
  let directory = LogDirectory(path: "logs", fileSystem: files)
  #expect(try directory.read(.recoveryPoint)[name] == Offset(isInDoubt ? 0 : 3))
  #expect(try directory.takeCleanShutdown() == (isInDoubt ? nil : BrokerEpoch(5)))
}

/// Goal: a clean shutdown proves nothing if nobody knows where the logs ended. Otherwise an emptied log could lead.
/// Method: the file with the recovery points is removed, and then the logs, too.
@Test func withoutRecoveryPointsNoShutdownWasClean() throws {
  let (store, files) = try foundLogs(partitions: 2, records: 3)
  for log in store.open.values { try log.close(clean: true) }
  try store.checkpoints.writeAfterClose(store.open)
  #expect(try openLogs(files, wasCleanShutdown: true).isWhole)
  try files.unlink("logs/recovery-point-offset-checkpoint")
  #expect(try !openLogs(files, wasCleanShutdown: true).isWhole)
  let directory = LogDirectory(path: "logs", fileSystem: files)
  for folder in try directory.partitions() { try directory.removeFolder(named: folder.name) }
  #expect(try !openLogs(files, wasCleanShutdown: true).isWhole)
}

/// Goal: a broker does not lead a partition whose log is gone, even if its last shutdown was clean. Otherwise the
/// others would delete their records. Method: `partition.metadata` names another topic, so the partition gets a new
/// log. The broker restarts, and that start counts as unclean.
@Test func aFolderOfAnotherTopicLeadsNothing() throws {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let process = SimulatedHost("a", in: world).start()
  let (_, files) = try foundLogs(partitions: 1, records: 3)
  let name = TopicPartition("posts", PartitionID(0))
  let directory = LogDirectory(path: "logs", fileSystem: files)
  try directory.createFolder(of: name, topicID: TopicID(high: 7, low: 2))
  let store = try openLogs(files, wasCleanShutdown: true)
  store.loop = process.data
  let metadata = try postsImage([[1, 2]])
  store.removeStrays(keeping: metadata, deleted: [])
  let id = TopicIDPartition(postsID, PartitionID(0))
  let log = try store.plan(id, topic: "posts", config: LogConfig()).make(wallClock: 0).result.get()
  store.adopt(log, name: name)
  let registration = try #require(metadata.partition(id))
  #expect(try store.restarts(for: log, name, registration))
  var isClosed = false
  store.close(brokerEpoch: BrokerEpoch(5)) { isClosed = true }
  world.run(for: .seconds(10))
  #expect(try isClosed && directory.takeCleanShutdown() == nil)
}

/// Goal: a flipped bit in the epoch of a log's last batch costs only a copy of that batch. No checksum covers epochs,
/// and a broker with such a log could neither lead nor follow. Method: the epoch becomes higher than its partition's.
@Test(arguments: [Int32(1), 2]) func anEpochThatThePartitionHasNotReachedIsCorrected(leader: Int32) throws {
  let (_, files) = try foundLogs(partitions: 1, records: 3)
  let path = "logs/posts-0/00000000000000000000.log"
  let before = try files.contents(of: path)
  files.flipBit(of: path, at: before.count / 3 * 2 + 13, bit: 2)
  let store = try openLogs(files)
  let name = TopicPartition("posts", PartitionID(0))
  let log = try #require(store.open[name])
  #expect(log.latestEpoch != LeaderEpoch.zero)
  let registration = try #require(try postsImage([[leader]]).partition(TopicIDPartition(postsID, PartitionID(0))))
  #expect(try !store.restarts(for: log, name, registration))
  #expect(log.latestEpoch == LeaderEpoch.zero && log.doubtfulFrom == nil)
  // If another broker leads, it has the right batch.
  #expect(log.logEndOffset == Offset(leader == 1 ? 3 : 2))
  if leader == 1 { #expect(try files.contents(of: path) == before) }
}

/// Goal: if a killed broker returns without a partition's folder, its new log counts as one that has lost its end.
/// Otherwise the last leader would lead with an empty log while others are still starting. Method: one partition had
/// records, one had none. Later nobody knows which logs there were.
@Test func aLogWhoseFolderIsGoneHasLostItsEnd() throws {
  let (store, files) = try foundLogs(partitions: 2, records: 3)
  let names = (0..<2).map { TopicPartition("posts", PartitionID($0)) }
  try #require(store.open[names[0]]).flush()
  store.tick(at: .milliseconds(1), wallClock: 0)
  /// Creates new logs in a broker that has just started.
  func lostEnds() throws -> [Bool] {
    for name in names { try LogDirectory(path: "logs", fileSystem: files).removeFolder(named: "\(name)") }
    let next = try openLogs(files)
    let logs = try names.map { name in
      let id = TopicIDPartition(postsID, name.partition)
      let log = try next.plan(id, topic: "posts", config: LogConfig()).make(wallClock: 0).result.get()
      next.adopt(log, name: name)
      return log
    }
    next.tick(at: .milliseconds(1), wallClock: 0)
    return logs.map(\.hasLostItsEnd)
  }
  #expect(try lostEnds() == [true, false])
  #expect(
    try names.map { try openLogs(files).open[$0]?.hasLostItsEnd } == [true, false], "the next start knows it, too")
  try files.unlink("logs/recovery-point-offset-checkpoint")
  #expect(try lostEnds() == [true, true])
}

extension LogStore {
  /// Gives broker 1's log its partition's metadata. Returns whether the broker must restart.
  fileprivate func restarts(
    for log: PartitionLog, _ name: TopicPartition, _ registration: PartitionRegistration
  ) throws -> Bool {
    var repair = repair(of: name)
    let effects = try step(&repair, .assigned(registration, node: BrokerID(1)), of: log, name)
    return effects.contains { if case .restart = $0 { true } else { false } }
  }
}

/// The recovery point knows the log's end after a clean shutdown, and the journal after a crash.
@Test(arguments: [false, true], 1..<8) func aRaisedBaseOffsetOfTheLastBatchIsCorrected(isClean: Bool, byte: Int) throws
{
  let bench = try JournalBench()
  try bench.makeLog().add("one", "two", "six")
  if isClean { bench.stop() } else { bench.run() }
  let path = "logs/posts-0/00000000000000000000.log"
  let before = try bench.disk.contents(of: path)
  bench.disk.flipBit(of: path, at: before.count / 3 * 2 + byte, bit: 0)
  try bench.start()
  #expect(bench.foundLog()?.logEndOffset == Offset(3))
  let segments = try bench.disk.list("logs/posts-0").filter { $0.hasSuffix(".log") }.sorted()
  #expect(try segments.flatMap { try bench.disk.contents(of: "logs/posts-0/" + $0) } == before)
}

extension PartitionLog {
  /// Replicates a batch that follows a compaction gap.
  fileprivate func copyBatch(at offset: Int64) throws {
    var builder = RecordBatchBuilder(baseOffset: Offset(offset), leaderEpoch: .zero)
    builder.append(key: nil, value: [1], timestamp: 0)
    _ = try builder.build().withUnsafeBytes { try appendAsFollower($0, now: 0) }
  }
}

@Test(arguments: [false, true]) func aCompactionGapBeforeTheLastBatchStays(isClean: Bool) throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  try log.add("one")
  try log.copyBatch(at: 257)
  if isClean { bench.stop() }
  try bench.start()
  #expect(bench.foundLog()?.logEndOffset == Offset(258))
}

/// The checkpoint is where the last batch would end without the gap.
@Test(arguments: [LogDirectory.Checkpoint.replication, .recoveryPoint])
func aCheckpointWithinACompactionGapMovesNoBatch(checkpoint: LogDirectory.Checkpoint) throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  try log.add("one")
  try log.copyBatch(at: 257)
  try bench.directory.write(checkpoint, [TopicPartition("posts", PartitionID(0)): Offset(2)])
  try bench.start()
  #expect(bench.foundLog()?.logEndOffset == Offset(258))
}

/// The process dies before the journal has the truncation.
@Test func aTruncatedBatchInTheJournalMovesNoBatch() throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  try log.add("one", "two")
  bench.run()
  try log.truncate(to: Offset(1))
  try log.copyBatch(at: 257)
  try bench.start()
  #expect(bench.foundLog()?.logEndOffset == Offset(258))
}

@Test func aBatchBeyondTheEndOfAnOpenLogIsCorrupt() throws {
  let bench = try JournalBench()
  let log = try bench.makeLog()
  try log.add("one")
  bench.disk.flipBit(of: "logs/posts-0/00000000000000000000.log", at: 6, bit: 0)
  #expect(log.nextCheck(after: nil, maxBytes: 1000)?.perform().isDamaged == true)
}
