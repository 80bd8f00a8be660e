import Database
import Language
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

/// What a stream must know about its user.
public struct Relations: Sendable, Equatable {
  public struct State: Sendable, Equatable {
    public var stamp: Int64
    public var holds: Bool

    public init(stamp: Int64, holds: Bool) { (self.stamp, self.holds) = (stamp, holds) }
  }

  /// The user's follows, mutes and blocks, also ended ones, and others' blocks of the user.
  public var bonds: [Bond: State] = [:]
  /// The keys of the names that mean this user in every spelling.
  public var mentionKeys: Set<String> = []
  /// The usual spellings of the user's id that mean this user. Another spelling may be another user's id.
  public var mentionTexts: Set<String> = []

  public init() {}
}

extension SocialReader {
  /// Nil if the user has deleted the account or blocked the viewer. Users need not register, so all others exist.
  public func profile(of user: UserID, as viewer: UserID? = nil) throws(DatabaseError) -> Profile? {
    try view(as: viewer) { view throws(DatabaseError) in try view.profile(of: user) }
  }

  /// The people of an answer: these users, and those whom these mentions mean, unless they are hidden or deleted.
  public func people(_ users: Set<UserID>, mentions: Set<String>, as viewer: UserID? = nil) throws(DatabaseError)
    -> (people: [Person], mentioned: [String: UserID])
  {
    try view { view throws(DatabaseError) in
      var hidden: Set<UserID> = []
      if let viewer, !mentions.isEmpty {
        try view.rows.lookUpWithNext(TimelineView.blocked(orMuted: true), [[viewer]], isOwn: false) {
          hidden.insert($1.user(0))
        }
      }
      var people = users.sorted().map { Person(user: $0) }
      try view.rows.lookUpWithNext(Person.query, people.map { [$0.user] }, isOwn: true) { people[$0].add($1) }
      let meant = try view.users(mentionedAs: mentions)
      return (people.filter { !$0.parts.isEmpty }, meant.filter { !hidden.contains($0.value) })
    }
  }

  /// The user with this handle. Nil if there is none.
  public func user(withHandle handle: String) throws(DatabaseError) -> UserID? {
    try view { view throws(DatabaseError) in try view.owners(of: [handle])[handle] }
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

  public func relations(of user: UserID) throws(DatabaseError) -> Relations {
    try view { view throws(DatabaseError) in try view.relations(of: user) }
  }
}

extension TimelineView {
  func living(_ users: [UserID]) throws(DatabaseError) -> [UserID] {
    let gone = try rows.gone(among: users)
    return users.filter { !gone.contains($0) }
  }

  private func person(_ user: UserID) throws(DatabaseError) -> Person {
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

  // MARK: - Mentions

  /// Of several users with one handle, it is the first who took it. Nobody can take a number, which is a user's id.
  /// `rene` and `rené` have one key. With `bySpelling`, a user with the exact spelling comes before the first.
  fileprivate func owners(of names: some Sequence<String>, bySpelling: Bool = true) throws(DatabaseError) -> [String:
    UserID]
  {
    let spellings = Dictionary(grouping: names, by: Entity.key)
    let claims = try rows.all(
      "SELECT since, user, value FROM profile WHERE key = ?1 ORDER BY since, user LIMIT 8",
      each: spellings.keys.filter { UserID($0)?.isNumber != true }, { [$0] },
      read: { key, row in
        let handle = row.text(2).lowercased()
        return spellings[key]?.map {
          ($0, (bySpelling && $0.lowercased() == handle ? 0 : 1, row.integer(0), row.user(1)))
        }
      })
    return Dictionary(claims.joined()) { $0 < $1 ? $0 : $1 }.mapValues(\.2)
  }

  /// A mention means the owner of this handle, or else the user with this id, unless the account was deleted.
  func users(mentionedAs texts: Set<String>) throws(DatabaseError) -> [String: UserID] {
    let owners = try owners(of: texts)
    var meant: [String: UserID] = [:]
    var doubtful: [(text: String, written: UserID, lower: UserID)] = []
    for text in texts {
      meant[text] = owners[text] ?? UserID(text)
      if owners[text] == nil, let written = UserID(text), let lower = UserID(text.lowercased()), lower != written {
        doubtful.append((text, written, lower))
      }
    }
    let known = try rows.own(
      """
      SELECT 1 FROM profile WHERE user = ?1 UNION ALL SELECT 1 FROM post WHERE user = ?1
      UNION ALL SELECT 1 FROM bond WHERE user = ?1 LIMIT 1
      """, each: doubtful.flatMap { [$0.written, $0.lower] }, { [$0] }, read: { user, _ in user })
    for (text, written, lower) in doubtful where !known.contains(written) && known.contains(lower) {
      meant[text] = lower
    }
    // A deleted account has no handle.
    let gone = try rows.gone(among: Set(meant.values).subtracting(owners.values))
    return meant.filter { !gone.contains($0.value) }
  }

  /// The keys of the mentions that may mean a user. Several ids can have one key.
  func mentionKeys(of user: UserID) throws(DatabaseError) -> Set<String> {
    let names = [user.description, try person(user).parts[.handle]].compactMap(\.self)
    let owners = try owners(of: names)
    return Set(names.filter { name in owners[name].map { $0 == user } ?? (name == names[0]) }.map(Entity.key))
  }

  fileprivate func relations(of user: UserID) throws(DatabaseError) -> Relations {
    func states(_ sql: String, isOwn: Bool, holds: Bool, to relations: inout Relations) throws(DatabaseError) {
      try rows.lookUp("SELECT user, kind, target, stamp FROM " + sql, [[user]], isOwn: isOwn) { _, row in
        guard let kind = Bond.Kind(rawValue: row.integer(1)) else { return }
        relations.bonds[Bond(row.user(0), kind, .user(row.user(2)))] = .init(stamp: row.integer(3), holds: holds)
      }
    }
    var relations = Relations()
    relations.mentionKeys = Set(
      try owners(of: mentionKeys(of: user), bySpelling: false).filter { $0.value == user }.keys)
    let id = user.description
    let meant = try users(mentionedAs: [id, id.uppercased(), id.prefix(1).uppercased() + id.dropFirst()])
    let handle = try owners(of: person(user).parts[.handle].map { [$0, $0.lowercased()] } ?? [])
    relations.mentionTexts = Set(meant.merging(handle) { $1 }.filter { $0.value == user }.keys)
    if id == id.lowercased(), meant.values.allSatisfy({ $0 == user }) {
      relations.mentionKeys.insert(Entity.key(of: id))
    }
    // A bond that holds comes after its last end.
    try states("ended WHERE user = ?1 AND kind IN (2, 3, 6)", isOwn: true, holds: false, to: &relations)
    try states("bond WHERE user = ?1 AND kind IN (2, 3, 6)", isOwn: true, holds: true, to: &relations)
    try states("bond INDEXED BY bond_blocker WHERE kind = 6 AND target = ?1", isOwn: false, holds: true, to: &relations)
    return relations
  }
}
