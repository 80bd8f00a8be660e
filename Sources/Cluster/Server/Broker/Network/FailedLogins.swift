import Primitives

/// Slows down guessing: after each failed login, the next response to that address is delayed longer, up to five
/// seconds.
///
/// An address without failures is forgotten after a minute.
package struct FailedLogins {
  private struct Failures {
    var count: Int
    var last: Instant
  }

  private var byAddress: [String: Failures] = [:]
  private static let shortest = TimeSpan.milliseconds(100)
  private static let longest = TimeSpan.seconds(5)
  private static let memory = TimeSpan.seconds(60)
  /// If more addresses fail, new ones get the longest delay.
  private static let places = 10_000

  package init() {}

  package var count: Int { byAddress.count }

  /// Counts a failure. Returns how long the response must be delayed.
  package mutating func failed(from address: String, at now: Instant) -> TimeSpan {
    if byAddress[address] == nil, byAddress.count >= Self.places {
      byAddress = byAddress.filter { now - $0.value.last < Self.memory }
      guard byAddress.count < Self.places else { return Self.longest }
    }
    var failures = byAddress[address] ?? Failures(count: 0, last: now)
    if now - failures.last >= Self.memory { failures.count = 0 }
    failures.count += 1
    failures.last = now
    byAddress[address] = failures
    return min(Self.longest, Self.shortest * Int64(1 << min(failures.count - 1, 10)))
  }
}
