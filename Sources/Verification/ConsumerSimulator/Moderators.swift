import Primitives
import Social

/// Gives simulated reports their evidence, and decisions their moderators and optional fields.
struct Moderators {
  private var random: RandomSource
  /// Each user's last suspension that has an end.
  private var timed: [UserID: EventID] = [:]
  private var lastReport: Event?

  init(seed: UInt64) { random = RandomSource(seed: seed).stream("moderators") }

  /// Leaves all other events as they are.
  mutating func complete(_ event: inout Event) {
    if event.type == .report {
      if random.chance(0.9) { event.evidence = Evidence.of(text: "copy \(random.next() % 3)", attachments: "[1]") }
      lastReport = event
    }
    guard var ruling = event.ruling else { return }
    answerLastReport(with: &ruling)
    // User 2 is also a moderator, and can be reported.
    if ruling.target.user != 2, random.chance(0.3) { ruling.moderator = 2 }
    if ruling.type != .dismiss, random.chance(0.5) { ruling.statement = "statement \(random.next() % 100)" }
    if ruling.type == .takeDown { ruling.erases = random.chance(0.3) }
    if ruling.type == .suspend || ruling.type == .unsuspend { varySuspension(&ruling, id: event.id) }
    event.user = ruling.target.user
    event.action = .rule(ruling)
  }

  private mutating func answerLastReport(with ruling: inout Ruling) {
    guard let report = lastReport, case .report(let target, _) = report.action, ruling.kind != .lift else { return }
    if ruling.kind == .dismiss, random.chance(0.3) {
      ruling.kind = .dismissReporter
      ruling.target = .user(report.user)
    } else if random.chance(0.3) {
      ruling.target = target
    }
  }

  private mutating func varySuspension(_ ruling: inout Ruling, id: EventID) {
    if random.chance(0.25) {
      ruling.moderator = Ruling.importer
    } else if ruling.kind == .impose, random.chance(0.5) {
      ruling.until = id.milliseconds + 20_000
      timed[ruling.target.user] = id
    } else if ruling.kind == .lift, let suspension = timed.removeValue(forKey: ruling.target.user) {
      // The gateway's results may be behind, so a moderator may have decided again meanwhile.
      ruling.moderator = Ruling.timekeeper
      ruling.suspendedAt = suspension.milliseconds
    }
  }
}
