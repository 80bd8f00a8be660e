import Database
import Social

/// A user with the parts of the profile that are not empty.
public struct Person: Sendable, Equatable {
  public var user: UserID
  public var parts: [ProfileField: String] = [:]

  fileprivate static let query = "SELECT part, value FROM profile WHERE user = ?1 AND value <> ''"

  fileprivate mutating func add(_ row: any Row) {
    if let part = ProfileField(rawValue: row.text(0)) { parts[part] = row.text(1) }
  }
}

/// All that a user's own page shows.
public struct Profile: Sendable, Equatable {
  public var person: Person
  public var posts: Int64
  public var followers: Int64
  public var following: Int64
  /// Whether the viewer follows, has muted or has blocked the user. Nil without a viewer.
  public var bonds: Set<Bond.Kind>?
}

extension SocialReader {
  /// Nil if the user has deleted the account or blocked the viewer. Users need not register, so all others exist.
  public func profile(of user: UserID, as viewer: UserID? = nil) throws(DatabaseError) -> Profile? {
    try view(as: viewer) { view throws(DatabaseError) in try view.profile(of: user) }
  }

  /// The people of an answer: these users without their biographies, and those whom these mentions mean, unless they are hidden or deleted.
  public func people(_ users: Set<UserID>, mentions: Set<Mention>, as viewer: UserID? = nil) throws(DatabaseError)
    -> (people: [Person], mentioned: [Mention: UserID])
  {
    try view { view throws(DatabaseError) in
      var hidden: Set<UserID> = []
      if let viewer, !mentions.isEmpty {
        try view.rows.lookUpWithNext(TimelineView.blocked(orMuted: true), [[viewer]], isOwn: false) {
          hidden.insert($1.user(0))
        }
      }
      var people = users.sorted().map { Person(user: $0) }
      try view.rows.lookUpWithNext(Person.query + " AND part > 'bio'", people.map { [$0.user] }, isOwn: true) {
        people[$0].add($1)
      }
      let meant = try view.users(mentionedAs: mentions)
      return (people.filter { !$0.parts.isEmpty }, meant.filter { !hidden.contains($0.value) })
    }
  }

  /// Followed users who are not hidden and have not deleted their accounts, at most as many as a timeline considers.
  public func followed(by user: UserID) throws(DatabaseError) -> [UserID] {
    try view(as: user) { view throws(DatabaseError) in try view.living(view.followed(by: user)) }
  }

  /// The users whom a user has muted or blocked.
  public func targets(of user: UserID, _ kind: Bond.Kind) throws(DatabaseError) -> [UserID] {
    try view { view throws(DatabaseError) in try view.living(view.targets(of: user, kind)) }
  }

  /// A user's followers, the newest first. A follow does not count while there is a block between the two.
  public func followers(of user: UserID, as viewer: UserID? = nil, limit: Int, before: EventID? = nil)
    throws(DatabaseError) -> Page<UserID, EventID>
  {
    try view(as: viewer) { view throws(DatabaseError) in
      if try view.rows.isGone(user) || view.hidden.contains(user) { return Page() }
      let hidden = try view.hidden.union(view.blocked(around: user))
      let list = Merge<PostID>(count: limit + 5) { _, last, count throws(DatabaseError) in
        try view.rows.all(
          "SELECT user, id FROM bond WHERE target = ?1 AND id < ?2 AND kind = 2 ORDER BY id DESC LIMIT ?3", user,
          last?.id ?? before ?? .afterAll, count
        ) { $0.entry(0) }
      }
      return try .filled(to: limit, from: list, position: \.id) {
        $0.map { hidden.contains($0.author) ? nil : $0.author }
      }
    }
  }

  /// Which of these deleted their accounts.
  public func gone(_ users: [UserID]) throws(DatabaseError) -> Set<UserID> {
    try view { view throws(DatabaseError) in try view.rows.gone(among: users) }
  }

  /// Those of the users who have not deleted their accounts, each with an offset up to which this is certain.
  public func living(_ users: Set<UserID>) throws(DatabaseError) -> [UserID: Progress] {
    try view { view throws(DatabaseError) in
      let progress = try view.rows.progress(around: users)
      let gone = try view.rows.gone(among: users)
      return progress.filter { !gone.contains($0.key) }
    }
  }

  /// All who deleted their accounts.
  public func allGone() throws(DatabaseError) -> Set<UserID> {
    try view { view throws(DatabaseError) in
      var users: Set<UserID> = []
      try view.rows.scan("SELECT user FROM gone") { users.insert($0.user(0)) }
      return users
    }
  }
}

extension TimelineView {
  func living(_ users: [UserID]) throws(DatabaseError) -> [UserID] {
    let gone = try rows.gone(among: users)
    return users.filter { !gone.contains($0) }
  }

  func person(_ user: UserID) throws(DatabaseError) -> Person {
    var person = Person(user: user)
    try rows.lookUp(Person.query, [[user]], isOwn: true) { person.add($1) }
    return person
  }

  fileprivate func profile(of user: UserID) throws(DatabaseError) -> Profile? {
    if try rows.isGone(user) { return nil }
    var bonds: Set<Bond.Kind>?
    if let viewer {
      bonds = Set(try held([.follow, .mute, .block].map { Bond(viewer, $0, .user(user)) }).map(\.kind))
      // If both have blocked each other, each must be able to end their own block.
      if bonds?.contains(.block) == false, try !held([Bond(user, .block, .user(viewer))]).isEmpty { return nil }
    }
    let blocked = try blocked(around: user)
    let suspended = try held(blocked.map { Bond($0, .follow, .user(user)) })
    let posts = try rows.own(
      "SELECT count(*) FROM post INDEXED BY post_shown WHERE user = ?1 AND kind <> 2 AND kind = 1", user
    ) {
      $0.integer(0)
    }
    let followers = try rows.all("SELECT n FROM tally WHERE target = ?1 AND kind = 2", user) { $0.integer(0) }
    return Profile(
      person: try person(user), posts: posts.reduce(0, +),
      followers: followers.reduce(0, +) - Int64(suspended.count),
      following: Int64(try living(targets(of: user, .follow)).count { !blocked.contains($0) }), bonds: bonds)
  }
}
