import CommitLog
import Metadata
import Primitives
import Records
import SimulatedMachine
import Testing

@testable import LogStore

/// Goal: a clock that is wrong for a while deletes nothing, and one that is right in the end is followed. Method: it
/// jumps by ten years.
@Test func aJumpOfTheClockCountsAfterAnHour() {
  let years: Int64 = 10 * 365 * 86_400_000
  var clock = RetentionClock()
  /// How far the clock is ahead after this many seconds, if the wall clock is ahead by `error` milliseconds.
  func lead(_ seconds: Int64, _ error: Int64) -> Int64 {
    let time = 1_700_000_000_000 + seconds * 1000
    clock.tick(at: .milliseconds(seconds * 1000), wallClock: time + error)
    return clock.now - time
  }
  // The first time is believed, and so are small corrections and steps back.
  let first = [lead(10, 0), lead(20, 50_000), lead(30, -years)]
  #expect(first == [0, 50_000, -years])
  let late = [lead(40, 0), lead(3639, 0), lead(3640, 0)]
  #expect(late == [-years, -years, 0])
  // This error is corrected within the hour.
  let corrected = [lead(3700, years), lead(3800, 0)]
  #expect(corrected == [0, 0])
  #expect(!clock.isBehind)
}

/// Goal: the same if the clock is already wrong when a broker starts. Method: a broker starts again when its clock is
/// ahead by a day, ahead by ten years, or behind by ten years.
@Test func aLongPauseCountsAfterAnHour() {
  let day: Int64 = 86_400_000
  let years = 3650 * day
  let end: Int64 = 1_700_000_000_000
  /// The times since the last run after 0, 10, 3599 and 3600 seconds.
  func times(_ pause: Int64, _ kind: KeyPath<RetentionClock, Int64>) -> [Int64] {
    var clock = RetentionClock(lastRun: end)
    return [Int64(0), 10, 3599, 3600].map { seconds in
      clock.tick(at: .milliseconds(seconds * 1000), wallClock: end + pause + seconds * 1000)
      return clock[keyPath: kind] - end
    }
  }
  for kind in [\RetentionClock.now, \RetentionClock.latest] {
    #expect(times(day, kind) == [day, day + 10_000, day + 3_599_000, day + 3_600_000])
    #expect(times(years, kind) == [0, 10_000, 3_599_000, years + 3_600_000])
  }
  #expect(times(-years, \RetentionClock.now) == [-years, 10_000 - years, 3_599_000 - years, 3_600_000 - years])
  #expect(times(-years, \RetentionClock.latest) == [0, 10_000, 3_599_000, 3_600_000 - years])
}

/// Goal: if the clock is years ahead when a broker starts, nothing is deleted for an hour. Method: a log was set aside
/// before the last run ended.
@Test func aWrongClockAtTheStartDeletesNothingSoon() throws {
  let (store, files) = try foundLogs(partitions: 1, records: 3)
  store.removeStrays(keeping: MetadataImage(), deleted: [])
  store.tick(at: .milliseconds(1), wallClock: 0)
  files.writtenAt = 0
  let next = try openLogs(files)
  let years: Int64 = 10 * 365 * 86_400_000
  next.tick(at: .milliseconds(1), wallClock: years)
  #expect(next.retired.strays.folders.count == 1)
  next.tick(at: .milliseconds(3_601_000), wallClock: years + 3_601_000)
  #expect(next.retired.strays.folders.isEmpty)
}

/// Goal: a wrong clock is not believed only because the broker starts again. Method: the clock is
/// wrong by ten years. Each process writes files with the wrong time, and ends after a minute.
@Test(arguments: [Int64(-10), 10]) func aWrongClockIsNotBelievedAfterAnotherStart(years: Int64) throws {
  let (first, files) = try foundLogs(partitions: 1)
  let right: Int64 = 1_700_000_000_000
  let wrong = right + years * 365 * 86_400_000
  first.tick(at: .milliseconds(1), wallClock: right)
  files.writtenAt = right
  for number in Int64(0)..<3 {
    let store = try openLogs(files)
    for time in [Int64(1), 60_001] { store.tick(at: .milliseconds(time), wallClock: wrong + number * 60_000 + time) }
    #expect(abs(store.retentionClock.latest - right) < 300_000)
    files.writtenAt = wrong
  }
  // The clock is right again.
  let store = try openLogs(files)
  store.tick(at: .milliseconds(1), wallClock: right + 240_000)
  #expect(store.retentionClock.latest == right + 240_000 && store.retentionClock.assumedTime == nil)
  #expect(LogDirectory(path: "logs", fileSystem: files).lastRun == wrong)
}

