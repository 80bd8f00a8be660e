import KafkaClient
import Testing

@Suite struct DepartedBrokersTests {
  private let start = ContinuousClock.now

  /// A cluster of three, of which `c` has just left.
  private func afterADeparture() -> DepartedBrokers {
    var departed = DepartedBrokers()
    departed.see(["a:1", "b:1", "c:1"], at: start)
    #expect(departed.addresses.isEmpty)
    departed.see(["a:1", "b:1"], at: start)
    return departed
  }

  @Test func aBrokerIsAvoidedUntilItIsListedAgain() {
    var departed = afterADeparture()
    departed.see(["a:1", "b:1"], at: start + .seconds(30))
    #expect(departed.addresses == ["c:1"])
    departed.see(["a:1", "b:1", "c:1"], at: start + .seconds(31))
    #expect(departed.addresses.isEmpty)
  }

  @Test func aDepartedBrokerIsTriedAgainIfNoOtherAnswers() {
    var departed = afterADeparture()
    departed.see(nil, at: start + .seconds(1))
    #expect(departed.addresses == ["c:1"])
    departed.see(nil, at: start + DepartedBrokers.longestSilence)
    #expect(departed.addresses.isEmpty)
  }

  @Test func aDepartureIsForgottenInTheEnd() {
    var departed = afterADeparture()
    departed.see(["a:1", "b:1"], at: start + DepartedBrokers.memory)
    #expect(departed.addresses.isEmpty)
  }
}
