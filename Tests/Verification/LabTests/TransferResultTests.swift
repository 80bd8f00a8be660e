import Checker
import Testing

@testable import Lab

struct TransferResultTests {
  private func attempt(_ began: Int64, _ ended: Int64, _ outcome: Ledger.Outcome = .committed) -> Teller.Attempt {
    Teller.Attempt(
      number: 0, transfer: .init(from: 1, to: 2, amount: 3), outcome: outcome, began: began * 1_000_000,
      ended: ended * 1_000_000)
  }

  @Test func recoveryEndsWhenTheLastTellerCommitsANewTransfer() {
    var result = TransferResult(DemoOptions())
    (result.victim, result.findings.committed) = (1, 4)
    let quick = [attempt(90, 101), attempt(101, 110)]
    result.measure([quick, [attempt(95, 101), attempt(101, 300, .aborted)]], fault: 100_000_000)
    #expect(result.exitCode == .objectiveMissed)
    result.measure([quick, [attempt(95, 101), attempt(101, 300, .aborted), attempt(300, 340)]], fault: 100_000_000)
    #expect(result.restoreMilliseconds == 240 && result.exitCode == .success)
  }

  @Test func aWrongSumFailsTheDemo() {
    var result = TransferResult(DemoOptions())
    (result.findings.committed, result.findings.wrongBalances) = (10, 2)
    #expect(result.exitCode == .invariantViolated)
    #expect(result.summary(coloured: false).hasPrefix("FAIL: 2 accounts have a wrong sum"))
    #expect(result.json["verdict"]?.string == "fail")
  }
}
