import Database
import Sinks
import Social
import Visibility

/// What the results have said about entries. All streams share it.
package final class Reviews {
  package struct Key: Hashable, Sendable {
    fileprivate var partition: Int
    fileprivate var next: Int64
    fileprivate var isReplayed: Bool
    fileprivate var blockCheck: BlockCheck?

    package init(_ entry: StreamEntry) {
      partition = entry.partition
      next = entry.next
      isReplayed = entry.isReplayed
      blockCheck = entry.blockCheck
    }
  }

  private let counts: PartitionCounts
  private var known: [Key: EventFacts] = [:]

  /// False only for a user of whom the results have no sanction. Most users' posts then need no review.
  package var mayBeSanctioned: (UserID) -> Bool = { _ in true }
  /// False only for a user who has no lock and no limit on replies.
  package var mayRestrict: (UserID) -> Bool = { _ in true }
  /// False only if nobody has one. Streams then need not know every thread's first post.
  package var mayHaveRestrictions: () -> Bool = { true }

  package init(_ counts: PartitionCounts) { self.counts = counts }

  subscript(entry: StreamEntry) -> EventFacts? { known[Key(entry)] }

  /// Call it every second, because the results move on.
  package func forget() { known = [:] }

  /// Keeps the answer if it is complete, or if streams wait no longer. `review` is nil if the results cannot be read.
  @discardableResult
  package func take(_ review: Review?, of entry: StreamEntry, _ ring: EventRing, isLastTry: Bool) -> Bool {
    var facts = review?.facts ?? EventFacts()
    if let review, let event = entry.event {
      facts.isComplete = isComplete(review, event, entry, ring, isLastTry: isLastTry)
    }
    guard facts.isComplete || isLastTry else { return false }
    known[Key(entry)] = facts
    return true
  }

  private func isComplete(_ review: Review, _ event: Event, _ entry: StreamEntry, _ ring: EventRing, isLastTry: Bool)
    -> Bool
  {
    if let check = entry.blockCheck {
      let blocks = review.facts.possibleBlocks(of: event, for: check.viewer)
      guard blocks.allSatisfy({ reachesRing(review, ring, for: $0.user) }) else { return false }
      if check.isOnlyReason { return true }
    }
    let reached = review.progress[event.user]?.next ?? 0
    if entry.isLate, reached < entry.next { return false }
    // An edit may be between the results and the ring.
    if entry.isReplayed, reached < ring.needed[entry.partition] { return false }
    if mayHaveRestrictions(), let post = event.postInThread {
      let threads = review.facts.relations.threads
      let top = threads.top(of: post)
      guard threads.tops.contains(top) else { return isLastTry && hasPassed(top, review, entry, ring) }
      guard [top.author, event.user].allSatisfy({ knowsLock(of: $0, review, ring) }) else { return false }
    }
    guard let post = missingPost(review.facts, event, ring), review.facts.relations.deletion(of: post) == nil else {
      return true
    }
    if event.type == .edit, post == event.about { return reached >= entry.next }
    // The post is in another partition, which the gateway may read later.
    return isLastTry && hasPassed(post, review, entry, ring)
  }

  /// False if a lock may have left the ring before it has reached the results.
  private func knowsLock(of user: UserID, _ review: Review, _ ring: EventRing) -> Bool {
    !mayRestrict(user) || reachesRing(review, ring, for: user)
  }

  /// Whether the results and the ring together have all actions of a user.
  private func reachesRing(_ review: Review, _ ring: EventRing, for user: UserID) -> Bool {
    review.progress[user]?.next ?? 0 >= ring.needed[Int(user.partition(of: counts[.userActions]))]
  }

  /// Whether the results would have a post by now, if it existed.
  private func hasPassed(_ post: PostID, _ review: Review, _ entry: StreamEntry, _ ring: EventRing) -> Bool {
    guard let other = review.progress[post.author] else { return false }
    let end = ring.next[Int(post.author.partition(of: counts[.userActions]))] ?? .max
    return other.next >= end || other.time > entry.arrival
  }

  /// The event's subject, or the next post above it if the author of the thread may have a say.
  private func missingPost(_ facts: EventFacts, _ event: Event, _ ring: EventRing) -> PostID? {
    guard let subject = facts.subject else { return event.hasStoredSubject ? event.about : nil }
    let threads = facts.relations.threads
    guard let top = subject.about.map(threads.top), !threads.tops.contains(top), threads.parents[top] == nil else {
      return nil
    }
    let targets: [Bond.Target] = [.user(subject.post.author), .post(subject.post)]
    let isBarred = { (bond: Bond) in
      if bond.kind == .block, bond.user == subject.post.author { return true }
      return (bond.kind == .block || bond.kind == .hide) && targets.contains(bond.target)
    }
    return facts.relations.bonds.keys.contains(where: isBarred) || ring.changes.hasBond(where: isBarred) ? top : nil
  }
}

extension SocialReader {
  /// For entries that have events. Blocks.
  package func review(entries: [StreamEntry]) throws(DatabaseError) -> [Review] {
    let events = entries.compactMap { entry in entry.event.map { (event: $0, stamp: entry.stamp, isLate: entry.isLate) }
    }
    var viewers: [Int: UserID] = [:]
    for (place, entry) in entries.enumerated() { viewers[place] = entry.blockCheck?.viewer }
    var reviews = try review(events, viewers: viewers)
    // The gateway remembers only recent ids.
    let used = try withUsedIDs(among: events.filter(\.isLate).map(\.event))
    for place in events.indices where used.contains(events[place].event) { reviews[place].facts.isOverruled = true }
    return reviews
  }

  /// Prepares entries that were read from the log, which still has deleted posts and accounts. Blocks.
  package func replayed(_ records: [StreamEntry]) throws(DatabaseError) -> [StreamEntry] {
    var entries = records
    var posts: [PostID: Int64] = [:]
    for place in entries.indices {
      entries[place].decode()
      entries[place].isReplayed = true
      if let post = entries[place].post { posts[post] = entries[place].next - 1 }
    }
    let lost = try deleted(posts)
    let users = try gone(Array(Set(entries.compactMap { $0.event?.user })))
    let used = try withUsedIDs(among: entries.compactMap(\.event))
    return entries.map { entry in
      if let event = entry.event, used.contains(event) {
        return StreamEntry(partition: entry.partition, next: entry.next)
      }
      guard let event = entry.event, event.type != .accountDeleted else { return entry }
      let isDeleted = users.contains(event.user) || entry.post.map(lost.contains) == true
      return isDeleted ? StreamEntry(partition: entry.partition, next: entry.next) : entry
    }
  }
}
