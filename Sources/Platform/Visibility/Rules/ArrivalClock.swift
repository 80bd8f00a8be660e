import Social

extension Event {
  /// Whether it applies to all that has arrived before it: notifications, followers or reports.
  fileprivate var isCutoff: Bool { type == .markRead || type == .lock || ruling != nil }

  /// Whether it is such a cutoff, or an event that readers compare with one.
  package var dependsOnArrivalOrder: Bool {
    guard !isImported else { return false }
    return isCutoff || changesAccess || type == .report || writing != nil || Reaction(self, at: 0) != nil
  }
}

/// A hybrid logical clock that keeps arrival times in order after the wall clock was set back.
///
/// Its time goes into the event, because brokers reject a record whose timestamp is far in the future. It advances
/// only around cutoffs, so the wall clock catches up under any load.
package struct ArrivalClock: Sendable {
  /// A time further ahead is ignored, so that one producer's wrong clock has no lasting effect.
  package static let maxLeadMilliseconds: Int64 = 7 * 86_400_000
  /// The clocks of healthy gateways differ by less.
  private static let toleranceMilliseconds: Int64 = 1000

  private var latest: Int64 = 0

  package init() {}

  package func isAhead(of now: Int64) -> Bool { latest > now + Self.toleranceMilliseconds }

  package mutating func advance(to time: Int64, now: Int64) {
    let limit = now + Self.maxLeadMilliseconds
    if latest > limit { latest = now }
    if time <= limit { latest = max(latest, time) }
  }

  /// For an event that is in the log.
  package mutating func observe(_ event: Event, timestamp: Int64, now: Int64) {
    let time = max(event.arrival(timestamp: timestamp), event.gatewayStamp ?? 0)
    advance(to: min(time, .max - 1) + (event.isCutoff ? 1 : 0), now: now)
  }

  /// The logical arrival of a new event. Nil if its record's timestamp is enough.
  package mutating func assignArrival(to event: Event, now: Int64) -> Int64? {
    guard isAhead(of: now), event.dependsOnArrivalOrder else { return nil }
    guard event.isCutoff else { return latest }
    latest += 2
    return latest - 1
  }
}
