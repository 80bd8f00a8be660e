import Synchronization

/// Caches counts that were expensive to compute, such as those of a user with thousands of blocks. The lifetime grows
/// with the work, so refreshing a count takes a small share of the time. Visibility must never depend on it.
final class CountCache<Key: Hashable & Sendable, Value: Sendable>: Sendable {
  private struct Entry: Sendable {
    var value: Value
    var computedAt: Int64
    var expiresAt: Int64
    var isRefreshing = false
  }

  /// The cache as one request sees it.
  struct Access {
    let cache: CountCache
    /// The request's start, in monotonic nanoseconds.
    let now: Int64
    let clock: (@Sendable () -> Int64)?
    let bypassesCache: Bool

    /// Nil if the caller must compute the value. While one request refreshes it, the others get the expired one.
    func value(for key: Key) -> Value? {
      if bypassesCache { return nil }
      return cache.entries.withLock { entries -> Value? in
        guard let entry = entries[key] else { return nil }
        if now < entry.expiresAt || entry.isRefreshing { return entry.value }
        entries[key]?.isRefreshing = true
        return nil
      }
    }

    /// `work` is about the number of users or posts that had to be looked up.
    func store(_ value: Value, for key: Key, work: Int) {
      // Counted from the request's start, a value could expire before an overloaded gateway has computed it.
      let finishedAt: Int64 = clock?() ?? now
      let entry = CountLifetime.nanoseconds(forWork: work).map {
        Entry(value: value, computedAt: now, expiresAt: finishedAt + $0)
      }
      cache.entries.withLock { entries in
        if let newer = entries[key], newer.computedAt > now { return }
        entries[key] = entry
      }
    }
  }

  private let entries = Mutex<[Key: Entry]>([:])

  /// Also removes the entries whose refresh has failed.
  func evictExpired(at now: Int64) {
    entries.withLock { entries in
      entries = entries.filter { now < $0.value.expiresAt + CountLifetime.graceNanoseconds }
    }
  }
}

enum CountLifetime {
  /// Cheaper counts are computed for every request.
  static let minimumWork = 32
  fileprivate static let graceNanoseconds: Int64 = 3_000_000_000

  fileprivate static func nanoseconds(forWork work: Int) -> Int64? {
    if work < minimumWork { return nil }
    let milliseconds: Int = min(max(2000, 2 * work), 25_000)
    return Int64(milliseconds) * 1_000_000
  }
}
