import Social

/// Who has or had which handles, and the rule that a new handle may not be taken for one of them.
///
/// Only the gateway applies it, so the handles of earlier releases and of imports stay.
package struct HandleFacts: Sendable {
  /// How long a handle that was given up is kept for its former owner.
  package static let restMilliseconds: Int64 = 30 * 86_400_000
  /// So many handles of one user rest at most, so that nobody reserves names by changing often.
  package static let mostResting = 8

  package struct Handle: Sendable {
    package var text: String
    /// Handles that share one of these forms can be taken for each other.
    package var looks: Set<String>

    package init(text: String = "", looks: Set<String> = []) {
      self.text = text
      self.looks = looks
    }
  }

  /// The handles of one user.
  package struct Holder: Sendable {
    package var handle = Handle()
    /// The stamp of the event that set `handle`.
    package var stamp = Int64.min
    /// When that event reached the log. Only recent facts need it.
    package var arrival: Int64 = 0
    /// What the user has given up, and when, the newest last.
    package var former: [(looks: Set<String>, until: Int64)] = []

    package init() {}
  }

  package enum Objection: Sendable { case imitates, rests }

  private var holders: [UserID: Holder] = [:]
  /// For each look, the users who have or had it.
  private var users: [String: Set<UserID>] = [:]
  /// For a look, the active user who has it as the id.
  package var namesakes: [String: UserID] = [:]

  package init() {}

  package var count: Int { max(holders.count, users.count) }

  package func handle(of user: UserID) -> Handle { holders[user]?.handle ?? Handle() }

  /// Why a user may not take a handle. `now`: Unix milliseconds.
  package func objection(to wanted: Handle, by user: UserID, now: Int64) -> Objection? {
    let looks = wanted.looks.subtracting(handle(of: user).looks)
    if looks.contains(where: { namesakes[$0] ?? user != user }) { return .imitates }
    let others = users(with: looks).subtracting([user]).compactMap { holders[$0] }
    if others.contains(where: { !$0.handle.looks.isDisjoint(with: looks) }) { return .imitates }
    let former = others.flatMap(\.former).filter { !$0.looks.isDisjoint(with: looks) }
    return former.contains { $0.until > now - Self.restMilliseconds } ? .rests : nil
  }

  /// Adds facts about a user that are at least as recent as the known ones.
  package mutating func learn(_ recent: Holder, of user: UserID) {
    var holder = holders[user] ?? Holder()
    if recent.stamp >= holder.stamp {
      let lost = holder.handle.looks.subtracting(recent.handle.looks)
      if !lost.isEmpty { holder.former.append((lost, recent.arrival)) }
      holder.handle = recent.handle
      holder.stamp = recent.stamp
      holder.arrival = recent.arrival
    }
    for entry in recent.former {
      holder.former.removeAll { $0.looks == entry.looks }
      holder.former.append(entry)
    }
    holder.former = holder.former.suffix(Self.mostResting)
    holders[user] = holder
    for look in recent.handle.looks.union(recent.former.flatMap(\.looks)) { users[look, default: []].insert(user) }
  }

  /// Takes what more recent facts say about a user's wish for a handle.
  package mutating func adopt(_ recent: HandleFacts, for wanted: Handle, by user: UserID) {
    for concerned in users(with: wanted.looks).union(recent.users(with: wanted.looks)).union([user]) {
      if let holder = recent.holders[concerned] { learn(holder, of: concerned) }
    }
  }

  private func users(with looks: Set<String>) -> Set<UserID> { Set(looks.flatMap { users[$0] ?? [] }) }
}
