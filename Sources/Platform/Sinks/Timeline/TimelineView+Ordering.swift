import Database
import Social
import Visibility

/// The look-ups for `OrderingRules`.
extension TimelineView {
  private static let bondStampQuery = """
    SELECT stamp FROM bond WHERE user = ?1 AND kind = ?2 AND target = ?3
    UNION ALL SELECT stamp FROM ended WHERE user = ?1 AND kind = ?2 AND target = ?3
    """
  private static let shareStampQuery =
    "SELECT stamp FROM post INDEXED BY post_share WHERE user = ?1 AND kind = \(post: .share) AND about = ?2"

  /// Adds the stored stamps that these events must not precede, and finds the retries among them.
  func addOrder(forWriting events: [Event], to facts: inout WriteFacts) throws(DatabaseError) {
    facts.overwrittenStamps = try stamps(overwrittenBy: events.filter { $0.isLastWriterWins && !$0.changesAccess })
    let changes = events.filter { $0.changesAccess || $0.type == .limitReplies }
    if changes.isEmpty { return }
    let bonds = changes.flatMap(\.relatedBonds)
    let found = RelationRows()
    found.relations = facts.relations
    try rows.run([
      found.locks(of: bonds.filter { $0.kind == .lock }.map(\.user)),
      found.states(of: bonds.filter { $0.kind != .lock }), found.blocks(Set(bonds.filter { $0.kind == .block })),
    ])
    facts.relations = found.relations
    // Most of them are first follows, which cannot be retries.
    let repeats = changes.filter { $0.type != .follow || Bond.of($0).flatMap { found.relations.bonds[$0.bond] } != nil }
    if repeats.isEmpty { return }
    for (event, digest) in zip(repeats, try rows.firstDigests(forIDsOf: repeats)) where digest != nil {
      facts.retries.insert(event.postID)
    }
  }

  private func stamps(overwrittenBy events: [Event]) throws(DatabaseError) -> [EventID: Int64] {
    if events.isEmpty { return [:] }
    var stamps: [EventID: Int64] = [:]
    var keys: [String: [(event: EventID, key: [any QueryValue])]] = [:]
    for event in events {
      func ask(_ sql: String, _ key: any QueryValue...) { keys[sql, default: []].append((event.id, key)) }
      if let bond = Bond.of(event)?.bond { ask(Self.bondStampQuery, bond.user, bond.kind.rawValue, bond.target) }
      switch event.action {
      case .unshare(let post): ask(Self.shareStampQuery, event.user, post)
      case .edit(let post, _): ask("SELECT stamp FROM amend WHERE user = ?1 AND id = ?2", event.user, post.id)
      case .limitReplies(let post, _):
        ask("SELECT stamp FROM reply_limit WHERE user = ?1 AND id = ?2", event.user, post.id)
      case .profile: ask("SELECT stamp FROM profile WHERE user = ?1", event.user)
      default: break
      }
    }
    let lookUps = keys.map { sql, asked in
      LookUp(sql, asked.map { $0.key }, isOwn: true) { place, row in
        stamps[asked[place].event] = max(row.integer(0), stamps[asked[place].event] ?? .min)
      }
    }
    try rows.run(lookUps)
    return stamps
  }
}
