import Database
import Language
import Sinks
import Social
import Visibility

extension FeedReader {
  /// People whose handles begin with a text, or whose names have words that begin with all of its words. An exact
  /// handle or id comes first, and then those with the most followers.
  public func people(matching text: String, as viewer: UserID? = nil, limit: Int) throws(DatabaseError) -> [UserID] {
    try read(as: viewer) { feed throws(DatabaseError) in
      let blocked: UserID? = ignoresBlocks || sight != nil ? nil : viewer
      return Array(try feed.people(matching: text, notBlocking: blocked).prefix(limit))
    }
  }
}

extension Feed {
  /// How many candidates are read, until the first number is left without those whom the viewer has muted or blocked.
  private static let candidateCounts: [Int] = [200, 400, 2000, SkipBudget.fixed]

  fileprivate func people(matching text: String, notBlocking blocked: UserID?) throws(DatabaseError) -> [UserID] {
    let handle = text.split(whereSeparator: \.isWhitespace).joined(separator: " ").drop { $0 == "@" || $0 == "＠" }
    let key = Entity.key(of: String(handle))
    guard !key.isEmpty, !key.utf8.contains(0) else { return [] }
    let words = PersonTables.words(of: String(handle)).sorted { $0.utf8.count > $1.utf8.count }
    let longest: (String, String)? = words.first.map { ($0, words.dropFirst().first ?? $0) }
    let named = try view.active(among: Set([text, String(handle), key].compactMap { UserID($0) }))
    var candidates: [UserID] = []
    for count in Self.candidateCounts {
      let found = try view.users(handle: key, words: longest, for: blocked, count: count)
      candidates = try present(Array(found.users.union(named)))
      if candidates.count >= Self.candidateCounts[0] || !found.mayHaveMore { break }
    }
    var exact: Set<UserID> = []
    let matches = try people(candidates, withBio: false).filter { person in
      let own = person.parts[.handle].map(Entity.key) ?? ""
      if own == key || named.contains(person.user) { return exact.insert(person.user).inserted }
      let name = PersonTables.words(of: person.parts[.name] ?? "")
      return own.utf8.starts(with: key.utf8)
        || !words.isEmpty && words.allSatisfy { word in name.contains { $0.utf8.starts(with: word.utf8) } }
    }
    let users = matches.map(\.user)
    let ranks = zip(users, try view.followerCounts(of: users)).map { (exact.contains($0) ? Int64.min : -$1, $0) }
    return ranks.sorted(by: <).map(\.1)
  }
}
