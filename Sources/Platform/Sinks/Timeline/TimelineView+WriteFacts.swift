import Database
import Language
import Social
import Visibility

extension SocialReader {
  /// `recent` has posts above the events that the results may lack.
  public func facts(forWriting events: [Event], recent: Threads = Threads()) throws(DatabaseError) -> WriteFacts {
    try view { view throws(DatabaseError) in try view.facts(forWriting: events, recent: recent) }
  }
}

/// The look-ups for `WriteRules`.
extension TimelineView {
  private static let storedQuery = """
    SELECT 1 FROM post WHERE user = ?1 AND id = ?2
    UNION ALL SELECT 1 FROM bond WHERE user = ?1 AND kind = \(bond: .like) AND target = ?3 AND id = ?2
    """
  private static let followsQuery = "SELECT target, stamp FROM bond WHERE user = ?1 AND kind = ?2"

  /// Once the threads are known, most events need only one more round trip.
  fileprivate func facts(forWriting events: [Event], recent: Threads) throws(DatabaseError) -> WriteFacts {
    var facts = WriteFacts()
    facts.relations.threads = try threads(of: events, recent: recent)
    let found = RelationRows()
    found.relations = facts.relations
    let registers = RegisterRows()
    let publishing = events.filter(\.isPublishing)
    let keys = publishing.map { event -> [any QueryValue] in [event.user, event.id, event.about ?? event.postID] }
    let stored = LookUp(Self.storedQuery, keys, isOwn: true) { place, _ in
      facts.stored.insert(publishing[place].postID)
    }
    let followers = Array(Set(events.compactMap(\.follower)))
    var followed = [[Reaction]](repeating: [], count: followers.count)
    let follows = LookUp(Self.followsQuery, followers.map { [$0, Bond.Kind.follow.rawValue] }, isOwn: true) {
      followed[$0].append(Reaction(followers[$0], to: .user($1.user(0)), at: $1.integer(1)))
    }
    try rows.run(found.lookUps(forWriting: events, in: facts) + [stored, follows] + registers.written(by: events))
    for (user, all) in zip(followers, followed) {
      facts.follows.set(stored: Set(all.map(\.recipient)), lapsed: try lapsed(among: all, of: user), of: user)
    }
    facts.relations = found.relations
    facts.registers = registers.found
    facts.retries = try retries(among: events, given: facts)
    try addHandles(wantedBy: events, to: &facts)
    facts.hasStoredFacts = true
    return facts
  }

  /// The targets that have removed the user or deleted their accounts. It takes a look-up for each follow, so it is
  /// left out where the limit is far.
  private func lapsed(among follows: [Reaction], of user: UserID) throws(DatabaseError) -> Set<UserID> {
    guard follows.count > Bond.maximumFollows / 2 else { return [] }
    let answers = RelationRows()
    try rows.run([answers.acceptances(of: user)])
    let removed = follows.filter { answers.relations.isRemoved($0) }
    return try rows.gone(among: follows.map(\.recipient)).union(removed.map(\.recipient))
  }

  private func threads(of events: [Event], recent: Threads) throws(DatabaseError) -> Threads {
    let named = events.filter { $0.topic == .userActions }.compactMap(\.about)
    var threads = try threads(above: named + named.map(recent.top))
    threads.parents.merge(recent.parents.filter { !threads.tops.contains($0.key) }) { stored, _ in stored }
    threads.tops.formUnion(recent.tops.filter { threads.parents[$0] == nil })
    return threads
  }

  private func addHandles(wantedBy events: [Event], to facts: inout WriteFacts) throws(DatabaseError) {
    let handles = events.compactMap { WriteFacts.handle(in: $0) }.filter { !$0.isEmpty }
    if handles.isEmpty { return }
    let ids: [[UserID]] = handles.map { handle in [handle, Spelling.caseless(handle)].compactMap { UserID($0) } }
    let known = try active(among: Set(ids.joined()))
    let rivals = try claims(toHandles: handles)
    for (place, handle) in handles.enumerated() {
      facts.owners[handle] = HandleClaim.winner(of: rivals[place])
      facts.namesakes[handle] = ids[place].first { known.contains($0) }
    }
    facts.handles = try handleFacts(forWriting: events)
  }
}

extension RelationRows {
  /// The relations that may forbid these events, or that they must not precede. `facts` has their threads.
  fileprivate func lookUps(forWriting events: [Event], in facts: WriteFacts) -> [LookUp] {
    var posts = Set(events.compactMap(\.restored))
    var tops: [PostID] = []
    var bonds = events.flatMap(\.relatedBonds)
    var pairs = Set<Bond>(minimumCapacity: 2 * events.count)
    pairs.formUnion(bonds.filter { $0.kind == .block })
    for event in events {
      for post in facts.posts(above: event) {
        posts.insert(post)
        if post.author != event.user { pairs.formUnion(Reaction(event.user, to: .post(post), at: 0).blocks) }
      }
      guard event.isPublishing, let post = event.about else { continue }
      let top = relations.threads.top(of: post)
      tops.append(top)
      // Nobody may share a private post.
      if event.type == .share { continue }
      bonds += Bond.sides(ofFollow: event.user, top.author)
      // A reply limit may admit those whom the owner follows.
      if event.type == .comment { bonds += Bond.sides(ofFollow: top.author, event.user) }
      if top.author != post.author { pairs.formUnion(Reaction(event.user, to: .post(top), at: 0).blocks) }
    }
    let removals = [deletions(of: Array(posts)), sanctions(of: events.flatMap(WriteFacts.sanctionable))]
    let ties = [
      locks(of: bonds.filter { $0.kind == .lock }.map(\.user)), states(of: bonds.filter { $0.kind != .lock }),
      blocks(pairs),
    ]
    return removals + restrictions(of: tops) + ties
  }
}
