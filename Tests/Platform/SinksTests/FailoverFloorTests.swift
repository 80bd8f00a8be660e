import PostgresResults
import Sinks
import Social
import Testing

private func offsets(_ next: Int64) -> FailoverFloor.Offsets { [PartitionName(.userActions, 0): next] }

@Suite struct FailoverFloorTests {
  @Test func aPromotedStandbyIsTrustedOnlyAfterItHasCaughtUp() {
    var floor = FailoverFloor()
    floor.observe(offsets(9), epoch: 1, isPrimary: true)
    floor.observe(offsets(7), epoch: 1, isPrimary: true)
    floor.observe(offsets(8), epoch: 2, isPrimary: true)
    #expect(floor.trustedEpoch == 1)
    #expect(!floor.admits(offsets(8)))
    floor.observe(offsets(12), epoch: 2, isPrimary: true)
    floor.replace(offsets(9), with: offsets(8))
    #expect(floor.trustedEpoch == 2)
    #expect(floor.offsets == offsets(12))
  }

  @Test func afterAStartInAnOutageOnlyTheLogAdmitsAServer() {
    var floor = FailoverFloor()
    floor.observe(offsets(5), epoch: 1, isPrimary: false)
    floor.observe(offsets(5), epoch: 2, isPrimary: true)
    #expect(!floor.admits(offsets(5)))
    floor.replace(nil, with: offsets(5))
    #expect(floor.admits(offsets(5)))
    #expect(!floor.admits([:]))
  }
}
