import Database
import Social
import Visibility

/// The look-ups for `OrderingRules`.
extension TimelineView {
  /// The last-writer-wins events that consumers will drop as duplicates. `facts` has the values that they overwrite.
  func retries(among events: [Event], given facts: WriteFacts) throws(DatabaseError) -> Set<PostID> {
    // Most of them are first follows and likes, which cannot be retries.
    let repeats = events.filter { event in
      if event.type == .follow { return Bond.of(event).flatMap { facts.relations.bonds[$0.bond] } != nil }
      var mayRepeat = event.changesAccess
      event.forEachRegister { if facts.registers.versions[$0] != nil { mayRepeat = true } }
      return mayRepeat
    }
    if repeats.isEmpty { return [] }
    return Set(zip(repeats, try rows.firstDigests(forIDsOf: repeats)).compactMap { $1 == nil ? nil : $0.postID })
  }
}

/// Collects the rows of several look-ups in one `Registers`.
final class RegisterRows {
  private(set) var found = Registers()

  private static let bondStampQuery = """
    SELECT stamp, 1 FROM bond WHERE user = ?1 AND kind = ?2 AND target = ?3
    UNION ALL SELECT stamp, 0 FROM ended WHERE user = ?1 AND kind = ?2 AND target = ?3
    """
  private static let shareStampQuery =
    "SELECT stamp, 1 FROM post INDEXED BY post_share WHERE user = ?1 AND kind = \(post: .share) AND about = ?2"

  func written(by events: [Event]) -> [LookUp] {
    var wanted: Set<Register> = []
    for event in events { event.forEachRegister { wanted.insert($0) } }
    var keys: [String: [(register: Register, key: [any QueryValue])]] = [:]
    for register in wanted {
      func ask(_ sql: String, _ key: any QueryValue...) { keys[sql, default: []].append((register, key)) }
      switch register {
      case .bond(let bond):
        ask(Self.bondStampQuery, bond.user, bond.kind.rawValue, bond.target)
        if bond.kind == .share { ask(Self.shareStampQuery, bond.user, bond.target) }
      case .text(let post): ask("SELECT stamp, 0 FROM amend WHERE user = ?1 AND id = ?2", post.author, post.id)
      case .replyLimit(let post):
        ask("SELECT stamp, 0 FROM reply_limit WHERE user = ?1 AND id = ?2", post.author, post.id)
      case .profile(let user, let part):
        ask("SELECT stamp, 0 FROM profile WHERE user = ?1 AND part = ?2", user, part.rawValue)
      }
    }
    return keys.map { sql, asked in
      LookUp(sql, asked.map { $0.key }, isOwn: true) { [self] place, row in
        let register = asked[place].register
        let holds = row.integer(1) == 1
        // A stored bond that holds is newer than its last end.
        guard holds || found.versions[register] == nil else { return }
        found.set(register, stamp: row.integer(0), holds: holds)
      }
    }
  }
}
