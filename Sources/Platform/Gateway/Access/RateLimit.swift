import Social

/// Limits how many events a token's user may write per second on average. The same number may come at once.
struct RateLimit {
  static let eventsPerSecond: Int64 = 20
  private static let nanosecondsPerEvent: Int64 = 1_000_000_000 / eventsPerSecond
  private static let maximumUsers = 100_000

  /// The time until which each user has used the allowed rate.
  private var usedUp: [UserID: Int64] = [:]

  /// Counts events. Returns the number of seconds until the user may write again, or 0 if the user may write now. A
  /// batch is always accepted as a whole, and then delays the next one.
  mutating func wait(_ user: UserID, events: Int, now: Int64) -> Int {
    let until = max(usedUp[user] ?? 0, now)
    // A user may be one second ahead of the rate.
    guard until - now < 1_000_000_000 else { return Int((until - now) / 1_000_000_000) }
    if usedUp.count >= Self.maximumUsers { usedUp = usedUp.filter { $0.value > now } }
    usedUp[user] = until + Int64(events) * Self.nanosecondsPerEvent
    return 0
  }
}
