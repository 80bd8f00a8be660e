import Primitives
import Testing

@testable import Broker

/// Goal: readers do not skip a leader's damaged records, unless no other replica has them.
@Suite struct DamagedReadsTests {
  private let holes = [Offset(100)..<Offset(110), Offset(300)..<Offset(301)]

  @Test func nobodyReadsAcrossTheDamage() {
    func end(_ from: Int64) -> Int64 { DamagedReads.end(of: Offset(from), upTo: Offset(500), holes).rawValue }
    #expect([0, 99, 100, 109, 110, 300, 301].map(end) == [100, 100, 100, 109, 300, 300, 500])
    #expect(DamagedReads.end(of: Offset(0), upTo: Offset(50), holes) == Offset(50))
    #expect(DamagedReads.end(of: Offset(0), upTo: Offset(500), []) == Offset(500))
  }

  @Test func theLogGoesOnOnceAllFollowersWaitForTheSameRecords() {
    var reads = DamagedReads()
    let others = [BrokerID(2), BrokerID(3)]
    let told = [
      reads.noted(BrokerID(2), waitsFor: holes[0], others: others),
      // A follower that still copies earlier records, or waits for others, may have these records.
      reads.noted(BrokerID(3), waitsFor: nil, others: others),
      reads.noted(BrokerID(3), waitsFor: holes[1], others: others),
      reads.noted(BrokerID(3), waitsFor: holes[0], others: others),
    ]
    #expect(told == [false, false, false, true])
  }
}