/// Goal: a clock that jumps ahead removes no tombstone too early, whether the new time is wrong or right.
/// Method: the clock jumps by ten years between two compactions of a log, and stays there.
@Test func aWrongClockRemovesNoTombstone() throws {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let host = SimulatedHost("a", in: world)
  let process = host.start()
  let (store, _) = try foundLogs(partitions: 1)
  store.loop = process.data
  var config = LogConfig()
  config.compacts = true
  config.deletes = false
  config.minCleanableDirtyRatio = 0
  config.segmentBytes = 1
  let log = try #require(store.claim(TopicIDPartition(postsID, PartitionID(0)), topic: "posts", config: config))
  /// Writes a record for each key, and compacts the log. A key without a value gets a tombstone.
  func compact(_ records: [(key: UInt8, value: [UInt8]?)]) throws {
    for (key, value) in records {
      var builder = RecordBatchBuilder()
      builder.append(key: [key], value: value, timestamp: 0)
      var batch = try builder.build()
      _ = try batch.withUnsafeMutableBytes { try log.append($0, leaderEpoch: .zero, now: 0) }
    }
    store.noteHighWatermark(log.logEndOffset, of: TopicPartition("posts", PartitionID(0)))
    for _ in 0..<2 {
      store.tick(at: world.time, wallClock: process.data.wallClock)
      world.run(for: .seconds(301))
    }
  }
  func values() throws -> [[UInt8]?] {
    var (values, next): ([[UInt8]?], Offset) = ([], log.logStartOffset)
    while let slice = try log.locate(from: next, maxBytes: 1, upTo: log.logEndOffset, minOneBatch: true) {
      try slice.file.read(at: slice.position, count: slice.length).withUnsafeBytes { batch in
        next = try RecordBatch.checkedHeader(batch).nextOffset
        var records = try RecordIterator(batch: batch)
        while let record = try records.next() { values.append(record.value.map { Array($0) }) }
      }
    }
    return values
  }
  try compact([(1, [1]), (1, nil), (2, [2]), (3, [3])])
  #expect(try values() == [nil, [2], [3]])
  host.wallClockSkew = 10 * 365 * 86_400_000
  try compact([(6, nil), (4, [4])])
  #expect(try values() == [nil, [2], [3], nil, [4]])
  // An hour later the new time counts. The first tombstone's day is over, and the second one's begins.
  world.run(for: .seconds(3600))
  try compact([(5, [5]), (7, [7])])
  #expect(try values() == [[2], [3], nil, [4], [5], [7]])
}

/// Goal: a broker that always runs for a minute deletes old records, too. Method: it has run for 31 seconds.
@Test func retentionBeginsSoonAfterAStart() throws {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let process = SimulatedHost("a", in: world).start()
  let (store, _) = try foundLogs(partitions: 1, records: 3)
  store.loop = process.data
  var config = LogConfig()
  config.retentionMs = 1000
  let log = try #require(store.claim(TopicIDPartition(postsID, PartitionID(0)), topic: "posts", config: config))
  store.noteHighWatermark(log.logEndOffset, of: TopicPartition("posts", PartitionID(0)))
  for seconds in [Int64(1), 32] { store.tick(at: .milliseconds(seconds * 1000), wallClock: 1_000_000) }
  #expect(log.logStartOffset == Offset(3))
}

/// Goal: a broker that never runs for an hour deletes old records, too, and still does not believe a wrong clock.
/// Otherwise its disk fills up, or everything is deleted. Method: it runs for 50 minutes every third day. In the last
/// run, its clock is ahead by ten years.
@Test func aBrokerThatNeverRunsForAnHourCatchesUp() {
  let (minute, day): (Int64, Int64) = (60_000, 86_400_000)
  var time: Int64 = 1_700_000_000_000
  var note: LogDirectory.AssumedTime?
  for run in 0..<10 {
    var clock = RetentionClock(lastRun: time, note: note)
    time += 3 * day
    let error = run == 9 ? 3650 * day : 0
    for minutes in Int64(0)...50 {
      clock.tick(at: .milliseconds(minutes * minute), wallClock: time + minutes * minute + error)
    }
    time += 50 * minute
    note = clock.assumedTime
    let lag = time - clock.now
    #expect(lag >= 0 && lag < 7 * day, "run \(run)")
  }
}

/// Goal: an operator who restarts a broker because of the warning does not make it believe the wrong clock. Method: the
/// clock jumps by 20 hours, which is less than a broker may pause.
@Test func aRestartDoesNotEndTheDoubt() {
  let (right, jump): (Int64, Int64) = (1_700_000_000_000, 20 * 3_600_000)
  var first = RetentionClock()
  first.tick(at: .milliseconds(0), wallClock: right)
  first.tick(at: .milliseconds(1000), wallClock: right + 1000 + jump)
  func timeAfterRestart(wallClock: Int64) -> Int64 {
    var clock = RetentionClock(lastRun: right + jump, note: first.assumedTime)
    clock.tick(at: .milliseconds(0), wallClock: wallClock)
    return clock.now
  }
  #expect(timeAfterRestart(wallClock: right + 600_000 + jump) == right + 1000)
  #expect(timeAfterRestart(wallClock: right + 600_000) == right + 600_000)
}

/// Goal: runs of less than a minute count for the hour, too. Method: two runs of 50 seconds after a long pause.
@Test func shortRunsCountForTheHour() throws {
  let (first, files) = try foundLogs(partitions: 1)
  first.tick(at: .milliseconds(1), wallClock: 0)
  let later: Int64 = 1_700_000_000_000
  files.writtenAt = 0
  for run in Int64(1)...2 {
    let store = try openLogs(files)
    for time in [Int64(0), 50_000] { store.tick(at: .milliseconds(time), wallClock: later + run * 50_000 + time) }
    store.close(brokerEpoch: .none) {}
    #expect(LogDirectory(path: "logs", fileSystem: files).assumedTime?.age == run * 50_000)
  }
}
