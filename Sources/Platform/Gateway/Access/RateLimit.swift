import Social

/// Limits how many events a token's user may write per second. The same number may come at once.
struct RateLimit {
  /// An app reports views and clicks by itself, so they must not use up the budget for what its user does.
  enum Budget {
    case actions, viewsAndClicks

    /// `type` is nil for an invalid event.
    init(for type: EventType?) { self = type == .view || type == .click ? .viewsAndClicks : .actions }

    /// The largest page has 200 posts.
    var eventsPerSecond: Int64 { self == .actions ? 20 : 200 }

    var refusal: Refusal {
      let events = self == .actions ? "events" : "views and clicks"
      return .busy(
        "this token's user has sent more than \(eventsPerSecond) \(events) a second; "
          + "send the refused ones again after a second")
    }
  }

  private struct Account: Hashable {
    var user: UserID
    var budget: Budget
  }

  private static let second: Int64 = 1_000_000_000
  private static let maximumAccounts = 100_000

  /// The time until which each account has used the allowed rate.
  private var usedUntil: [Account: Int64] = [:]

  /// Counts the events of a request in their order. Returns the refusals of those beyond their budget, by their places.
  /// `now`: nanoseconds of the monotonic clock.
  mutating func charge(_ user: UserID, for types: [EventType?], now: Int64) -> [Int: Refusal] {
    if usedUntil.count >= Self.maximumAccounts { usedUntil = usedUntil.filter { $0.value > now } }
    var refusals: [Int: Refusal] = [:]
    for (place, type) in types.enumerated() {
      let account = Account(user: user, budget: Budget(for: type))
      let until = max(usedUntil[account] ?? now, now) + Self.second / account.budget.eventsPerSecond
      if until - now <= Self.second { usedUntil[account] = until } else { refusals[place] = account.budget.refusal }
    }
    return refusals
  }
}
