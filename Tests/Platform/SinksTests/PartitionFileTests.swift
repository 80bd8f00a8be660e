import ConsumerSimulator
import Database
import Feeds
import Foundation
import Results
import SQLiteResults
import Sinks
import Social
import Synchronization
import Testing

private let partition = PartitionName(.userActions, 0)
private let one = PartitionCounts(userActions: 1, contentInteractions: 1, systemEvents: 1)

/// A temporary folder that is removed with the test.
final class TemporaryFolder {
  let path = FileManager.default.temporaryDirectory.appendingPathComponent("sinks-\(UUID().uuidString)").path
  deinit { try? FileManager.default.removeItem(atPath: path) }
}

private func post(_ offset: Int64, _ text: String = "rain") -> LogRecord {
  let time = 1_750_000_000_000 + offset * 1000
  let event = Event(id: EventID(milliseconds: time, random: (1, UInt64(offset))), user: 7, .post(text: text))
  return LogRecord(offset: offset, timestamp: time, value: event.json)
}

private func claim(_ folder: TemporaryFolder, log: Range<Int64>, rebuild: Bool = false, counts: PartitionCounts = one)
  throws -> PartitionFile
{
  try PartitionFile.claim(.searchIndex, of: partition, counts: counts, log: log, in: folder.path, rebuild: rebuild)
}

private func found(_ folder: TemporaryFolder) throws -> Int {
  try SocialReader(directory: folder.path).feeds.search("", limit: 200).items.count
}

@Test func aFormerOwnerCannotWrite() throws {
  let folder = TemporaryFolder()
  let former = try claim(folder, log: 0..<0)
  #expect(try former.apply([post(0), post(1)]) == .applied)
  let new = try claim(folder, log: 0..<2)
  #expect(new.next == 2 && new.position == 1)
  #expect(try former.apply([post(2)]) == .fenced)
  #expect(try new.apply([post(1), post(2)]) == .applied)
  #expect(try found(folder) == 3)
}

