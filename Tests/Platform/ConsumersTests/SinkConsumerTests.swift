import Consumers
import Feeds
import Foundation
import KafkaClient
import Results
import SQLiteResults
import Sinks
import Social
import Testing

private let counts = PartitionCounts(userActions: 1, contentInteractions: 1, systemEvents: 1)

/// A consumer of `search-index` on a log in memory, with real files.
private final class Bench {
  let source = MemorySource()
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent("consumers-\(UUID().uuidString)").path
  private(set) var said: [String] = []
  var partitions = counts
  private(set) lazy var consumer = SinkConsumer(
    .searchIndex, counts: partitions, directory: folder, source: source, now: { [source] in source.nanoseconds },
    say: { [unowned self] in said.append($0) })

  deinit { try? FileManager.default.removeItem(atPath: folder) }

  func assign() { source.events.append(.assigned([MemorySource.place])) }

  /// Runs until this time has passed on the source's clock.
  func run(milliseconds: Int64 = 500) throws {
    let end = source.nanoseconds + milliseconds * 1_000_000
    while source.nanoseconds < end { try consumer.step() }
  }

  /// The texts that search finds, oldest first.
  func found() throws -> [String] {
    try SocialReader(directory: folder).feeds.search("", limit: 200).items.map(\.text).reversed()
  }
}

@Test func readingContinuesFromTheFileAfterARebalance() throws {
  let bench = Bench()
  bench.source.append("a", "b")
  bench.assign()
  try bench.run()
  bench.source.append("c")
  bench.source.events.append(.revoked)
  try bench.run()
  #expect(bench.source.stops == 1)
  #expect(try bench.found() == ["a", "b"])
  bench.assign()
  try bench.run(milliseconds: 1500)
  #expect(try bench.found() == ["a", "b", "c"])
  // Reading starts one record earlier, to prove that this is the same log.
  #expect(bench.source.starts == [0, 1])
  #expect(bench.source.committed == 3)
}

@Test func oneOfManyPartitionsIsCommittedEveryFourSeconds() throws {
  let bench = Bench()
  bench.partitions = PartitionCounts(userActions: 1000, contentInteractions: 1, systemEvents: 1)
  bench.source.partitions = 1000
  bench.assign()
  var committed: Set<Int64> = []
  for _ in 0..<20 {
    bench.source.append("a")
    try bench.run()
    if let offset = bench.source.committed { committed.insert(offset) }
  }
  #expect(committed.count == 2)
  bench.consumer.finish()
  #expect(bench.source.committed == 20)
}

@Test func lostPartitionsAreGivenUpAtOnce() throws {
  let bench = Bench()
  bench.source.append("a")
  bench.assign()
  try bench.run(milliseconds: 1500)
  bench.source.append("b")
  try bench.consumer.step()
  bench.source.hasLostPartitions = true
  bench.source.events.append(.revoked)
  try bench.consumer.step()
  #expect(bench.source.stops == 1 && bench.source.committed == 1)
  #expect(try bench.found() == ["a"])
  bench.source.hasLostPartitions = false
  bench.assign()
  try bench.run(milliseconds: 1500)
  #expect(try bench.found() == ["a", "b"])
}

@Test func aMemberWithoutPartitionsAnswersTheGroup() throws {
  let bench = Bench()
  bench.source.events.append(.assigned([]))
  try bench.run()
  #expect(bench.source.starts == [nil])
}

@Test func recordsThatTheClientLosesAreReadAgain() throws {
  let bench = Bench()
  bench.source.append("a", "b", "c", "d")
  bench.source.lost = [1]
  bench.assign()
  try bench.run()
  #expect(try bench.found() == ["a", "b", "c", "d"])
}

/// The consumer notices this even without new records.
@Test func anOperatorCanRebuildTheResults() throws {
  let bench = Bench()
  bench.source.append("a", "b")
  bench.assign()
  try bench.run()
  #expect(try PartitionFile.rebuild(.searchIndex, in: bench.folder) == [PartitionName(.userActions, 0)])
  try bench.run(milliseconds: 5000)
  #expect(bench.source.starts.compactMap(\.self) == [0, 0])
  #expect(try bench.found() == ["a", "b"])
  let files = try FileManager.default.contentsOfDirectory(atPath: "\(bench.folder)/search-index")
  #expect(files.filter { $0.hasSuffix(".db") } == ["user-actions-0.2.db"])
}

