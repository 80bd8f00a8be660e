import Database
import Language
import Primitives
import Social
import Visibility

extension SocialReader {
  /// For each of these claims that came after another user's look-alike, the event that brings the former handle back.
  package func withdrawals(of claims: [HandleClaim]) throws(DatabaseError) -> [Event] {
    guard !claims.isEmpty else { return [] }
    return try view { view throws(DatabaseError) in try view.withdrawals(of: claims) }
  }
}

/// A user's present handle.
private struct HeldHandle {
  var claim: HandleClaim
  var handle: HandleFacts.Handle
  var stamp: Int64
  /// The handle that it has replaced. Empty if there was none.
  var former: String

  func imitates(_ other: HeldHandle) -> Bool {
    guard other.claim.user != claim.user, HandleClaim.winner(of: [claim, other.claim]) != claim else { return false }
    // Reads already give an equal handle to its first owner.
    if Spelling.caseless(handle.text) == Spelling.caseless(other.handle.text) { return false }
    return !handle.looks.subtracting(Appearance.looks(of: former)).isDisjoint(with: other.handle.looks)
  }

  /// It has the claim's own stamp, so it undoes no later change.
  var withdrawal: Event {
    var hash = ContentHash()
    hash.add("\(claim.user) \(claim.since)".utf8)
    let id = EventID(milliseconds: stamp, random: (0, hash.value))
    return Event(id: id, user: claim.user, .profile([.handle: former]))
  }
}

extension TimelineView {
  fileprivate func withdrawals(of claims: [HandleClaim]) throws(DatabaseError) -> [Event] {
    let byUser = Dictionary(grouping: claims, by: \.user)
    let taken = try heldHandles(of: Array(byUser.keys)).filter { byUser[$0.claim.user]?.contains($0.claim) == true }
    var askers: [String: [UserID]] = [:]
    for (user, looks) in try candidates(for: taken.map(\.handle)) {
      for look in looks { askers[look, default: []].append(user) }
    }
    var events: [Event] = []
    for held in taken {
      let rivals = held.handle.looks.flatMap { askers[$0] ?? [] }.filter { $0 != held.claim.user }
      if !rivals.isEmpty, try heldHandles(of: rivals).contains(where: held.imitates) { events.append(held.withdrawal) }
    }
    return events
  }

  private func heldHandles(of users: [UserID]) throws(DatabaseError) -> [HeldHandle] {
    let sql = """
      SELECT since, value, stamp,
        (SELECT f.value FROM former f WHERE f.user = ?1 AND f.until = p.since ORDER BY f.since LIMIT 1)
      FROM profile p WHERE user = ?1 AND part = 'handle' AND value <> ''
      """
    var found: [HeldHandle] = []
    try rows.lookUp(sql, users.map { [$0] }, isOwn: true) { place, row in
      let claim = HandleClaim(users[place], since: row.integer(0))
      let handle = HandleFacts.Handle(row.text(1))
      found.append(HeldHandle(claim: claim, handle: handle, stamp: row.integer(2), former: row.optionalText(3) ?? ""))
    }
    return found
  }
}