/// A consumer deletes the files of a replaced log while a gateway compares them with the floor.
@Test func theFloorIsReadWhileFilesDisappear() throws {
  let folder = TemporaryFolder()
  do {
    let writer = try PartitionFile.claim(.timeline, of: partition, counts: one, log: 0..<0, in: folder.path, rebuild: false)
    #expect(try writer.apply([post(0)]) == .applied)
  }
  let floor = TimelineFloor(in: folder.path)
  #expect(try floor.positions { _ in true } == [partition: 1])
  let timeline = SinkDirectory(folder.path, .timeline)
  let file = timeline.file(partition, generation: try #require(timeline.generations()[partition]?.first))
  let isDone = Atomic(false)
  defer { isDone.store(true, ordering: .relaxed) }
  Thread.detachNewThread {
    while !isDone.load(ordering: .relaxed) {
      rename(file, file + "-gone")
      usleep(100)
      rename(file + "-gone", file)
      usleep(300)
    }
  }
  for _ in 0..<2000 { #expect(try floor.positions { _ in true }[partition] ?? 1 == 1) }
}

@Test func anOutdatedLogEndStartsNoRebuild() throws {
  let folder = TemporaryFolder()
  #expect(try claim(folder, log: 0..<0).apply([post(0), post(1)]) == .applied)
  let writer = FileWriter(.searchIndex, counts: one, directory: folder.path)
  writer.refreshLog = { _ in nil }
  #expect(writer.claim([partition: 0..<1]).count == 1)
  writer.refreshLog = { _ in 0..<2 }
  #expect(writer.claim([partition: 0..<1]).isEmpty)
  #expect(writer.offsets(of: partition)?.next == 2)
}

@Test func resultsStayIfCompactionHasRemovedTheirLastRecord() throws {
  let folder = TemporaryFolder()
  #expect(try claim(folder, log: 0..<0).apply([post(0), post(1)]) == .applied)
  let file = try PartitionFile.claim(.searchIndex, of: partition, counts: one, log: 0..<4, in: folder.path, isCompacted: true)
  #expect(try (0..<3).map { _ in try file.apply([post(3)]) } == [.readAgain, .readAgain, .applied])
  #expect(try found(folder) == 3)
}

@Test func anotherNumberOfPartitionsIsRefused() throws {
  let folder = TemporaryFolder()
  _ = try claim(folder, log: 0..<0)
  do throws(SinkError) {
    _ = try PartitionFile.claim(.searchIndex, of: partition, counts: .standard, log: 0..<0, in: folder.path)
    Issue.record("a changed number of partitions was accepted")
  } catch {
    #expect(error == .partitionsChanged(topic: "user-actions", was: 1, now: 3))
  }
}

@Test func readersKeepTheOldResultsUntilTheNewHaveCaughtUp() throws {
  let folder = TemporaryFolder()
  let records = (0..<5).map { post($0) }
  #expect(try claim(folder, log: 0..<5).apply(records) == .applied)
  let reader = SocialReader(directory: folder.path)
  #expect(try reader.feeds.search("rain", limit: 9).items.count == 5)
  let rebuilt = try claim(folder, log: 0..<5, rebuild: true)
  #expect(rebuilt.position == 0)
  #expect(try rebuilt.apply(Array(records[..<4])) == .applied)
  #expect(try reader.feeds.search("rain", limit: 9).items.count == 5)
  // After a restart, the rebuild continues and does not start again.
  let restarted = try claim(folder, log: 0..<5)
  #expect(restarted.next == 4)
  #expect(try restarted.apply([records[3], post(4, "sun")]) == .applied)
  #expect(try reader.feeds.search("sun", limit: 9).items.count == 1)
  #expect(
    try FileManager.default.contentsOfDirectory(atPath: folder.path + "/search-index").sorted().first
      == "user-actions-0.2.db")
}

@Test func contentsAreFoundWhileRebuildsDeleteOldGenerations() throws {
  let folder = TemporaryFolder()
  let (directory, rebuilds) = (folder.path, 300)
  #expect(try claim(folder, log: 0..<1).apply([post(0)]) == .applied)
  let isFinished = Atomic(false)
  let writer = Thread {
    for _ in 0..<rebuilds {
      _ = try? PartitionFile.claim(.searchIndex, of: partition, counts: one, log: 0..<1, in: directory, rebuild: true)
        .apply([post(0)])
    }
    isFinished.store(true, ordering: .relaxed)
  }
  writer.start()
  while !isFinished.load(ordering: .relaxed) {
    #expect(throws: Never.self) { try #require(try PartitionContents(.searchIndex, partition, in: directory)) }
  }
  #expect(try claim(folder, log: 0..<1).connection.path.hasSuffix(".\(rebuilds + 1).db"))
}

/// Goal: neither a producer's timestamp nor a damaged number can end a process that computes with it. Method: the most
/// extreme ones.
@Test func extremeNumbersDoNoHarm() throws {
  let folder = TemporaryFolder()
  let records = [Int64.max, .min].enumerated().map {
    LogRecord(offset: Int64($0), timestamp: $1, value: post(0).value)
  }
  #expect(try claim(folder, log: 0..<2).apply(records) == .applied)
  let progress = try SocialReader(directory: folder.path).progress(of: .searchIndex)
  #expect(progress.values.map(\.time) == [0])

  let path = folder.path + "/search-index/user-actions-0.1.db"
  try Connection(path: path, .write).execute("UPDATE cursor SET epoch = 9223372036854775807")
  #expect(try claim(folder, log: 0..<2).next == 0, "it is made again from the log")
}

/// `verify` cannot compare tables with another schema.
@Test func resultsOfAnotherVersionAreMarked() throws {
  let folder = TemporaryFolder()
  let file = try claim(folder, log: 0..<1)
  #expect(try file.apply([post(0)]) == .applied)
  #expect(try PartitionContents(.searchIndex, partition, in: folder.path)?.isOutdated == false)
  try file.connection.execute("PRAGMA user_version = 99")
  #expect(try PartitionContents(.searchIndex, partition, in: folder.path)?.isOutdated == true)
}

@Test func errorsOfAllProcessesOfASinkAreKept() throws {
  let folder = TemporaryFolder()
  _ = try claim(folder, log: 0..<0)
  SinkErrors(count: 2, present: "no leader").note(for: .searchIndex, instance: 2, in: folder.path)
  SinkErrors(count: 1).note(for: .searchIndex, instance: 1, in: folder.path)
  #expect(SinkErrors(of: .searchIndex, in: folder.path) == SinkErrors(count: 3, present: "no leader"))
  #expect(SinkErrors(of: .searchIndex, instance: 1, in: folder.path) == SinkErrors(count: 1))
}

/// Retention and `DeleteRecords` can leave an empty partition.
@Test func resultsStayWhenTheLogIsEmptied() throws {
  let folder = TemporaryFolder()
  #expect(try claim(folder, log: 0..<3).apply((0..<3).map { post($0) }) == .applied)
  let file = try claim(folder, log: 3..<3)
  #expect(file.position == 3)
  #expect(try found(folder) == 3)
  #expect(try file.apply([post(3)]) == .applied)
  // Only the records that were not read are lost.
  #expect(try claim(folder, log: 9..<10).apply([post(9)]) == .applied)
  #expect(try found(folder) == 5)
}

/// If readers used the results too early, they would see posts that were deleted long ago.
@Test func deletedPostsDoNotReappearDuringARebuild() throws {
  let folder = TemporaryFolder()
  let time: Int64 = 1_750_000_002_000
  let secret = post(0, "secret")
  let id = EventID(milliseconds: 1_750_000_000_000, random: (1, 0))
  let deletion = Event(
    id: EventID(milliseconds: time, random: (1, 2)), user: 7, .delete(PostID(author: 7, id: id)))
  let file = try claim(folder, log: 0..<3)
  #expect(try file.apply([secret, post(1)]) == .applied)
  #expect(try found(folder) == 0)
  #expect(try file.apply([LogRecord(offset: 2, timestamp: time, value: deletion.json)]) == .applied)
  #expect(try found(folder) == 1)
}

@Test func aFullDiskOnlyDelaysWrites() throws {
  let folder = TemporaryFolder()
  let file = try claim(folder, log: 0..<0)
  #expect(try file.apply([post(0)]) == .applied)
  let pages = try #require(try file.connection.integer("PRAGMA page_count"))
  try file.connection.execute("PRAGMA max_page_count = \(pages)")
  let large = (1..<50).map { post($0, String(repeating: "word ", count: 1000)) }
  do throws(DatabaseError) {
    _ = try file.apply(large)
    Issue.record("the records fitted on a full disk")
  } catch {
    #expect(error.isDiskFull)
  }
  #expect(file.next == 1)
  #expect(try found(folder) == 1)
  try file.connection.execute("PRAGMA max_page_count = 1000000")
  #expect(try file.apply(large) == .applied)
  #expect(try found(folder) == 50)
}

/// The process dies at record 3 each time. The next process writes one record at a time, so `next` names this record.
@Test func anOperatorCanSkipARecordThatEndsTheProcess() throws {
  let folder = TemporaryFolder()
  let records = (0..<6).map { post($0) }
  for _ in 0..<2 {
    let file = try claim(folder, log: 0..<6)
    try file.connection.execute(
      "CREATE TEMP TRIGGER crash BEFORE UPDATE OF next ON cursor WHEN new.next > 3 BEGIN SELECT RAISE(ABORT, 'crash'); END")
    #expect(throws: DatabaseError.self) { try file.apply(records) }
  }
  #expect(try PartitionFile.skip(.searchIndex, partition, in: folder.path) == 3)
  let file = try claim(folder, log: 0..<6)
  #expect(try file.apply(Array(records[2...])) == .applied)
  #expect(file.asideCount == 1)
  #expect(try found(folder) == 5)
}

@Test func aHealthyConsumerSkipsNothing() throws {
  let folder = TemporaryFolder()
  let records = [post(0), post(1)]
  #expect(try claim(folder, log: 0..<1).apply([records[0]]) == .applied)
  _ = try claim(folder, log: 0..<1)
  let file = try claim(folder, log: 0..<1)
  #expect(throws: DatabaseError.self) { try PartitionFile.skip(.searchIndex, partition, in: folder.path) }
  #expect(try file.apply(records) == .applied)
  #expect(try found(folder) == 2)
}

@Test func aGapIsAcceptedWhenItIsReadTwice() throws {
  let folder = TemporaryFolder()
  let file = try claim(folder, log: 0..<9)
  #expect(try file.apply([post(0), post(1), post(4)]) == .readAgain)
  #expect(file.position == 2)
  #expect(try file.apply([post(2), post(4)]) == .readAgain)
  #expect(try file.apply([post(4), post(5)]) == .applied)
  #expect(file.next == 6)
}

/// Wrong clocks and hostile sizes. The records go to `aside`, and the next event counts.
@Test func invalidRecordsAreSetAside() throws {
  let folder = TemporaryFolder()
  let file = try claim(folder, log: 0..<6)
  let values: [[UInt8]] = [
    [], Array("null".utf8), [0xff, 0xfe], [UInt8](repeating: UInt8(ascii: "{"), count: 1_000_000),
    Array(#"{"id":"0190b5a2-7c3e-7abc-8def-0123456789ab","type":"post","user_id":7,"text":"late"}"#.utf8),
  ]
  var records = values.enumerated().map { LogRecord(offset: Int64($0), timestamp: 1_750_000_000_000, value: $1) }
  records[0].timestamp = .min
  records[1].timestamp = .max
  records.append(post(5))
  #expect(try file.apply(records) == .applied)
  #expect(file.asideCount == 5)
  #expect(try found(folder) == 1)
}

/// Consumers and checker have different JSON parsers, but reject the same records.
@Test func theCheckerSetsTheSameRecordsAside() throws {
  let folder = TemporaryFolder()
  let time: Int64 = 1_750_000_000_000
  let partition = PartitionName(.userActions, 0)
  let id = EventID(milliseconds: time, random: (1, 1))
  let good = #"{"id":"\#(id)","type":"post","user_id":8,"text":"x"}"#
  func with(_ old: String, _ new: String) -> [UInt8] { Array(good.replacingOccurrences(of: old, with: new).utf8) }
  var values: [[UInt8]] = [
    [], Array("null".utf8), Array("7".utf8), Array("[]".utf8), Array(good.utf8.dropLast()), Array((good + " 1").utf8),
    with("8,", "8.0,"), with("8,", "8e0,"), with("8,", "-8,"), with("8,", "08,"), with("8,", "\"\(String(repeating: "u", count: 129))\","),
    with("8,", "\"\","), with("8,", "\"a\\nb\","), with("8,", "8,\"visibility\":\"friends\","), with("8,", "0,"), with("8,", "9,"),
    with("\"x\"", "\"\""), with("\"x\"", "[\"x\"]"), with("\"x\"", "null"), with("\"x\"", "\"\\ud800\""),
    with("\"x\"", "\"\\u0000\""), with("\"x\"", "\"\t\""),
    with("\"x\"", "\"\(String(repeating: "x", count: 65_536))\""),
    with("\"id\"", "\"ID\""), with("\(id)", "\(id)0"), with("-7", "-4"), with("\"post\"", "\"\""),
    with("\"post\"", "7"),
    with("\"post\"", "\"\(String(repeating: "p", count: 65))\""), with("\"post\"", "\"po st\""),
    with("\"post\"", "\"post\",\"type\":\"like\""), with("\"post\"", "\"like\""), with("\"post\"", "\"job_failed\""),
    with("\"x\"", "\"x\",\"more\":" + String(repeating: "[", count: 70) + String(repeating: "]", count: 70)),
  ]
  values.append(with("\"x\"", "\"?\"").map { $0 == UInt8(ascii: "?") ? 0xff : $0 })
  var log = MemoryLog()
  for value in values { log.append(value, timestamp: time, to: partition, isRubbish: true) }
  log.append(with("\"post\"", "\"post.2\""), timestamp: time, to: partition)
  log.append(with("\"x\"", "\"x\",\"more\":{\"a\":[1.5e3,null,1e999]}"), timestamp: time, to: partition)
  // The same id, written with an escape, is a copy and not an invalid record.
  log.append(with("\(id)", "\\u0030\(id.description.dropFirst())"), timestamp: time, to: partition)
  let file = try PartitionFile.claim(
    .timeline, of: partition, counts: MemoryLog.counts, log: log.range(partition), in: folder.path)
  #expect(try file.apply(log.read(partition, from: 0, limit: 1000)) == .applied)
  #expect(file.asideCount == values.count)
  #expect(try Verdict.violation(.timeline, partition, log, in: folder.path) == nil)
}

/// A sink does not remember the ids of events that it does not use, and compares tags by their bytes.
@Test(arguments: Sink.allCases) func theCheckerAgreesAboutIDsAndTagsThatAreUsedTwice(_ sink: Sink) throws {
  let folder = TemporaryFolder()
  let time: Int64 = 1_750_000_000_000
  func id(_ number: UInt64) -> EventID { EventID(milliseconds: time, random: (1, number)) }
  let events = [
    Event(id: id(1), user: 8, .like(PostID(author: 9, id: id(9)))), Event(id: id(1), user: 8, .post(text: "again")),
    Event(id: id(2), user: 8, .post(text: "#caf\u{e9}")), Event(id: id(2), user: 6, .post(text: "copied")),
    Event(id: id(3), user: 8, .post(text: "#cafe\u{301}")),
    // For most sinks, the first deleted id is not a post. The second one belongs to another user.
    Event(id: id(4), user: 8, .delete(PostID(author: 8, id: id(1)))),
    Event(id: id(5), user: 6, .delete(PostID(author: 6, id: id(2)))),
  ]
  var log = MemoryLog()
  let partition = PartitionName(.userActions, 0)
  for event in events { log.append(event.json, timestamp: time, to: partition) }
  let file = try PartitionFile.claim(
    sink, of: partition, counts: MemoryLog.counts, log: log.range(partition), in: folder.path)
  #expect(try file.apply(log.read(partition, from: 0, limit: 100)) == .applied)
  #expect(file.asideCount == 0)
  #expect(try Verdict.violation(sink, partition, log, in: folder.path) == nil)
}

/// New ids wait in memory until there are enough for one statement.
@Test func anIDIsKnownWhileItWaitsAndAfterItWasStored() throws {
  let folder = TemporaryFolder()
  let time: Int64 = 1_750_000_000_000
  var next: Int64 = 0
  // Each post has another author, so only its id shows that it is a copy.
  func posts(_ numbers: [UInt64]) -> [LogRecord] {
    numbers.map { number in
      defer { next += 1 }
      let id = EventID(milliseconds: time, random: (1, number))
      return LogRecord(offset: next, timestamp: time, value: Event(id: id, user: UserID(number: next + 1), .post(text: "rain")).json)
    }
  }
  let first = posts(Array(2...21) + [21, 20, 2, 1, 1])
  #expect(try claim(folder, log: 0..<0).apply(first) == .applied)
  #expect(try found(folder) == 21)
  #expect(try claim(folder, log: 0..<next).apply(first.suffix(1) + posts(Array(1...22))) == .applied)
  #expect(try found(folder) == 22)
}

/// Some programs write ids in capitals. Consumers and checker still expect the event in the same partition.
@Test func capitalsInAnIDChangeNothing() throws {
  let folder = TemporaryFolder()
  let time: Int64 = 1_750_000_000_000
  var log = MemoryLog()
  for number: UInt64 in 1...8 {
    let about = PostID(author: 9, id: EventID(milliseconds: time, random: (0xabc, number)))
    let event = Event(id: EventID(milliseconds: time, random: (0xdef, number)), user: 8, .click(about))
    let route = event.route(MemoryLog.counts)
    let value = String(decoding: event.json, as: UTF8.self)
      .replacingOccurrences(of: about.description, with: about.description.uppercased())
      .replacingOccurrences(of: event.id.description, with: event.id.description.uppercased())
    log.append(Array(value.utf8), timestamp: time, to: PartitionName(route.topic, route.partition))
  }
  #expect(log.records.count == 2)
  for (partition, records) in log.records {
    let file = try PartitionFile.claim(
      .analytics, of: partition, counts: MemoryLog.counts, log: log.range(partition), in: folder.path)
    #expect(try file.apply(records) == .applied)
    #expect(file.asideCount == 0)
    #expect(try Verdict.violation(.analytics, partition, log, in: folder.path) == nil)
  }
}

/// Both the event's id and its record have a time in the year 2035, so nobody can notice the wrong clock.
@Test func aWrongClockMakesNothingExpire() throws {
  let folder = TemporaryFolder()
  let file = try claim(folder, log: 0..<4)
  let first = post(0)
  let time: Int64 = 2_050_000_000_000
  let wrong = Event(id: EventID(milliseconds: time, random: (0, 0)), user: 7, .post(text: "2035"))
  let copy = LogRecord(offset: 2, timestamp: first.timestamp + 60_000, value: first.value)
  let outcome = try file.apply([first, LogRecord(offset: 1, timestamp: time, value: wrong.json), copy, post(3)])
  #expect(outcome == .applied)
  #expect(file.asideCount == 0)
  #expect(try found(folder) == 3)
}

/// A record may have an old timestamp, too.
@Test(arguments: Sink.allCases) func aLateCopyStopsNothing(_ sink: Sink) throws {
  let folder = TemporaryFolder()
  let time: Int64 = 1_750_000_000_000
  let about = PostID(author: 9, id: EventID(milliseconds: time, random: (2, 1)))
  let first = Event(id: EventID(milliseconds: time, random: (1, 1)), user: 7, .post(text: "#rain"))
  let second = Event(id: EventID(milliseconds: time, random: (1, 2)), user: 7, .comment(about, text: "#rain"))
  var events = [first, second]
  for minute: Int64 in 1...20 {
    let id = EventID(milliseconds: time + minute * 60_000, random: (1, 1))
    events.append(Event(id: id, user: 7, .post(text: "later")))
  }
  events += [first, second]
  let records = events.enumerated().map { offset, event in
    LogRecord(offset: Int64(offset), timestamp: event.id.milliseconds, value: event.json)
  }
  let file = try PartitionFile.claim(sink, of: partition, counts: one, log: 0..<24, in: folder.path)
  #expect(try file.apply(records) == .applied)
  #expect(file.next == 24 && file.asideCount == 0)
}

@Test func readersNoticeARebuiltFile() throws {
  let folder = TemporaryFolder()
  #expect(try claim(folder, log: 0..<1).apply([post(0, "old")]) == .applied)
  let reader = SocialReader(directory: folder.path)
  #expect(try reader.feeds.search("old", limit: 9).items.count == 1)
  for suffix in ["", "-wal", "-shm"] {
    try? FileManager.default.removeItem(atPath: "\(folder.path)/search-index/user-actions-0.1.db\(suffix)")
  }
  #expect(try claim(folder, log: 0..<1).apply([post(0, "new")]) == .applied)
  #expect(try reader.feeds.search("new", limit: 9).items.count == 1)
}

/// Damaged files are rebuilt, because the log still has all data.
@Test func aDamagedFileIsRebuilt() throws {
  let folder = TemporaryFolder()
  let records = (0..<50).map { post($0, String(repeating: "word ", count: 100)) }
  #expect(try claim(folder, log: 0..<50).apply(Array(records[..<40])) == .applied)
  let path = folder.path + "/search-index/user-actions-0.1.db"
  for start in [0, 4096] {
    var bytes = try Data(contentsOf: URL(fileURLWithPath: path))
    bytes.replaceSubrange(start..<bytes.count, with: Data(repeating: 0x5a, count: bytes.count - start))
    try bytes.write(to: URL(fileURLWithPath: path))
    var file = try claim(folder, log: 0..<50)
    for _ in 0..<5 where file.next < 50 {
      let outcome = try file.apply(records.filter { $0.offset >= file.position })
      if outcome == .fenced { file = try claim(folder, log: 0..<50) }
    }
    #expect(file.next == 50)
    #expect(try found(folder) == 50)
  }
}
