import Database
import Language
import Social
import Visibility

extension HandleFacts.Handle {
  package init(_ text: String) { self.init(text: text, looks: Appearance.looks(of: text)) }
}

extension TimelineView {
  /// The handles of the users who want new ones, and of all who have or had one that looks like these.
  func handleFacts(forWriting events: [Event]) throws(DatabaseError) -> HandleFacts {
    let wishes = events.filter { WriteFacts.handle(in: $0) != nil }
    let wanted = wishes.compactMap { WriteFacts.handle(in: $0) }.map { HandleFacts.Handle($0) }
    let candidates = try candidates(for: wanted)
    var facts = HandleFacts()
    for (user, holder) in try holders(Array(Set(candidates.keys).union(wishes.map(\.user))), candidates) {
      facts.learn(holder, of: user)
    }
    let ids = Set(wanted.flatMap(\.looks).compactMap { UserID($0) })
    for user in try active(among: ids) { facts.namesakes[user.description] = user }
    return facts
  }

  /// The users who have ever asked for such handles, each with the looks that matched.
  func candidates(for handles: [HandleFacts.Handle]) throws(DatabaseError) -> [UserID: Set<String>] {
    let wanted = handles.flatMap { handle in handle.looks.map { (text: handle.text, look: $0) } }
    // Results that were rebuilt after an erasure know a deleted account's handle only by its pseudonym.
    // For `IN`, SQLite would make a temporary table each time.
    let sql = """
      SELECT user FROM look WHERE hash = ?1
      UNION ALL SELECT user FROM former WHERE key = ?2 UNION ALL SELECT user FROM former WHERE key = ?3
      """
    let keys = wanted.map { text, look -> [any QueryValue] in
      [LookTable.hash(of: look), Pseudonym.of(key: Entity.key(of: text)), Pseudonym.of(key: look)]
    }
    var candidates: [UserID: Set<String>] = [:]
    try rows.lookUp(sql, keys, isOwn: false) { candidates[$1.user(0), default: []].insert(wanted[$0].look) }
    return candidates
  }

  private func holders(_ users: [UserID], _ candidates: [UserID: Set<String>]) throws(DatabaseError)
    -> [(UserID, HandleFacts.Holder)]
  {
    var holders = users.map { _ in HandleFacts.Holder() }
    let former = "SELECT value, until FROM former WHERE user = ?1 ORDER BY until DESC LIMIT ?2"
    try rows.lookUp(former, users.map { [$0, HandleFacts.mostResting] }, isOwn: true) { place, row in
      let isErased = Pseudonym.of(key: row.text(0)) == row.text(0)
      let looks = isErased ? candidates[users[place]] ?? [] : Appearance.looks(of: row.text(0))
      holders[place].former.insert((looks, row.integer(1)), at: 0)
    }
    let present = "SELECT value, stamp FROM profile WHERE user = ?1 AND part = 'handle'"
    try rows.lookUp(present, users.map { [$0] }, isOwn: true) { place, row in
      let handle = HandleFacts.Handle(row.text(0))
      holders[place].handle = handle
      holders[place].stamp = row.integer(1)
      // A change from `rene` to `rené` keeps the key, and so leaves no row in `former`.
      let keys = handle.looks.map(Entity.key)
      let respelled = (candidates[users[place]] ?? []).subtracting(handle.looks).filter {
        keys.contains(Entity.key(of: $0))
      }
      if !respelled.isEmpty { holders[place].former.append((respelled, row.integer(1))) }
    }
    return Array(zip(users, holders))
  }
}
