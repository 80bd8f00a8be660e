import Sinks
import Social
import Testing
import Visibility

@testable import Gateway

@Suite struct WithoutLogTests {
  private let counts = PartitionCounts(userActions: 1, contentInteractions: 1, systemEvents: 1)
  private let partition = PartitionName(.userActions, 0)

  private func behind(_ freshness: Freshness, next: Int64, now: Int64) -> Int64? {
    let progress = [partition: SocialReader.Progress(next: next, time: 0, asides: 0, partitions: 1)]
    return freshness.behind(.timeline, counts, progress, now: now, wall: 1_000_000 + now)
  }

  private func asked(_ ends: KeyValuePairs<Int64, Int64>) -> Freshness {
    var freshness = Freshness()
    for (time, end) in ends { _ = freshness.learn(end: end, of: partition, askedAt: time) }
    return freshness
  }

  @Test func aRecordIsAsOldAsTheLastQuestionThatDidNotFindIt() {
    let freshness = asked([0: 10, 100: 10, 200: 13, 300: 14])
    #expect([10, 12, 13, 14].map { behind(freshness, next: $0, now: 350) } == [250, 250, 150, 0])
    #expect(behind(freshness, next: 14, now: 2300) == nil, "the brokers are silent")
  }

  @Test func anOwnRecordIsMissingAtOnceAndOnlyALaterAnswerTakesItBack() {
    var freshness = asked([100: 10])
    freshness.stored(partition, 10, at: 150)
    let early = freshness.learn(end: 10, of: partition, askedAt: 140)
    #expect(!early && behind(freshness, next: 10, now: 160) == 60)
    let late = freshness.learn(end: 10, of: partition, askedAt: 240)
    #expect(late && behind(freshness, next: 10, now: 260) == 0)
  }

  @Test func aMarkerIsNotMissing() {
    var freshness = asked([0: 10, 100: 12])
    freshness.learn(blank: 11..<12, of: partition)
    #expect(behind(freshness, next: 10, now: 500) == 500 && behind(freshness, next: 11, now: 500) == 0)
    for (time, end): (Int64, Int64) in [(900, 12), (1000, 13)] {
      _ = freshness.learn(end: end, of: partition, askedAt: time)
    }
    #expect(behind(freshness, next: 11, now: 1050) == 150)
  }

  @Test func resultsAreCompleteOnlyAfterALaterQuestion() {
    #expect(!asked([0: 10]).isComplete(partition, next: 10, at: 50))
    let freshness = asked([0: 10, 100: 11, 200: 15])
    #expect(!freshness.isComplete(partition, next: 10, at: 50) && freshness.isComplete(partition, next: 11, at: 50))
  }

  @Test func ownEventsCountUntilTheResultsHaveThem() throws {
    let now: Int64 = 1_766_000_000_000
    let id = EventID(milliseconds: now - 5, random: (0, 1))
    var unapplied = UnappliedEvents()
    func codes(gone: Set<UserID> = []) throws -> [String?] {
      let like = { #"{"type":"like","user_id":\#($0 as Int),"post_id":"\#(PostID(author: 1, id: id))"}"# }
      let body = Array([2, 3].map(like).joined(separator: "\n").utf8)
      var ids = AscendingIDs(seed: 1)
      let list = try body.withUnsafeBufferPointer { try EventList($0, maximum: 9) }
      var batch = Batch(body, list, EventCheck(counts: counts, now: now), ids: &ids)
      unapplied.refuse(in: &batch, given: WriteFacts(), gone: gone)
      return batch.entries.map { if case .failure(let refusal) = $0.result { refusal.code } else { nil } }
    }
    unapplied.add(Event(id: id, user: 1, .block(2)), arrival: now - 5, at: LogPlace(partition, offset: 4))
    unapplied.add(Event(id: id, user: 3, .deleteAccount), arrival: now - 5, at: LogPlace(partition, offset: 5))
    #expect(try codes() == ["blocked", "account_deleted"])
    unapplied.forget { $0.offset < 5 }
    #expect(try codes() == [nil, "account_deleted"])
    unapplied.forget { $0.offset < 6 }
    #expect(try codes(gone: [2]) == ["account_deleted", nil])
  }
}
