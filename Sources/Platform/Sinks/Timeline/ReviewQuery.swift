import Database
import Social
import Visibility

/// What the results know about an event of a stream.
package struct Review: Sendable {
  package var facts = EventFacts()
  /// How far they were, at least, in the partitions of the event's users.
  package var progress: [UserID: SocialReader.Progress] = [:]
}

extension Event {
  /// Whether streams must look up the post that it is about.
  package var hasStoredSubject: Bool { type == .edit || type == .share || type.traits.bond?.kind == .hide }
}

extension SocialReader {
  /// Only a late event can be overruled. `viewers` has, by an event's index, a user whose blocks to load for it.
  package func review(_ events: [(event: Event, stamp: Int64, isLate: Bool)], viewers: [Int: UserID] = [:])
    throws(DatabaseError) -> [Review]
  {
    try view { view throws(DatabaseError) in try view.review(events, viewers: viewers) }
  }
}

extension TimelineView {
  fileprivate func review(_ events: [(event: Event, stamp: Int64, isLate: Bool)], viewers: [Int: UserID])
    throws(DatabaseError) -> [Review]
  {
    let all = events.map { $0.event }
    var progress = try rows.progress(around: Set(all.map(\.user) + all.compactMap(\.other)))
    var posts = try originals(all.filter(\.hasStoredSubject).compactMap(\.about))
    // The ring may have newer sanctions and locks, so these are loaded with their stamps.
    for place in posts.indices {
      posts.values[place].isTakenDown = false
      posts.values[place].isSuspended = false
      posts.values[place].isAuthorLocked = nil
      posts.values[place].isSharerLocked = nil
    }
    let newest = try revisions(of: Set(all.compactMap { Revision.subject(of: $0) }))
    var reviews: [Review] = []
    var reactions: [Reaction] = []
    for (event, stamp, isLate) in events {
      var facts = EventFacts()
      switch event.action {
      case .post(let text), .comment(_, let text):
        facts.subject = PostFacts(event.postID, text: text, about: event.about, stamp: stamp)
      case .edit(let post, _), .hide(let post), .unhide(let post):
        if posts[post]?.share == nil { facts.subject = posts[post] }
      case .share(let post):
        facts.subject = posts[post]
        facts.subject?.share = Reaction(event.user, to: .post(posts[post]?.post ?? post), at: stamp)
      default: break
      }
      if isLate { facts.isOverruled = try newestStamp(for: event) > stamp }
      if let subject = Revision.subject(of: event), let revision = newest[subject] { facts.revision = revision }
      reactions += facts.subject?.reactions ?? []
      if let reaction = Reaction(event, at: stamp) { reactions.append(reaction) }
      reviews.append(Review(facts: facts))
    }
    let named: [PostID] = reactions.compactMap(\.post) + all.compactMap { $0.writing?.post }
    let subjects = reviews.compactMap(\.facts.subject)
    let sanctionable = (named + subjects.map(\.post)).flatMap { [Bond.Target.post($0), .user($0.author)] }
    let comments = subjects.filter { $0.about != nil }
    let places = all.filter { $0.type != .post }.compactMap(\.postInThread) + comments.compactMap(\.about)
    var threads = try threads(above: places)
    let tops = places.map(threads.top)
    var viewersBlocks: Set<Bond> = []
    for (place, viewer) in viewers {
      reviews[place].facts.relations.threads = threads
      viewersBlocks.formUnion(reviews[place].facts.possibleBlocks(of: all[place], for: viewer))
    }
    let others = Set(tops.map(\.author) + viewersBlocks.map(\.user)).subtracting(progress.keys)
    progress.merge(try rows.progress(around: others)) { first, _ in first }
    threads.tops.formUnion(all.filter { $0.type == .post && threads.parents[$0.postID] == nil }.map(\.postID))
    let found = RelationRows()
    found.relations = try relations(
      for: reactions, deletionsOf: named + all.filter(\.hasStoredSubject).compactMap(\.about), comments: comments,
      sanctionsOf: sanctionable + all.map { .user($0.user) }, in: threads)
    // If the top of a thread is missing, streams must know whether it could matter: one block is enough.
    let adrift = comments.filter { $0.about.flatMap(threads.firstPost) == nil }.map(\.post.author)
    let audiences = [
      found.locks(of: tops.map(\.author) + all.map(\.user)), found.takedowns(of: tops), found.ties(around: comments),
    ]
    let blocks = found.around(adrift, kinds: [.block], limit: { _ in 1 }) + [found.blocks(viewersBlocks)]
    try rows.run(blocks + audiences + [found.unhides(of: comments)])
    return reviews.map { review in
      var facts = review.facts
      facts.relations = found.relations
      return Review(facts: facts, progress: progress)
    }
  }

