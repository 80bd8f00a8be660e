import Social
import Visibility

/// The deletions, edits, blocks, hidden replies and sanctions among the entries of a ring. The results may not have
/// them yet.
final class RecentChanges {
  /// What some entries have done to a post or a profile.
  private struct Fate {
    var revision = Revision()
    var deletedAt: Int64?
    var entries = 0
  }

  private var fates: [Bond.Target: Fate] = [:]
  private var blocks: [Bond: ArraySlice<Relations.State>] = [:]
  private var sanctions: [Sanction: ArraySlice<Relations.State>] = [:]
  private var audiences = RecentAudiences()

  private static func changed(by event: Event) -> Bond.Target? {
    event.type == .edit || event.type == .profile ? Revision.subject(of: event) : event.removal
  }

  func add(_ entry: StreamEntry) {
    guard let event = entry.event else { return }
    audiences.add(event, arrival: entry.arrival)
    if let (bond, begins) = Bond.of(event), bond.kind == .block || bond.kind == .hide {
      blocks[bond, default: []].append(Relations.State(stamp: entry.stamp, holds: begins))
    }
    if let ruling = event.ruling {
      let state = Relations.State(stamp: entry.stamp, holds: ruling.kind == .impose)
      for sanction in ruling.sanctions { sanctions[sanction, default: []].append(state) }
    }
    guard let target = Self.changed(by: event) else { return }
    var fate = fates[target] ?? Fate()
    fate.entries += 1
    fate.revision.add(event, stamp: entry.stamp)
    if event.removal != nil { fate.deletedAt = fate.deletedAt ?? entry.arrival }
    fates[target] = fate
  }

  /// Entries must leave in the order in which they came.
  func remove(_ entry: StreamEntry) {
    guard let event = entry.event else { return }
    audiences.remove(event)
    if let bond = Bond.of(event)?.bond, let rest = blocks[bond]?.dropFirst() {
      blocks[bond] = rest.isEmpty ? nil : rest
    }
    for sanction in event.ruling?.sanctions ?? [] {
      guard let rest = sanctions[sanction]?.dropFirst() else { continue }
      sanctions[sanction] = rest.isEmpty ? nil : rest
    }
    guard let target = Self.changed(by: event) else { return }
    fates[target]?.entries -= 1
    if fates[target]?.entries == 0 { fates[target] = nil }
  }

  /// Whether the entry's post or account was deleted. Clients get only the deletion.
  func haveDeleted(_ entry: StreamEntry) -> Bool {
    guard !fates.isEmpty, let event = entry.event, event.type != .accountDeleted else { return false }
    return fates[.user(event.user)]?.deletedAt != nil || entry.post.flatMap { fates[.post($0)]?.deletedAt } != nil
  }

  func hasBond(where test: (Bond) -> Bool) -> Bool { blocks.keys.contains(where: test) }

  /// Adds them to what the results know about an event.
  func update(_ facts: inout EventFacts, for event: Event) {
    if let subject = Revision.subject(of: event), let fate = fates[subject] {
      facts.revision.merge(later: fate.revision)
    }
    if !facts.relations.hasNoLocks, let top = event.postInThread.map(facts.relations.threads.top) {
      audiences.update(&facts, for: event, below: top)
      // Limits, acceptances and restores end with their account.
      if fates[.user(top.author)]?.deletedAt != nil {
        facts.relations.limits[top] = nil
        facts.relations.threads.takedowns[top]?.holds = true
        facts.relations.locks[top.author]?.keptUntil = nil
        facts.relations.privatePasts[top.author]?.keptUntil = nil
      }
    }
    addModeration(to: &facts, for: event)
    for case let reaction? in [Reaction(event, at: 0), facts.subject?.reaction] {
      for bond in reaction.blocks {
        for state in blocks[bond] ?? [] { facts.relations.learn(bond, state) }
      }
      guard let post = reaction.post, let time = fates[.post(post)]?.deletedAt ?? fates[.user(post.author)]?.deletedAt
      else { continue }
      facts.relations.addDeletion(of: .post(post), at: time)
    }
  }

  private func addModeration(to facts: inout EventFacts, for event: Event) {
    if !sanctions.isEmpty {
      let posts = [event.writing?.post, event.about, facts.subject?.post].compactMap { $0 }
      for target in [Bond.Target.user(event.user)] + posts.flatMap({ [.post($0), .user($0.author)] }) {
        for sanction in Sanction.all(of: target) {
          for state in sanctions[sanction] ?? [] { facts.relations.learn(sanction, state) }
        }
      }
    }
    guard let comment = facts.subject, let parent = comment.about else { return }
    let edits = [comment.edited, facts.revision.edited, fates[.post(comment.post)]?.revision.edited]
    facts.subject?.edited = edits.compactMap { $0 }.max()
    for keeper in facts.relations.keepers(below: parent) {
      let between = Reaction(comment.post.author, to: .user(keeper), at: 0).blocks
      update(between + [Bond(keeper, .hide, .post(comment.post))], in: &facts.relations)
    }
  }

  /// Adds the changes of these blocks and hides.
  func update(_ bonds: some Sequence<Bond>, in relations: inout Relations) {
    for bond in bonds {
      for state in blocks[bond] ?? [] { relations.learn(bond, state) }
      // A block ends with its account.
      guard bond.kind == .block, let time = fates[.user(bond.user)]?.deletedAt, relations.bonds[bond]?.holds == true
      else { continue }
      relations.learn(bond, Relations.State(stamp: time, holds: false))
    }
  }
}
