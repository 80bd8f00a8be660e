import Primitives
import Sharing
import Testing

@testable import Broker

struct RecentLossesTests {
  private var losses = RecentLosses()
  private var counts = ShareCounts()

  private mutating func note(atSecond second: Int64, _ change: (inout ShareCounts) -> Void = { _ in }) {
    change(&counts)
    losses.note(counts, at: Instant.zero + .seconds(second))
  }

  @Test mutating func onlyRecordsGivenUpWithoutALetterAreDropped() {
    note(atSecond: 1) { $0.rejected += 10 }
    note(atSecond: 2) {
      $0.givenUp += 3
      $0.deadLetters += 3
    }
    #expect(losses.dropped.count == 0)
    note(atSecond: 3) { $0.givenUp += 2 }
    #expect(losses.dropped.count == 2)
  }

  @Test mutating func aLossIsReportedUntilFiveMinutesPassWithoutAnother() {
    note(atSecond: 1000) { $0.lost += 5 }
    note(atSecond: 1299) { $0.lost += 1 }
    note(atSecond: 1598)
    #expect(losses.lost.count == 6)
    note(atSecond: 1599)
    #expect(losses.lost.count == 0)
  }
}
