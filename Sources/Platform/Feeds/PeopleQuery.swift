import Database
import Primitives
import Sinks
import Social
import Visibility

/// All that a user's own page shows.
public struct Profile: Sendable, Equatable {
  public var person: VisiblePerson
  public var posts: Int64
  public var followers: Int64
  public var following: Int64
  /// Whether the viewer follows, has muted or has blocked the user. Nil without a viewer.
  public var bonds: Set<Bond.Kind>?
  /// Only the user gets the profile then.
  public var isSuspended = false
  public var isLocked = false
  /// Whether the viewer's follow waits for the user's answer.
  public var isRequested = false
}

/// The counts of a profile that no table stores.
struct ProfileCounts: Sendable {
  struct Key: Hashable, Sendable {
    var user: UserID
    var isLocked: Bool
  }

  var posts: Int64
  var following: Int64
  /// For a private account.
  var acceptedFollowers: Int64?
  /// For a public account, the stored follows that are not in force.
  var barredFollowers: Int64 = 0
}

extension FeedReader {
  /// Nil if the user has deleted the account, is suspended or has blocked the viewer. Users need not register, so all
  /// others exist.
  public func profile(of user: UserID, as viewer: UserID? = nil) throws(DatabaseError) -> Profile? {
    try read(as: viewer) { feed throws(DatabaseError) in try feed.profile(of: user) }
  }

  /// The people of an answer: these users without their biographies, and those whom these mentions mean.
  public func people(_ users: Set<UserID>, mentions: Set<Mention>, as user: UserID? = nil) throws(DatabaseError)
    -> (people: [VisiblePerson], mentioned: [Mention: UserID])
  {
    try results.view { view throws(DatabaseError) in
      var viewer = lastViewer ?? Viewer()
      if viewer.user != user { viewer = try view.viewer(user).viewer }
      let feed = Feed(view: view, viewer: viewer, follows: [], cleared: cleared)
      let people = try feed.people(users.sorted(), withBio: false)
      let meant = try view.users(mentionedAs: mentions)
      try feed.loadBlocks(with: Array(meant.values))
      return (people.filter { !$0.parts.isEmpty }, meant.filter { !feed.viewer.hides($0.value) })
    }
  }

  /// Followed users who are not hidden, suspended or deleted, at most as many as a timeline considers.
  public func followed(by user: UserID) throws(DatabaseError) -> [UserID] {
    try read(as: user, follows: Feed.maximumFollowed) { feed throws(DatabaseError) in
      let all = try feed.present(feed.followed())
      let closed = try feed.closed(among: all)
      return all.filter { !closed.contains($0) }
    }
  }

  /// The users whom a user has muted or blocked.
  public func targets(of user: UserID, _ kind: Bond.Kind) throws(DatabaseError) -> [UserID] {
    try results.view { view throws(DatabaseError) in try view.living(view.bonds(of: [user], kind).map(\.recipient)) }
  }

  /// A user's followers, the newest first.
  public func followers(of user: UserID, as viewer: UserID? = nil, limit: Int, before: EventID? = nil)
    throws(DatabaseError) -> Page<UserID, EventID>
  {
    try read(as: viewer) { feed throws(DatabaseError) in
      if try feed.present([user]).isEmpty { return Page() }
      if try feed.view.locked(among: [user]).isEmpty {
        return try feed.fans(of: .user(user), limit: limit, before: before)
      }
      var mayRead = try feed.informedViewer(visiting: [user]).readsPrivate(user)
      if flaw("strangers get a private account's followers") { mayRead = true }
      guard mayRead || pardoned == user else { return Page() }
      return try feed.askers(of: user, limit: limit, before: before) { fan, ties in
        ties.isAcceptedFollower(fan.reaction.user, of: user)
          && feed.viewer.lists(fan.reaction.user, isSuspended: fan.isSuspended, acceptedBy: user)
      }
    }
  }

  /// Those who like a post, the newest first. Nil if it is missing or hidden.
  public func likers(of reference: PostReference, as viewer: UserID? = nil, limit: Int, before: EventID? = nil)
    throws(DatabaseError) -> Page<UserID, EventID>?
  {
    try read(as: viewer) { feed throws(DatabaseError) in
      guard let post = try feed.post(reference) else { return nil }
      return try feed.fans(of: .post(post.post), limit: limit, before: before)
    }
  }

  /// The profile of a handle's owner.
  public func profile(withHandle handle: String, as viewer: UserID? = nil) throws(DatabaseError) -> Profile? {
    try read(as: viewer) { feed throws(DatabaseError) in
      guard let owner = HandleClaim.winner(of: try feed.view.claims(toHandles: [handle])[0]) else { return nil }
      return try feed.profile(of: owner.user)
    }
  }
}

extension Feed {
  /// Those who are not hidden, suspended or deleted.
  func present(_ users: [UserID]) throws(DatabaseError) -> [UserID] {
    let absences = try view.absences(among: users)
    try loadBlocks(with: users)
    return users.filter { absences[$0] != .deleted && viewer.lists($0, isSuspended: absences[$0] != nil) }
  }

  /// Without the people whom the viewer may not see, and without handles that belong to others.
  func people(_ users: [UserID], withBio: Bool) throws(DatabaseError) -> [VisiblePerson] {
    let stored = try view.people(users, withBio: withBio)
    let handles: [String] = stored.map { $0.parts[.handle] ?? "" }
    func check(_ place: Int) -> ClearedChecks.Check { .handle(stored[place].user, handles[place]) }
    let named = stored.indices.filter { !handles[$0].isEmpty }
    let open = cleared?.open(named, check) ?? named
    let claims = try view.claims(toHandles: open.map { handles[$0] })
    var people = stored
    for (place, rivals) in zip(open, claims) {
      let owner = HandleClaim.winner(of: rivals)?.user ?? stored[place].user
      if owner != stored[place].user { people[place].parts[.handle] = nil }
      cleared?.note(check(place), isClear: owner == stored[place].user)
    }
    try loadBlocks(with: users)
    return people.compactMap { viewer.show($0) }
  }

