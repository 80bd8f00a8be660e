import CommitLog
import Primitives
import SimulatedMachine
import Testing

@testable import LogStore

/// Goal: a stored high watermark never belongs to an earlier log of the same name, even after a crash.
/// Method: a topic is deleted and created again. The test reads the file before the next
/// checkpoint.
@Test func checkpointsOfAnEarlierLogOfTheNameAreForgotten() throws {
  let (store, files) = try foundLogs(partitions: 2)
  let directory = LogDirectory(path: "logs", fileSystem: files)
  let names = (0..<2).map { TopicPartition("posts", PartitionID($0)) }
  for name in names {
    store.noteHighWatermark(Offset(100), of: name)
    let log = try #require(store.open[name])
    log.config.compacts = true
    log.cleanedUpTo = Offset(100)
  }
  store.tick(at: .milliseconds(1), wallClock: 0)
  #expect(try Set(directory.read(.replication).keys) == Set(names))
  #expect(try Set(directory.read(.cleaner).keys) == Set(names))
  let log = try #require(store.claim(TopicIDPartition(postsID, PartitionID(0)), topic: "posts", config: LogConfig()))
  store.remove(log, id: TopicIDPartition(postsID, PartitionID(0)), name: names[0])
  let again = TopicIDPartition(TopicID(high: 7, low: 2), PartitionID(0))
  _ = store.plan(again, topic: "posts", config: LogConfig())
  #expect(try Set(directory.read(.replication).keys) == [names[1]])
  #expect(try Set(directory.read(.cleaner).keys) == [names[1]])
}

/// Goal: a checkpoint that another thread writes does not replace the newer one of a truncation. Method: the log is
/// truncated while the other thread writes.
@Test func aCutEndsCheckpointsUnderWay() throws {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let process = SimulatedHost("a", in: world).start()
  let (store, files) = try foundLogs(partitions: 1, records: 3)
  store.loop = process.data
  let name = TopicPartition("posts", PartitionID(0))
  let log = try #require(store.open[name])
  let directory = LogDirectory(path: "logs", fileSystem: files)
  try log.flush()
  func checkpointed(cutTo end: Int64?) throws -> Offset? {
    store.tick(at: world.time, wallClock: 0)
    if let end {
      try log.truncate(to: Offset(end))
      store.logWasCut(name)
    }
    world.run(for: .seconds(120))
    return try directory.read(.recoveryPoint)[name]
  }
  #expect(try checkpointed(cutTo: nil) == Offset(3))
  #expect(try checkpointed(cutTo: 1) == Offset(1))
  #expect(try checkpointed(cutTo: nil) == Offset(1))
}

/// Goal: a checkpoint that another thread writes does not replace that of a clean shutdown. Method: the broker stops
/// while the other thread writes. With some seeds, the other thread finishes last.
@Test func aCleanShutdownEndsCheckpointsUnderWay() throws {
  for seed in UInt64(1)...50 {
    let world = SimulatedWorld(seed: seed)
    defer { world.end() }
    let process = SimulatedHost("a", in: world).start()
    let (store, files) = try foundLogs(partitions: 1, records: 3)
    store.loop = process.data
    store.tick(at: world.time, wallClock: 0)
    store.close(brokerEpoch: BrokerEpoch(5)) {}
    world.run(for: .seconds(1))
    let points = try LogDirectory(path: "logs", fileSystem: files).read(.recoveryPoint)
    #expect(points[TopicPartition("posts", PartitionID(0))] == Offset(3), "seed \(seed)")
  }
}

/// Goal: after a truncation on a full disk, the recovery point is written as soon as there is space, not a minute
/// later. Method: the disk is full during the truncation only.
@Test func aCheckpointThatFailedAfterACutIsWrittenSoon() throws {
  let (store, files) = try foundLogs(partitions: 1, records: 3)
  let name = TopicPartition("posts", PartitionID(0))
  let log = try #require(store.open[name])
  let directory = LogDirectory(path: "logs", fileSystem: files)
  try log.flush()
  store.tick(at: .milliseconds(250), wallClock: 0)
  #expect(try directory.read(.recoveryPoint)[name] == Offset(3))
  try log.truncate(to: Offset(1))
  files.capacity = 0
  store.logWasCut(name)
  #expect(try directory.read(.recoveryPoint)[name] == Offset(3))
  files.capacity = nil
  store.tick(at: .milliseconds(500), wallClock: 0)
  #expect(try directory.read(.recoveryPoint)[name] == Offset(1))
}

/// When a leader returns, thousands of logs may be cut in one turn. The file has a row for each log, so it is written
/// once.
@Test func manyCutsWriteOneCheckpoint() throws {
  let (store, files) = try foundLogs(partitions: 20, records: 3)
  var later: [() -> Void] = []
  store.atEndOfTurn = { later.append($0) }
  for log in store.open.values { try log.flush() }
  store.tick(at: .milliseconds(250), wallClock: 0)
  for (name, log) in store.open {
    try log.truncate(to: Offset(1))
    store.logWasCut(name)
  }
  #expect(later.count == 1)
  for work in later { work() }
  let points = try LogDirectory(path: "logs", fileSystem: files).read(.recoveryPoint)
  #expect(points.count == 20 && Set(points.values) == [Offset(1)])
}
