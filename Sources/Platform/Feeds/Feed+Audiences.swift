import Database
import Sinks
import Social
import Visibility

/// Loads the facts about private accounts.
extension Feed {
  /// The viewer with the access that decides about these posts. `around` has their threads, and gets the owners' locks.
  func informedViewer(of posts: [PostFacts?], completing around: inout Relations) throws(DatabaseError) -> Viewer {
    try loadBlocks(with: posts.flatMap { [$0?.post.author, $0?.about?.author, $0?.share?.user] }.compactMap(\.self))
    var owners: Set<UserID> = []
    var locked: Set<UserID> = []
    for case let post? in posts {
      if let sharer = post.share?.user, post.isSharerLocked != false { locked.insert(sharer) }
      if let parent = post.about {
        owners.insert(around.threads.top(of: parent).author)
      } else if post.isAuthorLocked != false {
        locked.insert(post.post.author)
      }
    }
    let unknown = owners.filter { around.locks[$0] == nil }
    let stored = try view.lockHistories(of: unknown.filter { $0 != viewer.user })
    for owner in unknown {
      let isLocked = owner == viewer.user ? viewer.isLocked : !stored.isPublic(owner)
      // Without a time, the lock hides the thread from strangers, but makes no reply uninvited.
      around.locks[owner] = Relations.State(stamp: .max, holds: isLocked)
      around.privatePasts[owner] = stored.privatePasts[owner]
    }
    for owner in locked where around.isPublic(owner) { around.locks[owner] = nil }
    locked.formUnion(around.threads.privateOwners)
    locked.formUnion(owners.filter { !around.isPublic($0) || around.privatePasts[$0] != nil })
    return try informedViewer(visiting: locked)
  }

  /// The viewer with the access to these private accounts.
  func informedViewer(visiting owners: Set<UserID>) throws(DatabaseError) -> Viewer {
    guard let user = viewer.user, !owners.isEmpty else { return viewer }
    try loadBlocks(with: Array(owners))
    var visitor = viewer
    visitor.learnAccess(to: owners, given: try view.ties(for: owners.map { Reaction(user, to: .user($0), at: 0) }))
    return visitor
  }

  /// The private accounts among these that the viewer may not read.
  func closed(among users: [UserID]) throws(DatabaseError) -> Set<UserID> {
    let locked = try view.locked(among: users)
    let visitor = try informedViewer(visiting: locked)
    return locked.filter { !visitor.readsPrivate($0) }
  }

  /// These follows without those that one of the `locked` accounts has not accepted.
  func granted(_ follows: [Reaction], locked: Set<UserID>) throws(DatabaseError) -> [Reaction] {
    if locked.isEmpty { return follows }
    let ties = try view.ties(for: follows.filter { locked.contains($0.recipient) })
    return follows.filter { !locked.contains($0.recipient) || ties.isAcceptedFollower($0.user, of: $0.recipient) }
  }

  /// The number of a private account's accepted followers who are not suspended.
  func acceptedCount(of owner: UserID) throws(DatabaseError) -> Int64 {
    let (guests, ties) = try view.guests(of: owner)
    let lock = ties.locks[owner]
    // The database counts the kept followers, so only the exceptions are loaded.
    var count: Int64 = 0
    if let cutoff = lock?.keptUntil { count = try view.followerCount(of: owner, until: cutoff) }
    let absences = try view.absences(among: guests)
    for guest in guests where absences[guest] == nil {
      if ties.isAcceptedFollower(guest, of: owner) { count += 1 }
      if ties.predates(lock, follow: guest, of: owner) { count -= 1 }
    }
    return count
  }

  /// Those of these users whose acceptance of the viewer holds, and whom the viewer may see.
  func stillAccepting(among owners: [UserID]) throws(DatabaseError) -> Set<UserID> {
    guard let user = viewer.user, !owners.isEmpty else { return [] }
    let ties = try view.ties(for: owners.map { Reaction(user, to: .user($0), at: 0) })
    return Set(try present(owners).filter { ties.hasAccepted($0, user) && ties.isAcceptedFollower(user, of: $0) })
  }

  /// Marks the posts below which the viewer may not reply. `around` has the limits of the comments' threads.
  func applyReplyLimits(to posts: inout [VisiblePost?], given around: Relations) throws(DatabaseError) {
    guard let user = viewer.user else { return }
    var limited: [(place: Int, owner: UserID, repliers: Repliers)] = []
    for case (let place, let post?) in posts.enumerated() where !post.isInOwnThread {
      let top = post.about.map(around.threads.top) ?? post.post
      let repliers = post.about == nil ? post.repliers : around.limits[top]?.repliers ?? .everybody
      if repliers != .everybody { limited.append((place, top.author, repliers)) }
    }
    if limited.isEmpty { return }
    let follows = Set(limited.map(\.owner)).flatMap {
      [Reaction(user, to: .user($0), at: 0), Reaction($0, to: .user(user), at: 0)]
    }
    let ties = try view.ties(for: follows)
    for (place, owner, repliers) in limited {
      posts[place]?.mayReply = ties.isAmong(repliers, user, of: owner, at: .max)
    }
  }

  /// A page of those who have asked to follow a private account, and pass a test.
  func askers(of owner: UserID, limit: Int, before: EventID?, where isListed: (Fan, Relations) -> Bool)
    throws(DatabaseError) -> Page<UserID, EventID>
  {
    let list = Merge<Fan>(count: limit + 5) { _, last, count throws(DatabaseError) in
      try view.fans(of: .user(owner), before: last?.id ?? before ?? .afterAll, count: count)
    }
    return try .filled(to: limit, from: list, position: \.id) { fans throws(DatabaseError) in
      let ties = try view.ties(for: fans.map(\.reaction))
      try loadBlocks(with: fans.map(\.reaction.user))
      return fans.map { isListed($0, ties) ? $0.reaction.user : nil }
    }
  }
}

extension FeedReader {
  /// The private accounts whose answer a user waits for.
  public func requested(by user: UserID) throws(DatabaseError) -> [UserID] {
    try read(as: user, follows: Feed.maximumFollowed) { feed throws(DatabaseError) in
      try feed.present(feed.closed(among: feed.followed()).sorted())
    }
  }

  /// Those who wait for a private account's answer, the newest first.
  public func requests(to user: UserID, limit: Int, before: EventID? = nil) throws(DatabaseError) -> Page<
    UserID, EventID
  > {
    try read(as: user) { feed throws(DatabaseError) in
      guard feed.viewer.isLocked else { return Page() }
      return try feed.askers(of: user, limit: limit, before: before) { fan, ties in
        ties.isRequest(fan.reaction) && feed.viewer.lists(fan.reaction.user, isSuspended: fan.isSuspended)
      }
    }
  }
}
