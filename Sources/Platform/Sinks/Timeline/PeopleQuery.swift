import Database
import Language
import Social

/// A user with the parts of the profile that are not empty.
public struct Person: Sendable, Equatable {
  public var user: UserID
  public var parts: [ProfileField: String] = [:]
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
  /// The keys of the mentions that mean this user.
  public var mentionKeys: Set<String> = []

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
    try view(as: viewer) { view throws(DatabaseError) in
      var mentioned: [String: UserID] = [:]
      for mention in mentions {
        guard let user = try view.user(mentionedAs: mention), !view.hidden.contains(user), try !view.files.isGone(user)
        else { continue }
        mentioned[mention] = user
      }
      var people: [Person] = []
      for user in users.sorted() { people.append(try view.person(user)) }
      return (people.filter { !$0.parts.isEmpty }, mentioned)
    }
  }

  /// The user with this handle. Nil if there is none.
  public func user(withHandle handle: String) throws(DatabaseError) -> UserID? {
    try view { view throws(DatabaseError) in try view.owner(ofKey: Entity.key(of: handle)) }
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
      if try view.files.isGone(user) || view.hidden.contains(user) { return Page() }
      let hidden = try view.hidden.union(view.blocked(around: user))
      var entries = try Merge.rows(
        "SELECT user, id FROM bond WHERE target = ?3 AND id < ?1 AND kind = 2 ORDER BY id DESC LIMIT ?2",
        in: view.files,
        before: before, count: limit + 1
      ) { $0.bind(3, user) }
      return try .filled(to: limit) { () throws(DatabaseError) in
        try entries.next().map { ($0.id, hidden.contains($0.author) ? nil : $0.author) }
      }
    }
  }

  /// Which of these deleted their accounts.
  public func gone(_ users: [UserID]) throws(DatabaseError) -> Set<UserID> {
    try view { view throws(DatabaseError) in try Set(users).subtracting(view.living(users)) }
  }

  /// All who deleted their accounts.
  public func allGone() throws(DatabaseError) -> Set<UserID> {
    try view { view throws(DatabaseError) in
      var users: Set<UserID> = []
      for file in view.files { users.formUnion(try file.statement("SELECT user FROM gone").all { $0.user(0) }) }
      return users
    }
  }

  public func relations(of user: UserID) throws(DatabaseError) -> Relations {
    try view { view throws(DatabaseError) in try view.relations(of: user) }
  }
}

extension TimelineView {
  func living(_ users: [UserID]) throws(DatabaseError) -> [UserID] {
    try users.kept { user throws(DatabaseError) in try !files.isGone(user) }
  }

  fileprivate func person(_ user: UserID) throws(DatabaseError) -> Person {
    var person = Person(user: user)
    guard
      let rows = try files.file(ofUser: user)?.statement(
        "SELECT part, value FROM profile WHERE user = ? AND value <> ''")
    else { return person }
    rows.bind(1, user)
    try rows.eachRow { if let part = ProfileField(rawValue: rows.text(0)) { person.parts[part] = rows.text(1) } }
    return person
  }

  fileprivate func profile(of user: UserID) throws(DatabaseError) -> Profile? {
    if try files.isGone(user) { return nil }
    var bonds: Set<Bond.Kind>?
    if let viewer {
      bonds = try Set(
        [Bond.Kind.follow, .mute, .block].kept { kind throws(DatabaseError) in try has(Bond(viewer, kind, .user(user)))
        })
      // If both have blocked each other, each must be able to end their own block.
      if bonds?.contains(.block) == false, try has(Bond(user, .block, .user(viewer))) { return nil }
    }
    let blocked = try blocked(around: user)
    let suspended = try blocked.kept { other throws(DatabaseError) in try has(Bond(other, .follow, .user(user))) }
    return Profile(
      person: try person(user), posts: try postCount(of: user),
      followers: (try tallies(of: .user(user))[.followers] ?? 0) - Int64(suspended.count),
      following: Int64(try living(targets(of: user, .follow)).count { !blocked.contains($0) }), bonds: bonds)
  }

  private func postCount(of user: UserID) throws(DatabaseError) -> Int64 {
    let row = try files.file(ofUser: user)?.statement(
      "SELECT count(*) FROM post INDEXED BY post_shown WHERE user = ? AND kind <> 2 AND kind = 1")
    row?.bind(1, user)
    return try row?.all { $0.integer(0) }.first ?? 0
  }

  // MARK: - Mentions

  /// Of several users with one handle, it is the first who took it. Nobody can take a number, which is a user's id.
  fileprivate func owner(ofKey key: String) throws(DatabaseError) -> UserID? {
    if UserID(key)?.isNumber == true { return nil }
    var claims: [(since: Int64, user: UserID)] = []
    for file in files {
      let row = try file.statement("SELECT since, user FROM profile WHERE key = ? ORDER BY since, user LIMIT 1")
      row.bind(1, key)
      claims += try row.all { ($0.integer(0), $0.user(1)) }
    }
    return claims.min { $0 < $1 }?.user
  }

  /// A mention means the owner of this handle, or else the user with this id.
  fileprivate func user(mentionedAs text: String) throws(DatabaseError) -> UserID? {
    if let owner = try owner(ofKey: Entity.key(of: text)) { return owner }
    guard let written = UserID(text) else { return nil }
    guard let lower = UserID(text.lowercased()), lower != written, try !isKnown(written), try isKnown(lower) else {
      return written
    }
    return lower
  }

  private func isKnown(_ user: UserID) throws(DatabaseError) -> Bool {
    let row = try files.file(ofUser: user)?.statement(
      """
      SELECT 1 FROM profile WHERE user = ?1 UNION ALL SELECT 1 FROM post WHERE user = ?1
      UNION ALL SELECT 1 FROM bond WHERE user = ?1
      """)
    row?.bind(1, user)
    return try row?.hasRow() ?? false
  }

  /// The keys of the mentions that mean a user.
  func mentionKeys(of user: UserID) throws(DatabaseError) -> Set<String> {
    let names = [user.description, try person(user).parts[.handle]].compactMap { $0.map(Entity.key) }
    return try Set(
      names.kept { key throws(DatabaseError) in try owner(ofKey: key).map { $0 == user } ?? (key == names[0]) })
  }

  fileprivate func relations(of user: UserID) throws(DatabaseError) -> Relations {
    var relations = Relations()
    relations.mentionKeys = try mentionKeys(of: user)
    for file in files {
      // A bond that holds comes after its last end.
      let rows = try file.statement(
        """
        SELECT 0, user, kind, target, stamp FROM ended WHERE user = ?1 AND kind IN (2, 3, 6)
        UNION ALL SELECT 1, user, kind, target, stamp FROM bond WHERE user = ?1 AND kind IN (2, 3, 6)
        UNION ALL SELECT 1, user, kind, target, stamp FROM bond INDEXED BY bond_blocker WHERE kind = 6 AND target = ?1
        """)
      rows.bind(1, user)
      try rows.eachRow {
        guard let kind = Bond.Kind(rawValue: rows.integer(2)) else { return }
        relations.bonds[Bond(rows.user(1), kind, .user(rows.user(3)))] = .init(
          stamp: rows.integer(4), holds: rows.integer(0) == 1)
      }
    }
    return relations
  }
}

extension Sequence {
  /// `filter` loses the type of the error.
  fileprivate func kept(where fits: (Element) throws(DatabaseError) -> Bool) throws(DatabaseError) -> [Element] {
    var kept: [Element] = []
    for element in self where try fits(element) { kept.append(element) }
    return kept
  }
}
