import Database
import Sinks
import Social
import Visibility

/// All that a user's own page shows.
public struct Profile: Sendable, Equatable {
  public var person: Person
  public var posts: Int64
  public var followers: Int64
  public var following: Int64
  /// Whether the viewer follows, has muted or has blocked the user. Nil without a viewer.
  public var bonds: Set<Bond.Kind>?
}

extension FeedReader {
  /// Nil if the user has deleted the account or blocked the viewer. Users need not register, so all others exist.
  public func profile(of user: UserID, as viewer: UserID? = nil) throws(DatabaseError) -> Profile? {
    try read(as: viewer) { feed throws(DatabaseError) in try feed.profile(of: user) }
  }

  /// The people of an answer: these users without their biographies, and those whom these mentions mean.
  public func people(_ users: Set<UserID>, mentions: Set<Mention>, as user: UserID? = nil) throws(DatabaseError)
    -> (people: [Person], mentioned: [Mention: UserID])
  {
    try results.view { view throws(DatabaseError) in
      var viewer = lastViewer ?? Viewer()
      if viewer.user != user { viewer = try view.viewer(user).viewer }
      let people = try Feed(view: view, viewer: viewer, follows: [], cleared: cleared).people(
        users.sorted(), withBio: false)
      let meant = try view.users(mentionedAs: mentions)
      return (people.filter { !$0.parts.isEmpty }, meant.filter { !viewer.hides($0.value) })
    }
  }

  /// Followed users who are not hidden and have not deleted their accounts, at most as many as a timeline considers.
  public func followed(by user: UserID) throws(DatabaseError) -> [UserID] {
    try read(as: user, follows: Feed.maximumFollowed) { feed throws(DatabaseError) in
      try feed.view.living(feed.followed(by: user))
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
    try read(as: viewer) { feed throws(DatabaseError) in try feed.followers(of: user, limit: limit, before: before) }
  }
}

extension Feed {
  /// Without the people whom the viewer may not see, and without handles that belong to others.
  fileprivate func people(_ users: [UserID], withBio: Bool) throws(DatabaseError) -> [Person] {
    let stored = try view.people(users.filter { viewer.access(toProfileOf: $0) == .whole }, withBio: withBio)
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
    return people
  }

  /// Those whose stored follow of a user is not in force.
  private func barredFollowers(of user: UserID, _ blocks: Relations) throws(DatabaseError) -> Set<UserID> {
    let stored = try view.follows(of: user, by: blocks.estranged[user] ?? [])
    return Set(stored.filter { !blocks.isInForce(follow: $0) }.map(\.user))
  }

  fileprivate func followers(of user: UserID, limit: Int, before: EventID?) throws(DatabaseError) -> Page<
    UserID, EventID
  > {
    guard !viewer.hides(user), try view.living([user]) == [user] else { return Page() }
    let barred = try barredFollowers(of: user, view.blocks(around: [user]))
    let list = Merge<PostID>(count: limit + 5) { _, last, count throws(DatabaseError) in
      try view.followers(of: user, before: last?.id ?? before ?? .afterAll, count: count)
    }
    return try .filled(to: limit, from: list, position: \.id) {
      $0.map { barred.contains($0.author) || viewer.hides($0.author) ? nil : $0.author }
    }
  }

  fileprivate func profile(of user: UserID) throws(DatabaseError) -> Profile? {
    guard viewer.access(toProfileOf: user) != .nothing, try view.living([user]) == [user] else { return nil }
    var profile = Profile(person: Person(user: user), posts: 0, followers: 0, following: 0)
    if let own = viewer.user {
      var bonds = Set([Bond.Kind.mute, .block].filter { viewer.relations.holds(own, $0, user) })
      if let follow = try view.follows(of: user, by: [own]).first, viewer.relations.counts(follow) {
        bonds.insert(.follow)
      }
      profile.bonds = bonds
    }
    guard let person = try people([user], withBio: true).first else { return profile }
    let blocks = try view.blocks(around: [user])
    let counts = try view.counts(of: user)
    let followed = try view.bonds(of: [user], .follow).filter { blocks.isInForce(follow: $0) }
    profile.person = person
    profile.posts = counts.posts
    profile.followers = try counts.followers - Int64(barredFollowers(of: user, blocks).count)
    profile.following = try Int64(view.living(followed.map(\.recipient)).count)
    return profile
  }
}
