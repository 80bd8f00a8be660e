import Database
import Language
import Social
import Visibility

/// A name after `@`. Whom it means depends on its time, because handles change their owners.
public struct Mention: Hashable, Sendable {
  public var text: String
  /// Unix milliseconds. The default means now.
  public var time: Int64
  /// See `Entity.longerNames`.
  fileprivate var longerNames: [String] = []

  public init(_ text: String, at time: Int64 = .max) { (self.text, self.time) = (text, time) }

  /// `time`: when the name came into its post. Later edits do not change whom it means.
  public init(_ entity: Entity, at time: Int64) {
    self.init(entity.text, at: time)
    longerNames = entity.longerNames
  }
}

/// The names that mean a user now.
public struct MentionNames: Sendable, Equatable {
  /// The keys of the names that mean this user in every spelling.
  public var mentionKeys: Set<String> = []
  /// The usual spellings of the user's id that mean this user. Another spelling may be another user's id.
  public var mentionTexts: Set<String> = []
  /// The keys of others' handles that begin with one of the user's names, such as `sun花园` for `sun`.
  package var longerKeys: Set<String> = []

  public init() {}
}

extension SocialReader {
  /// The user with this handle. Nil if there is none.
  public func user(withHandle handle: String) throws(DatabaseError) -> UserID? {
    try view { view throws(DatabaseError) in try view.owners(of: [handle])[handle] }
  }

  /// The same mentions, each with the whole name that it means.
  package func completed(_ mentions: [[Mention?]]) throws(DatabaseError) -> [[Mention?]] {
    let open = mentions.joined().compactMap { $0?.longerNames.isEmpty == false ? $0 : nil }
    guard !open.isEmpty else { return mentions }
    let whole = try view { view throws(DatabaseError) in try view.wholeNames(of: open) }
    return mentions.map { list in list.map { mention in mention.map { whole[$0] ?? $0 } } }
  }

  public func names(of user: UserID) throws(DatabaseError) -> MentionNames {
    try view { view throws(DatabaseError) in try view.names(of: user) }
  }
}

extension TimelineView {
  /// The most former handles of a user whose mentions stay in the inbox.
  private static let mostFormerHandles = 8

  /// Of the users who have a handle at a mention's time or later, it is the first who took it. Nobody can take a number,
  /// which is a user's id. `rene` and `rené` have one key. With `bySpelling`, a user with the exact spelling comes before
  /// the first. An erased handle has only a pseudonym, which counts as every spelling.
  private func claims(to mentions: some Sequence<Mention>, bySpelling: Bool = true) throws(DatabaseError)
    -> [Mention: (since: Int64, user: UserID)]
  {
    let claims = try rows.all(
      """
      SELECT since, user, value FROM profile WHERE key = ?1
      UNION ALL SELECT since, user, value FROM former WHERE key = ?1 AND until > ?2
      UNION ALL SELECT since, user, '' FROM former WHERE key = ?3 AND until > ?2 AND user IN (SELECT user FROM gone)
      ORDER BY since, user LIMIT 8
      """, each: mentions.map { ($0, Entity.key(of: $0.text)) }.filter { UserID($1)?.isNumber != true },
      { [$0.1, $0.0.time, Pseudonym.of(key: $0.1)] },
      read: { key, row in
        let isExact = bySpelling && ["", key.0.text.lowercased()].contains(row.text(2).lowercased())
        return (key.0, (isExact ? 0 : 1, row.integer(0), row.user(1)))
      })
    return Dictionary(claims) { $0 < $1 ? $0 : $1 }.mapValues { ($0.1, $0.2) }
  }

  /// The present ones.
  fileprivate func owners(of names: [String], bySpelling: Bool = true) throws(DatabaseError) -> [String: UserID] {
    Dictionary(try claims(to: names.map { Mention($0) }, bySpelling: bySpelling).map { ($0.text, $1.user) }) { $1 }
  }

  /// Chooses among the names that each mention may mean: the longest that was a handle at the mention's time.
  fileprivate func wholeNames(of mentions: [Mention]) throws(DatabaseError) -> [Mention: Mention] {
    let readings = mentions.map { mention in
      (mention.longerNames + [mention.text]).map { Mention($0, at: mention.time) }
    }
    let claims = try claims(to: Set(readings.joined()))
    let ids = try active(among: Set(mentions.compactMap { UserID($0.text) }))
    var whole: [Mention: Mention] = [:]
    for (mention, names) in zip(mentions, readings) {
      let claimed = names.filter { claims[$0] != nil }
      let held = claimed.first { claims[$0]?.since ?? .max <= mention.time }
      // An imported post is older than all handles.
      let isID = UserID(mention.text).map(ids.contains) ?? false
      whole[mention] = held ?? (isID ? nil : claimed.first) ?? names.last
    }
    return whole
  }

