import Social

/// When an account was private before its present state. What others wrote in its threads then stays private.
package struct PrivatePast: Sendable, Equatable {
  /// Both ends belong to it.
  package struct Period: Sendable, Equatable {
    var since: Int64
    var until: Int64

    package init(since: Int64, until: Int64) {
      self.since = since
      self.until = until
    }
  }

  package var periods: [Period] = []
  /// The `keptUntil` of the lock that has ended last.
  package var keptUntil: Int64?

  package init() {}

  func covers(_ stamp: Int64) -> Bool { periods.contains { $0.since <= stamp && stamp <= $0.until } }

  /// Notes that a lock is repeated or ended. `LockHistory` stores the same periods.
  mutating func note(_ change: Relations.State, after lock: Relations.State) {
    if change.holds {
      if lock.stamp < change.stamp { periods.append(Period(since: lock.stamp, until: change.stamp)) }
      return
    }
    // An import that withdraws its lock says that the app's past is public.
    let since = change.stamp < lock.effectiveTime ? lock.effectiveTime : lock.stamp
    periods.append(Period(since: since, until: change.effectiveTime))
    keptUntil = lock.keptUntil
  }
}

extension Relations {
  /// Whether another user wrote or last edited this reply while the owner of its thread was private.
  package func isFromPrivatePast(_ post: PostFacts) -> Bool {
    guard !privatePasts.isEmpty, let owner = post.about.map(threads.top)?.author, owner != post.post.author,
      let past = privatePasts[owner]
    else { return false }
    return past.covers(post.stamp) || post.edited.map(past.covers) == true
  }

  /// Stands for a public account's last lock, so that the followers whom it kept are recognized.
  func formerLock(of owner: UserID) -> State {
    var lock = State(stamp: .min, holds: false)
    lock.keptUntil = privatePasts[owner]?.keptUntil
    return lock
  }
}

extension Viewer {
  /// Whether the viewer, as a user, gets the replies from the private past of a public account.
  package func isAdmitted(toPastOf owner: UserID, given around: Relations) -> Bool {
    formerHosts.contains(owner) || isAdmitted(by: owner, lock: around.formerLock(of: owner))
  }
}
