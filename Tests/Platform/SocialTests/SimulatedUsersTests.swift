import Social
import Testing

@Test(arguments: SimulatedUsers.allCases) func simulatedEventsStayInTheirRangeAndAreRecognized(_ ids: SimulatedUsers) {
  let start: Int64 = 1_750_000_000_000
  let traffic = Traffic(seed: 1, run: UInt64(start), startMilliseconds: start, rate: 10).acting(as: ids)
  for event in (0..<3000).map({ traffic.event($0).event }) where event.user != .nobody {
    for user in [event.user, event.other ?? event.user] {
      #expect((user.number <= 50_000) == (ids == .low))
      #expect(SimulatedUsers.isReserved(user) == (ids == .reserved))
    }
  }
}

@Test(arguments: ["7", "sample-ada", "9000000000000000", "9000000000050001", "1800000000000000000"])
func theIDsOfRealUsersAreNotReserved(_ text: String) throws {
  #expect(!SimulatedUsers.isReserved(try #require(UserID(text))))
}
