import Primitives
import Social
import Testing

@Test(arguments: SimulatedUsers.allCases) func simulatedEventsStayInTheirRangeAndAreRecognized(_ ids: SimulatedUsers) {
  let start: Int64 = 1_750_000_000_000
  let traffic = Traffic(seed: 1, run: UInt64(start), startMilliseconds: start, rate: 10).acting(as: ids)
  var random = RandomSource(seed: 1)
  for var event in (0..<3000).map({ traffic.event($0).event }) where event.user != .nobody {
    for user in [event.user, event.other ?? event.user] { #expect((user.number <= 50_000) == (ids == .low)) }
    #expect(!event.isOfRealUser && !traffic.introduction(of: event.user).isOfRealUser)
    event.id = EventID(milliseconds: event.id.milliseconds, using: &random)
    #expect(event.isOfRealUser)
  }
}
