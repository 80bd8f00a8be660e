/// The keys of one file or address, and when to read them again. Times are seconds of a steady clock.
public struct KeyCache: Sendable {
  public enum Reading: Sendable {
    case keys([LoginKey])
    /// The source is well-formed, but none of its keys can be used.
    case unusable(String)
    /// The file is missing or empty, which withdraws its keys.
    case gone(String)
    /// The source has something else than keys.
    case wrong(String)
    /// The provider does not answer, or answers with an error that may pass.
    case away(String)

    /// An error that an operator must fix. At a start, it is a reason to stop.
    public var mistake: String? {
      switch self {
      case .unusable(let reason), .gone(let reason), .wrong(let reason): reason
      case .keys, .away: nil
      }
    }
  }

  public private(set) var keys: [LoginKey] = []

  /// However many tokens name unknown keys, a source is not read more often.
  private static let shortestPause = 2.0
  private static let retryBackoff = 30.0

  private let period: Double
  private var readAt = -Double.infinity
  private var isUrgent = false
  private var hasFailed = false

  public init(renewingEvery period: Double) { self.period = period }

  public func isDue(at now: Double) -> Bool {
    now - readAt >= min(period, isUrgent ? Self.shortestPause : hasFailed ? Self.retryBackoff : period)
  }

  /// A token fits none of the keys, so there may be a new one.
  public mutating func noteUnknownKey() { isUrgent = true }

  /// Returns a message for the operator when a failure begins or ends, and when the last key goes.
  public mutating func apply(_ reading: Reading, at now: Double) -> String? {
    let before = self
    (readAt, isUrgent) = (now, false)
    var failure: String?
    switch reading {
    case .keys(let new): (keys, failure) = (new, new.isEmpty ? "it has no keys" : nil)
    case .unusable(let reason), .gone(let reason): (keys, failure) = ([], reason)
    case .wrong(let reason), .away(let reason): (isUrgent, failure) = (keys.isEmpty, reason)
    }
    hasFailed = failure != nil
    guard let failure else { return before.hasFailed ? "its keys are in use" : nil }
    guard !before.hasFailed || keys.isEmpty != before.keys.isEmpty else { return nil }
    return failure + (keys.isEmpty ? ". Its tokens are refused" : ". The former keys stay in use")
  }
}
