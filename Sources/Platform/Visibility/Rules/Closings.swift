import Primitives
import Social

/// The moderators' decisions around some reports, and the rule that says which of these reports are open.
public struct Closings: Sendable {
  private typealias Entry = (ruling: Ruling, arrival: Int64)

  private var entries: [Bond.Target: [Entry]] = [:]

  public init() {}

  /// Notes a decision. Only a moderator's counts, because an import or a clock has read no report.
  public mutating func add(_ ruling: Ruling, arrival: Int64) {
    var counts = !ruling.isAutomatic
    if flaw("an import closes reports") { counts = true }
    if counts { entries[ruling.target, default: []].append((ruling, arrival)) }
  }

  /// Whether a report waits for a moderator. `isSuspended`: whether the reported user is suspended now.
  public func isOpen(by reporter: UserID, about target: Bond.Target, arrival: Int64, isSuspended: Bool) -> Bool {
    func later(about subject: Bond.Target) -> [Ruling] {
      entries[subject, default: []].filter { $0.arrival > arrival }.map(\.ruling)
    }
    if flaw("a decision closes no report") { return true }
    if later(about: target).contains(where: { $0.kind != .dismissReporter }) { return false }
    // A suspension answers the earlier reports about all of the user's posts, for as long as it holds.
    if isSuspended, later(about: .user(target.user)).contains(where: { $0.kind == .impose }) { return false }
    let dismissals = later(about: .user(reporter)).filter { $0.kind == .dismissReporter }
    return dismissals.allSatisfy { target.isOwnCase(of: $0.moderator) }
  }
}