  package func users(mentionedAs mentions: Set<Mention>) throws(DatabaseError) -> [Mention: UserID] {
    let open = Array(mentions.lazy.filter { !$0.longerNames.isEmpty })
    guard !open.isEmpty else { return try users(named: mentions) }
    let whole = try wholeNames(of: open)
    let meant = try users(named: Set(mentions.map { whole[$0] ?? $0 }))
    return mentions.reduce(into: [:]) { $0[$1] = meant[whole[$1] ?? $1] }
  }

  /// A mention means the owner of this handle, or else the user with this id, unless the account was deleted. An active user
  /// with this id keeps the mentions from before the handle was taken.
  private func users(named mentions: Set<Mention>) throws(DatabaseError) -> [Mention: UserID] {
    let claims = try claims(to: mentions)
    var meant: [Mention: UserID] = [:]
    var doubtful: [(mention: Mention, ids: [UserID])] = []
    for mention in mentions {
      meant[mention] = claims[mention]?.user ?? UserID(mention.text)
      let ids = [mention.text, mention.text.lowercased()].compactMap { UserID($0) }
      if claims[mention].map({ $0.since > mention.time }) ?? true, ids.contains(where: { $0 != meant[mention] }) {
        doubtful.append((mention, ids))
      }
    }
    let candidates = Set(doubtful.flatMap(\.ids))
    let known = try active(among: candidates)
    let gone = try rows.gone(among: Set(meant.values).union(candidates))
    for (mention, ids) in doubtful { meant[mention] = ids.first(where: known.contains) ?? meant[mention] }
    return meant.filter { !gone.contains($0.value) }
  }

  /// The keys of the mentions that may mean a user, each with the time before which they must be. Several ids can have
  /// one key.
  package func mentionKeys(of user: UserID) throws(DatabaseError) -> [String: Int64] {
    Dictionary(try nameKeys(of: user).map { (Entity.storedKey(for: $0), $1) }, uniquingKeysWith: max)
  }

  /// The same with the keys of the whole names.
  private func nameKeys(of user: UserID) throws(DatabaseError) -> [String: Int64] {
    var keys: [(String, Int64)] = []
    try rows.lookUp(
      "SELECT key, until FROM former WHERE user = ?1 ORDER BY until DESC LIMIT ?2", [[user, Self.mostFormerHandles]],
      isOwn: true
    ) { keys.append(($1.text(0), $1.integer(1))) }
    let names = [user.description, try person(user).parts[.handle]].compactMap(\.self)
    let claims = try claims(to: names.map { Mention($0) })
    for name in names {
      let claim = claims[Mention(name)]
      guard claim?.user == user || name == names[0] else { continue }
      keys.append((Entity.key(of: name), claim.flatMap { $0.user == user ? nil : $0.since } ?? .max))
    }
    return Dictionary(keys, uniquingKeysWith: max)
  }

  fileprivate func names(of user: UserID) throws(DatabaseError) -> MentionNames {
    var names = MentionNames()
    names.mentionKeys = Set(
      try owners(of: Array(nameKeys(of: user).keys), bySpelling: false).filter { $0.value == user }.keys)
    let id = user.description
    let spellings = [id, id.uppercased(), id.prefix(1).uppercased() + id.dropFirst()].map { Mention($0) }
    let meant = Dictionary(try users(mentionedAs: Set(spellings)).map { ($0.text, $1) }) { $1 }
    let handle = try owners(of: person(user).parts[.handle].map { [$0, $0.lowercased()] } ?? [])
    names.mentionTexts = Set(meant.merging(handle) { $1 }.filter { $0.value == user }.keys)
    if id == id.lowercased(), meant.values.allSatisfy({ $0 == user }) {
      names.mentionKeys.insert(Entity.key(of: id))
    }
    // Thai is the first script without spaces.
    let longer: [String] = try rows.all(
      "SELECT key FROM profile WHERE key > ?1 AND key < ?2 ORDER BY key LIMIT 200", each: names.mentionKeys,
      { [$0 + "\u{e00}", $0 + "\u{10ffff}"] }, read: { $1.text(0) })
    names.longerKeys = Set(longer)
    return names
  }
}