@Test func aFencedConsumerClaimsAgainIfStillAssigned() throws {
  let bench = Bench()
  bench.source.append("a")
  bench.assign()
  try bench.run()
  let other = try PartitionFile.claim(
    .searchIndex, of: PartitionName(.userActions, 0), counts: counts, log: 0..<1, in: bench.folder)
  bench.source.append("b")
  try bench.run()
  #expect(try bench.found() == ["a"])
  try bench.run(milliseconds: 3000)
  #expect(try bench.found() == ["a", "b"])
  #expect(other.next == 1)
}

@Test func anotherLogRebuildsTheResults() throws {
  let bench = Bench()
  bench.source.append("a", "b", "c")
  bench.assign()
  try bench.run()
  bench.source.log = []
  bench.source.append("other")
  bench.source.events = [
    .failed(GroupMember.Failure(.offsetOutOfRange, MemorySource.place, ClientError(code: 1, "offset out of range")))
  ]
  try bench.run()
  #expect(try bench.found() == ["other"])
}

@Test func aPartitionWithoutALeaderIsRetried() throws {
  let bench = Bench()
  try Sink.searchIndex.prepare(bench.folder, for: counts)
  bench.source.append("a")
  bench.source.isReachable = false
  bench.assign()
  try bench.run(milliseconds: 3000)
  let trouble = "user-actions-0: no leader; retrying every second"
  #expect(bench.said == [trouble])
  // The dashboard gets the error, too.
  #expect(SinkErrors(of: .searchIndex, in: bench.folder) == SinkErrors(count: 1, present: trouble))
  bench.source.isReachable = true
  try bench.run(milliseconds: 1500)
  #expect(try bench.found() == ["a"])
  #expect(bench.said.last == "user-actions-0: works again")
  #expect(SinkErrors(of: .searchIndex, in: bench.folder) == SinkErrors(count: 1))
}

@Test func anErrorThatAnotherConsumerHasClearedIsReportedAgain() throws {
  let bench = Bench()
  try Sink.searchIndex.prepare(bench.folder, for: counts)
  bench.source.isReachable = false
  bench.assign()
  try bench.run()
  SinkErrors(count: 1).note(for: .searchIndex, instance: 1, in: bench.folder)
  try bench.run(milliseconds: 1500)
  #expect(SinkErrors(of: .searchIndex, in: bench.folder).present == "user-actions-0: no leader; retrying every second")
}

/// This also works without new records.
@Test func theErrorEndsWhenAPartitionHasALeaderAgain() throws {
  let bench = Bench()
  try Sink.searchIndex.prepare(bench.folder, for: counts)
  bench.source.isReachable = false
  bench.assign()
  try bench.run(milliseconds: 1500)
  #expect(SinkErrors(of: .searchIndex, in: bench.folder).present != nil)
  bench.source.isReachable = true
  try bench.run(milliseconds: 1500)
  #expect(bench.said.last == "user-actions-0: works again")
  #expect(SinkErrors(of: .searchIndex, in: bench.folder) == SinkErrors(count: 1))
}

@Test func anOutageEndsWithoutNewRecords() throws {
  let bench = Bench()
  bench.source.append("a")
  bench.assign()
  try bench.run()
  bench.source.isReachable = false
  bench.source.events = [
    .failed(GroupMember.Failure(.passing, nil, ClientError(code: -187, "all brokers are down")))
  ]
  try bench.run(milliseconds: 2500)
  #expect(SinkErrors(of: .searchIndex, in: bench.folder).present != nil)
  bench.source.isReachable = true
  try bench.run(milliseconds: 1500)
  #expect(SinkErrors(of: .searchIndex, in: bench.folder) == SinkErrors(count: 1))
}

@Test func newPartitionsEndTheConsumer() throws {
  let bench = Bench()
  bench.assign()
  try bench.run()
  bench.source.partitions = 2
  bench.source.events = [.revoked]
  bench.assign()
  #expect(throws: ConsumerError.self) { try bench.run() }
  // The next start fails, too.
  let more = PartitionCounts(userActions: 2, contentInteractions: 1, systemEvents: 1)
  #expect(throws: SinkError.partitionsChanged(topic: "user-actions", was: 1, now: 2)) {
    try Sink.searchIndex.prepare(bench.folder, for: more)
  }
}
