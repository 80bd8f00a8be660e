import Sinks
import Social
import Synchronization
import Visibility

/// Remembers for up to two seconds which checks about third parties found nothing. Gateways refuse nearly all reactions
/// across blocks and second claims to handles, and looking for these on every page would cost as much as the page.
/// Replies, shares, the viewer's own blocks and mutes, deletions and sanctions never depend on it.
///
/// It also holds the caches of expensive counts.
public final class ClearedChecks: Sendable {
  enum Check: Hashable, Sendable {
    /// All of so many reactions to a post count.
    case tally(PostID, Int64)
    case handle(UserID, String)
  }

  /// For one answer.
  public struct Access: Sendable {
    fileprivate let checks: ClearedChecks
    fileprivate let repeatsChecks: Bool
    fileprivate let now: Int64

    var corrections: CountCache<PostID, Feed.Correction>.Access { access(checks.corrections) }
    var profiles: CountCache<ProfileCounts.Key, ProfileCounts>.Access { access(checks.profiles) }
    /// The number of people that a notification leaves out.
    var hiddenPeople: CountCache<InboxView.Group, Int64>.Access { access(checks.hiddenPeople) }

    private func access<Key, Value>(_ cache: CountCache<Key, Value>) -> CountCache<Key, Value>.Access {
      .init(cache: cache, now: now, clock: checks.clock, bypassesCache: repeatsChecks)
    }

    /// The items that need their check.
    func open<Item>(_ items: [Item], _ check: (Item) -> Check) -> [Item] {
      if repeatsChecks || items.isEmpty { return items }
      let wanted = items.map(check)
      let areCleared: [Bool] = checks.state.withLock { state in wanted.map { state.cleared.contains($0) } }
      return items.indices.filter { !areCleared[$0] }.map { items[$0] }
    }

    func note(_ check: Check, isClear: Bool) {
      checks.state.withLock { state in
        if isClear { _ = state.cleared.insert(check) } else { _ = state.cleared.remove(check) }
      }
    }
  }

  fileprivate struct State: Sendable {
    var cleared: Set<Check> = []
    var until = Int64.min
  }

  fileprivate let state = Mutex(State())
  private let corrections = CountCache<PostID, Feed.Correction>()
  private let profiles = CountCache<ProfileCounts.Key, ProfileCounts>()
  private let hiddenPeople = CountCache<InboxView.Group, Int64>()
  private let clock: (@Sendable () -> Int64)?

  /// `clock` is that of `access`. Without it, requests take no time.
  public init(clock: (@Sendable () -> Int64)? = nil) { self.clock = clock }

  /// `nanoseconds` is a monotonic clock. An answer that must include a certain event `repeatsChecks`.
  public func access(at nanoseconds: Int64, repeatsChecks: Bool) -> Access {
    state.withLock { state in
      guard nanoseconds >= state.until else { return }
      state = State(until: nanoseconds + 2_000_000_000)
      corrections.evictExpired(at: nanoseconds)
      profiles.evictExpired(at: nanoseconds)
      hiddenPeople.evictExpired(at: nanoseconds)
    }
    return Access(checks: self, repeatsChecks: repeatsChecks, now: nanoseconds)
  }
}
