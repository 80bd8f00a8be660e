import Social

/// Whom some users follow or have asked to follow, for `Bond.maximumFollows`.
package struct FollowLists: Sendable {
  private struct List {
    var targets: Set<UserID>
    /// The stored follows that count no more, because their target has removed the user or deleted the account.
    var lapsed: Set<UserID>
  }

  /// Only of the users who were looked up.
  private var lists: [UserID: List] = [:]
  /// For each user, whether the follows that `learn` has seen hold.
  private var changes: [UserID: [UserID: Bool]] = [:]

  package init() {}

  package mutating func set(stored targets: Set<UserID>, lapsed: Set<UserID>, of user: UserID) {
    lists[user] = List(targets: targets.subtracting(lapsed), lapsed: lapsed)
  }

  /// Whether the user would be beyond the limit with this follow. False if the user was not looked up.
  func exceedsLimit(_ user: UserID, following target: UserID) -> Bool {
    guard let targets = lists[user]?.targets else { return false }
    return targets.count + (targets.contains(target) ? 0 : 1) > Bond.maximumFollows
  }

  func has(_ user: UserID, following target: UserID) -> Bool { lists[user]?.targets.contains(target) ?? false }

  mutating func learn(_ user: UserID, follows target: UserID, _ holds: Bool) {
    changes[user, default: [:]][target] = holds
    apply(user, follows: target, holds)
  }

  /// Takes the recent changes of these users, which the results may lack.
  package mutating func adopt(_ recent: FollowLists, for users: Set<UserID>) {
    for user in users {
      for (target, holds) in recent.changes[user] ?? [:] where lists[user]?.lapsed.contains(target) == false {
        apply(user, follows: target, holds)
      }
    }
  }

  private mutating func apply(_ user: UserID, follows target: UserID, _ holds: Bool) {
    if holds { lists[user]?.targets.insert(target) } else { lists[user]?.targets.remove(target) }
  }
}

extension Event {
  /// The user who gains a follow by it.
  package var follower: UserID? {
    switch action {
    case .follow: user
    case .acceptFollower(let guest): guest
    default: nil
    }
  }
}
