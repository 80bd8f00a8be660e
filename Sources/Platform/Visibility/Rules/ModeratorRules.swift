import Primitives
import Social

/// The rules for moderators.
extension PostFacts {
  /// Nothing is hidden from moderators.
  public var forModerators: VisiblePost { VisiblePost(self) }

  /// Whether a report waits for a moderator. `decided`: when the last decision about the same thing reached the log.
  public static func isOpen(reportedAt arrival: Int64, decided: Int64?) -> Bool {
    if flaw("a decision closes no report") { return true }
    return arrival >= decided ?? .min
  }
}

extension Person {
  public var forModerators: VisiblePerson { VisiblePerson(self) }
}
