import Sinks
import Social
import Testing

@testable import Gateway

private let counts = PartitionCounts(userActions: 2, contentInteractions: 1, systemEvents: 1)
private let first = PartitionName(.userActions, 0)
private let second = PartitionName(.userActions, 1)

private func results(_ next: Int64, time: Int64 = 0) -> SocialReader.Progress {
  .init(next: next, time: time, asides: 0, partitions: 2)
}

@Suite struct FreshnessTests {
  private func behind(_ freshness: Freshness, _ progress: [PartitionName: SocialReader.Progress], now: Int64) -> Int64?
  {
    freshness.behind(.timeline, counts, progress, now: now, wall: 1_000_000 + now)
  }

  @Test func theAgeIsUnknownBeforeTheLogIsRead() {
    var freshness = Freshness()
    #expect(behind(freshness, [:], now: 0) == nil)
    freshness.began(first, at: 0)
    #expect(behind(freshness, [:], now: 0) == nil)
    freshness.began(second, at: 0)
    #expect(behind(freshness, [:], now: 0) == 0)
    #expect(!freshness.hasSeen(LogPlace(first, offset: 0)))
    freshness.saw(first, 0, at: 10)
    #expect(freshness.hasSeen(LogPlace(first, offset: 0)) && !freshness.hasSeen(LogPlace(first, offset: 1)))
    // The log has records, but there are no results.
    #expect(behind(freshness, [:], now: 20) == nil)
  }

  /// An hour of silence before the event does not count.
  @Test func theOldestMissingEventCounts() {
    var freshness = Freshness()
    for partition in [first, second] { freshness.began(partition, at: 100) }
    let done = [first: results(100), second: results(100)]
    #expect(behind(freshness, done, now: 3_600_000) == 0)
    freshness.saw(first, 100, at: 3_600_000)
    #expect(behind(freshness, done, now: 3_600_007) == 7)
    freshness.saw(first, 101, at: 3_601_000)
    freshness.saw(second, 100, at: 3_601_500)
    #expect(behind(freshness, done, now: 3_602_000) == 2000)
    #expect(behind(freshness, [first: results(101), second: results(100)], now: 3_602_000) == 1000)
    #expect(behind(freshness, [first: results(102), second: results(101)], now: 3_602_000) == 0)
  }

  @Test func anAcknowledgedWriteIsMissingBeforeTheReaderHasIt() {
    var freshness = Freshness()
    for partition in [first, second] { freshness.began(partition, at: 100) }
    let old = [first: results(100), second: results(100)]
    let new = [first: results(102), second: results(100)]
    freshness.stored(first, 100, at: 1000)
    #expect(behind(freshness, old, now: 1000) == 1)
    freshness.stored(first, 101, at: 1200)
    #expect(behind(freshness, old, now: 1500) == 500)
    #expect(behind(freshness, new, now: 1500) == 0)
    #expect(behind(freshness, new, now: 3000) == nil, "a stalled reader misses the writes of other gateways")
    freshness.saw(first, 100, at: 4000)
    #expect(freshness.readerLag(now: 4000) == 2800)
    freshness.saw(first, 101, at: 4000)
    #expect(freshness.readerLag(now: 9000) == 0)
    #expect(behind(freshness, new, now: 9000) == 0)
  }

  /// A log can end with offsets that have no records, such as transaction markers.
  @Test func onlyRecordsAreMissing() {
    #expect(LogTail.unread(0..<102, [100, 101, 102]) == 100)
    #expect(LogTail.unread(0..<102, [102, 102]) == 102)
    #expect(LogTail.unread(90..<102, [5]) == 102)
    #expect(LogTail.unread(0..<9000, [5, 8500]) == 8500)
    var freshness = Freshness()
    for partition in [first, second] { freshness.began(partition, at: 100) }
    let progress = [first: results(100, time: 999_000), second: results(100)]
    #expect(behind(freshness, progress, now: 0) == 0)
    freshness.found(first, 100)
    #expect(behind(freshness, progress, now: 0) == 1000)
  }

  @Test func oldResultsUseTheirOwnTimestamp() {
    var freshness = Freshness()
    for partition in [first, second] { freshness.began(partition, at: 100) }
    let progress = [first: results(50, time: 999_000), second: results(100)]
    #expect(behind(freshness, progress, now: 500) == 1500)
    #expect(behind(freshness, [first: results(0), second: results(100)], now: 500) == nil)
    // The memory is limited however much is written, and newer marks still work.
    for offset in 100..<Int64(5000) { freshness.saw(second, offset, at: offset * 20) }
    let late = [first: results(100), second: results(4990)]
    #expect(behind(freshness, late, now: 5000 * 20) == 200)
  }
}
