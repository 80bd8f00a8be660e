import Primitives
import Social
import Visibility

/// The locks, acceptances, follows and limits on replies among the entries of a ring.
struct RecentAudiences {
  private var bonds: [Bond: ArraySlice<Relations.State>] = [:]
  private var limits: [PostID: ArraySlice<ReplyLimit>] = [:]
  /// For each deleted post, the changes of its author's lock that came before the deletion.
  private var locksBeforeDeletion: [PostID: ArraySlice<Relations.State>] = [:]
  /// The takedowns and restores of each post, each with the changes of the lock that came before it.
  private var decisions: [PostID: ArraySlice<(state: Relations.State, locks: ArraySlice<Relations.State>)>] = [:]

  mutating func add(_ event: Event, arrival: Int64) {
    if let post = event.sanction?.target.post {
      let locks = bonds[Bond(event.user, .lock, .user(event.user))] ?? []
      decisions[post, default: []].append((Relations.State(after: event, arrival: arrival), locks))
    }
    if let post = event.removal?.post, locksBeforeDeletion[post] == nil {
      locksBeforeDeletion[post] = bonds[Bond(event.user, .lock, .user(event.user))] ?? []
    }
    guard event.changesAudience else { return }
    if let bond = Bond.of(event)?.bond {
      bonds[bond, default: []].append(Relations.State(after: event, arrival: arrival))
    } else if case .limitReplies(let post, let repliers) = event.action {
      limits[post, default: []].append(ReplyLimit(repliers, stamp: event.stamp(arrival: arrival)))
    }
  }

  /// Events must leave in the order in which they came.
  mutating func remove(_ event: Event) {
    if let post = event.sanction?.target.post, let rest = decisions[post]?.dropFirst() {
      decisions[post] = rest.isEmpty ? nil : rest
    }
    if let post = event.removal?.post { locksBeforeDeletion[post] = nil }
    guard event.changesAudience else { return }
    if let bond = Bond.of(event)?.bond, let rest = bonds[bond]?.dropFirst() { bonds[bond] = rest.isEmpty ? nil : rest }
    if let post = event.about, let rest = limits[post]?.dropFirst() { limits[post] = rest.isEmpty ? nil : rest }
  }

  /// Adds them to what the results know about an event in the thread of `top`.
  func update(_ facts: inout EventFacts, for event: Event, below top: PostID) {
    if flaw("streams know only the stored locks") { return }
    let storedLock = facts.relations.locks[top.author]
    func isPrivate(after changes: ArraySlice<Relations.State>) -> Bool {
      var then = Relations()
      then.locks[top.author] = storedLock
      for state in changes { then.learn(lockOf: top.author, state) }
      return !then.isPublic(top.author)
    }
    if let changes = locksBeforeDeletion[top], facts.relations.threads.wasPrivateAtDeletion[top] == nil {
      facts.relations.threads.wasPrivateAtDeletion[top] = isPrivate(after: changes)
    }
    for (state, locks) in decisions[top] ?? [] {
      let known = facts.relations.threads.takedowns[top]
      if let known, state.stamp < known.stamp || state.stamp == known.stamp && state.holds == known.holds { continue }
      let wasPrivate = known?.wasPrivate == true || state.holds && isPrivate(after: locks)
      facts.relations.threads.takedowns[top] = .init(stamp: state.stamp, holds: state.holds, wasPrivate: wasPrivate)
    }
    for user in [top.author, event.user] {
      for state in bonds[Bond(user, .lock, .user(user))] ?? [] { facts.relations.learn(lockOf: user, state) }
    }
    for limit in limits[top] ?? [] { facts.relations.learn(limitOf: top, limit) }
    guard let guest = facts.subject?.post.author else { return }
    for bond in Bond.ties(of: top.author, with: guest) {
      for state in bonds[bond] ?? [] { facts.relations.learn(bond, state) }
    }
  }
}
