import KafkaClient
import Testing

@testable import Monitor

/// Which records the monitor fetches for the time lag. Each partition of the topic ends at 1,000.
struct UnreadRecordsTests {
  private var cluster = Observations()
  private var records = UnreadRecords()
  private var start: Int64 = 0
  private var batchBytes = 100
  private var error: ErrorCode?
  /// The leader's answer to a search from an offset.
  private var record: (Int64) -> UnreadRecord = { UnreadRecord(offset: $0, timestamp: 7, isCommitted: true) }
  private var latest = ClusterObservation(at: 0)

  init() { cluster.ends = [1_000, 1_000, 1_000] }

  /// One round, with a group at each of these offsets of partition 0. Returns the offsets that were fetched.
  @discardableResult private mutating func round(_ committed: [Int64], awaitsTurn: Bool = false) -> [Int64] {
    var observation = cluster.next()
    observation.extents?[0].start = start
    observation.groups = committed.enumerated().map { number, offset in
      var group = ClusterObservation.Group(name: "g\(number)")
      group.awaitsTurn = awaitsTurn
      if !awaitsTurn { group.positions = [.init(topic: "user-actions", partition: 0, committed: offset)] }
      return group
    }
    var fetched: [Int64] = []
    for request in records.plan(observation, at: observation.at).values.joined() {
      guard records.allows(request, at: observation.at) else { continue }
      var search = UnreadSearch()
      search.bytes = batchBytes
      for (partition, read) in request.reads {
        fetched.append(read.from)
        search.errors[partition] = error
        if error == nil { search.found[partition] = record(read.from) }
      }
      records.note(.success(search), to: request, at: observation.at)
    }
    latest = records.completing(observation)
    return fetched
  }

  private var unread: [UnreadRecord?] { (latest.groups ?? []).map { $0.positions?.first?.unread } }

  @Test mutating func aPositionIsFetchedOnceForAllGroupsUntilItIsRefreshed() {
    #expect(round([10, 10, 1_000]) == [10])
    for _ in 1..<300 { #expect(round([10, 10, 1_000]).isEmpty) }
    #expect(unread.map { $0?.timestamp } == [7, 7, nil])
    #expect(round([10, 11, 1_000]).sorted() == [10, 11])
  }

  @Test mutating func aDeletedRecordIsReplacedByTheFirstOfTheLog() {
    round([10])
    start = 400
    #expect(round([10]) == [400])
    start = 1_000
    #expect(round([10]).isEmpty)
    #expect(unread == [nil])
  }

  @Test mutating func aSearchThatFoundOnlyMarkersContinuesWhenTheLogGrows() {
    record = { _ in UnreadRecord(offset: 1_000, timestamp: nil, isCommitted: false) }
    #expect(round([998]) == [998])
    for _ in 0..<10 { #expect(round([998]).isEmpty) }
    cluster.ends[0] = 1_001
    #expect(round([998]) == [1_000])
  }

  @Test mutating func aRecordOfAnOpenTransactionIsFetchedAgain() {
    record = { UnreadRecord(offset: $0, timestamp: 7, isCommitted: false) }
    let fetched = (0..<11).flatMap { _ in round([10]) }
    #expect(fetched == [10, 10, 10])
  }

  @Test mutating func manyPositionsAreFetchedInTurnAlsoWhileTheirGroupsWait() {
    let offsets = Array(Int64(0)..<900)
    let first = round(offsets)
    let second = round(offsets, awaitsTurn: true)
    #expect(first.count == UnreadRecords.readsPerRound)
    #expect((first + second).sorted() == offsets)
    #expect(round(offsets).isEmpty)
    #expect(!unread.contains(nil))
  }

  @Test mutating func largeBatchesStayWithinTheBudgetOfBytes() {
    batchBytes = UnreadRecords.bytesPerSecond * 3
    let fetched = (0..<12).flatMap { _ in round([1, 2, 3, 4, 5, 6]) }
    #expect(fetched.count == 4 && Set(fetched).count == 4)
  }

  @Test mutating func aDeniedTopicIsReportedAndNotFetchedForEachCommit() {
    error = .topicAuthorizationFailed
    let fetched = (0..<100).flatMap { (second: Int64) in round([second, 500 + second]) }
    #expect(fetched.count == 1)
    #expect(latest.failures == ["the time lag in user-actions: this principal lacks the Read permission"])
  }
}
