import Broker
import Primitives
import Testing

/// Guessing passwords becomes slow, and costs the broker very little.
@Suite struct FailedLoginRules {
  @Test func eachFailureWaitsLongerUpToSomeSeconds() {
    var logins = FailedLogins()
    let waits = (0..<10).map { logins.failed(from: "10.0.0.1", at: .zero + .seconds($0)).milliseconds }
    #expect(waits == [100, 200, 400, 800, 1600, 3200, 5000, 5000, 5000, 5000])
    #expect(logins.failed(from: "10.0.0.2", at: .zero).milliseconds == 100)
    #expect(logins.failed(from: "10.0.0.1", at: .zero + .seconds(100)).milliseconds == 100, "forgotten after a minute")
  }

  /// The number of remembered addresses is limited. Additional ones get the longest delay.
  @Test func memoryIsBounded() {
    var logins = FailedLogins()
    for number in 0..<20_000 { _ = logins.failed(from: "\(number)", at: .zero) }
    #expect(logins.count == 10_000)
    #expect(logins.failed(from: "another", at: .zero).milliseconds == 5000)
    #expect(logins.failed(from: "another", at: .zero + .seconds(61)).milliseconds == 100)
  }
}