  /// Those whose stored follow of a user is not in force, unless they are suspended.
  private func barredFollowers(of user: UserID, _ blocks: Relations) throws(DatabaseError) -> Set<UserID> {
    let stored = try view.follows(of: user, by: blocks.counterparts(of: user))
    let barred = stored.filter { !blocks.isInForce(follow: $0) }.map(\.user)
    return Set(barred).subtracting(try view.absences(among: barred).keys)
  }

  fileprivate func fans(of target: Bond.Target, limit: Int, before: EventID?) throws(DatabaseError) -> Page<
    UserID, EventID
  > {
    let list = Merge<Fan>(count: limit + 5) { _, last, count throws(DatabaseError) in
      try view.fans(of: target, before: last?.id ?? before ?? .afterAll, count: count)
    }
    return try .filled(to: limit, from: list, position: \.id) { fans throws(DatabaseError) in
      let reactions = fans.map(\.reaction)
      let blocks = try target.post == nil ? view.ties(for: reactions) : view.relations(for: reactions, deletionsOf: [])
      try loadBlocks(with: reactions.map(\.user))
      return fans.map { fan -> UserID? in
        let counts = target.post == nil ? blocks.isInForce(follow: fan.reaction) : blocks.counts(fan.reaction)
        return counts && viewer.lists(fan.reaction.user, isSuspended: fan.isSuspended) ? fan.reaction.user : nil
      }
    }
  }

  fileprivate func profile(of user: UserID) throws(DatabaseError) -> Profile? {
    let absence = try view.absences(among: [user])[user]
    try loadBlocks(with: [user])
    let access = viewer.access(toProfileOf: user, isSuspended: absence != nil)
    guard absence != .deleted, access != .nothing, let person = try people([user], withBio: true).first else {
      return nil
    }
    var profile = Profile(person: person, posts: 0, followers: 0, following: 0, isSuspended: absence != nil)
    let isLocked = try view.locked(among: [user]).contains(user)
    try addViewersBonds(to: &profile, isLocked: isLocked)
    guard access == .whole else { return profile }
    let stored = try view.followerCounts(of: [user])[0]
    let counts = try profileCounts(of: user, isLocked: isLocked, storedFollowers: stored)
    profile.isLocked = isLocked
    profile.posts = counts.posts
    profile.following = counts.following
    profile.followers = counts.acceptedFollowers ?? max(0, stored - counts.barredFollowers)
    return profile
  }

  private func profileCounts(of user: UserID, isLocked: Bool, storedFollowers: Int64) throws(DatabaseError)
    -> ProfileCounts
  {
    let key = ProfileCounts.Key(user: user, isLocked: isLocked)
    if let cached = cleared?.profiles.value(for: key) { return cached }
    let follows = try view.bonds(of: [user], .follow)
    // Start from the shorter list: the user's blocks, or the follows.
    let limit = blockLimit(insteadOf: storedFollowers + Int64(follows.count))
    let allBlocks = try view.followBarriers(around: user, ifFewerThan: limit)
    var followers: [Reaction] = []
    if allBlocks == nil {
      followers = try view.fans(of: .user(user), before: .afterAll, count: .max).filter { !$0.isSuspended }.map(
        \.reaction)
    }
    let blocks: Relations = if let allBlocks { allBlocks } else { try view.ties(for: follows + followers) }
    let locked = try view.locked(among: follows.map(\.recipient))
    let followed = try granted(follows.filter { blocks.isInForce(follow: $0) }, locked: locked)
    let absent = try view.absences(among: followed.map(\.recipient))
    var counts = ProfileCounts(posts: try view.postCount(of: user), following: Int64(followed.count - absent.count))
    // These rows cost much less than a block, which also keeps the counts of ordinary users exact.
    var rows: Int = follows.count + Int(counts.posts)
    if allBlocks == nil, isLocked {
      counts.acceptedFollowers = Int64(followers.count { blocks.isAcceptedFollower($0.user, of: user) })
    } else if allBlocks == nil {
      counts.barredFollowers = Int64(followers.count { !blocks.isInForce(follow: $0) })
    } else if isLocked {
      counts.acceptedFollowers = try acceptedCount(of: user)
      rows += Int(storedFollowers)
    } else {
      counts.barredFollowers = try Int64(barredFollowers(of: user, blocks).count)
    }
    cleared?.profiles.store(counts, for: key, work: blocks.bonds.count + rows / 8)
    return counts
  }

  private func addViewersBonds(to profile: inout Profile, isLocked: Bool) throws(DatabaseError) {
    guard let own = viewer.user else { return }
    let user = profile.person.user
    profile.bonds = Set([Bond.Kind.mute, .block].filter { viewer.relations.holds(own, $0, user) })
    guard let follow = try view.follows(of: user, by: [own]).first, viewer.relations.counts(follow) else { return }
    let ties = try view.ties(for: [follow])
    if ties.isRemoved(follow) { return }
    if isLocked {
      profile.isRequested = ties.isRequest(follow)
      guard ties.isAcceptedFollower(own, of: user) else { return }
    }
    profile.bonds?.insert(.follow)
  }
}