  private func revisions(of subjects: Set<Bond.Target>) throws(DatabaseError) -> [Bond.Target: Revision] {
    var posts = [PostID]()
    var users = [UserID]()
    for case .post(let post) in subjects { posts.append(post) }
    for case .user(let user) in subjects { users.append(user) }
    var found: [Bond.Target: Revision] = [:]
    let edits = LookUp(
      """
      SELECT stamp, text, attachments,
        (SELECT e.stamp FROM ended e WHERE e.user = ?1 AND e.kind = \(bond: .attachments) AND e.target = ?3)
      FROM amend WHERE user = ?1 AND id = ?2 AND text IS NOT NULL
      """, posts.map { [$0.author, $0.id, $0] }, isOwn: true
    ) { place, row in
      var revision = Revision()
      revision.set(.text, text: row.text(1), stamp: row.integer(0))
      if let json = row.optionalText(2) {
        revision.set(.attachments, json: Array(json.utf8), stamp: row.optionalInteger(3) ?? row.integer(0))
      }
      found[.post(posts[place])] = revision
    }
    let profiles = LookUp("SELECT part, value, stamp FROM profile WHERE user = ?1", users.map { [$0] }, isOwn: true) {
      place, row in
      guard let part = ProfileField(rawValue: row.text(0)) else { return }
      found[.user(users[place]), default: Revision()].set(part.field, text: row.text(1), stamp: row.integer(2))
    }
    try rows.run([edits, profiles])
    return found
  }

  /// The stamp of the user's newest action on the same thing. As in `Precedence`, a deletion is newer than all others.
  private func newestStamp(for event: Event) throws(DatabaseError) -> Int64 {
    var stamps: [Int64] = []
    if let bond = Bond.of(event)?.bond ?? Precedence.attachments(of: event) {
      stamps += try rows.own(
        """
        SELECT stamp FROM bond WHERE user = ?1 AND kind = ?2 AND target = ?3
        UNION ALL SELECT stamp FROM ended WHERE user = ?1 AND kind = ?2 AND target = ?3
        UNION ALL SELECT stamp FROM post INDEXED BY post_share
          WHERE ?2 = \(bond: .share) AND user = ?1 AND kind = \(post: .share) AND about = ?3
        """, bond.user, bond.kind.rawValue, bond.target
      ) { $0.integer(0) }
    }
    if let ruling = event.ruling {
      let stored = try relations(for: [], deletionsOf: [], sanctionsOf: [ruling.target]).sanctions
      stamps += ruling.sanctions.compactMap { stored[$0]?.stamp }
    }
    let isTextEdit = event.type == .edit && event.attachments == nil
    if event.type != .delete, let post = Precedence.post(of: event) {
      stamps += try rows.own("SELECT stamp, text FROM amend WHERE user = ?1 AND id = ?2", post.author, post.id) {
        $0.optionalText(1) == nil ? .max : isTextEdit ? $0.integer(0) : nil
      }
    }
    if case .profile(let parts) = event.action {
      let stored = try rows.own(
        "SELECT stamp FROM profile WHERE user = ?1 AND part = ?2", each: parts.keys, { [event.user, $0.rawValue] },
        read: { $1.integer(0) })
      if stored.count == parts.count { stamps += stored.sorted().prefix(1) }
    }
    return stamps.max() ?? .min
  }
}
