import Settings
import Testing

@testable import Administration

struct RetentionTests {
  private func tightened(from old: [String: String], to new: [String: String]) -> Retention {
    Retention(new, defaults: SettingSources()).tightened(from: Retention(old, defaults: SettingSources()))
  }

  @Test func onlyStricterLimitsCount() {
    #expect(tightened(from: [:], to: ["retention.ms": "1000"]) == Retention(milliseconds: 1000))
    #expect(tightened(from: ["retention.ms": "-1"], to: [:]) == Retention(milliseconds: 604_800_000))
    #expect(tightened(from: [:], to: ["retention.bytes": "0"]) == Retention(bytes: 0))
    #expect(tightened(from: ["retention.ms": "1000"], to: ["retention.ms": "2000"]) == Retention())
    #expect(tightened(from: [:], to: ["retention.ms": "-1"]) == Retention())
  }

  @Test func thePolicyDecidesWhichLimitsApply() {
    let compacted = ["cleanup.policy": "compact"]
    #expect(tightened(from: [:], to: compacted) == Retention(compacts: true))
    #expect(tightened(from: compacted, to: ["cleanup.policy": "compact", "retention.ms": "1"]) == Retention())
    #expect(tightened(from: compacted, to: ["cleanup.policy": "compact,delete"]).milliseconds == 604_800_000)
  }

  @Test func aTopicInheritsOnlyWhatItLacks() {
    let defaults = SettingSources(allBrokers: ["log.retention.bytes": "5"], file: ["log.retention.hours": "1"])
    #expect(Retention([:], defaults: defaults) == Retention(milliseconds: 3_600_000, bytes: 5))
    #expect(Retention(["retention.ms": "-1"], defaults: defaults) == Retention(bytes: 5))
  }

  @Test func aWarningNeedsRecordsBeyondTheLimit() {
    let logs = [RetentionLoss.Log(records: 10, expired: 0, bytes: 100), .init(records: 0, expired: 0, bytes: nil)]
    #expect(RetentionLoss.warnings(of: Retention(milliseconds: 1, bytes: 100), in: "t", logs).isEmpty)
    #expect(RetentionLoss.warnings(of: Retention(bytes: 60), in: "t", logs).first?.contains("up to 40 B") == true)
    #expect(RetentionLoss.warnings(of: Retention(compacts: true), in: "t", [logs[1]]).isEmpty)
  }

  @Test func anUnknownSizeIsNotTakenForASmallOne() {
    let logs = [RetentionLoss.Log(records: 10, expired: 0, bytes: nil)]
    #expect(RetentionLoss.warnings(of: Retention(bytes: 1 << 40), in: "t", logs).count == 1)
  }
}
