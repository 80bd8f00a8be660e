import Database
import Social
import Visibility

/// A post as a client names it.
public enum PostReference: Hashable, Sendable {
  case id(PostID)
  /// The id that it has in the app from which it was imported. If several have it, that of `author` comes first.
  case app(String, author: UserID? = nil)

  public init(_ text: String) { self = PostID(text).map(Self.id) ?? .app(text) }

  /// Ids are bytes. Swift would normalize them, which takes quadratic time for a long run of combining marks.
  public static func == (a: Self, b: Self) -> Bool {
    switch (a, b) {
    case (.id(let one), .id(let other)): one == other
    case (.app(let one, let author), .app(let other, let otherAuthor)):
      author == otherAuthor && one.utf8.elementsEqual(other.utf8)
    case (.id, .app), (.app, .id): false
    }
  }

  public func hash(into hasher: inout Hasher) {
    switch self {
    case .id(let post): hasher.combine(post)
    case .app(let text, _): hasher.combine(Array(text.utf8))
    }
  }
}

/// Typed look-ups in the timeline's tables. They return facts, and hide nothing.
package struct TimelineView {
  let rows: any SinkRows
  let threadMemory: ThreadMemory
  /// A user whose suspension and takedowns it leaves out.
  package var pardoned: UserID?

  /// The longest chain of shares of shares that leads to a post.
  private static let longestChain = 32

  /// Most authors have never had a sanction, and one look-up tells that.
  private static let postQuery = """
    SELECT kind, about, text, edited, attachments, app_id, stamp,
      CASE WHEN EXISTS (SELECT 1 FROM sanction s WHERE s.user = ?1)
        THEN CASE WHEN \(ModerationTables.isTakenDown("?1", "?2")) THEN 1 ELSE 0 END
          + CASE WHEN \(ModerationTables.isSuspended("?1")) THEN 2 ELSE 0 END
        ELSE 0 END,
      (SELECT 1 FROM bond b INDEXED BY bond_lock WHERE b.user = ?1 AND b.kind = \(bond: .lock)),
      (SELECT repliers FROM reply_limit l WHERE l.user = ?1 AND l.id = ?2)
    FROM post WHERE user = ?1 AND id = ?2
    """

  /// The results of `count` tasks that share their statements. See `SinkRows.interleave`.
  package func interleave<Value>(_ count: Int, _ task: (Int, TimelineView) throws(DatabaseError) -> Value)
    throws(DatabaseError) -> [Value]
  {
    var values = [Value?](repeating: nil, count: count)
    try rows.interleave(count) { number, shared throws(DatabaseError) in
      values[number] = try task(number, TimelineView(rows: shared, threadMemory: threadMemory, pardoned: pardoned))
    }
    return values.compactMap { $0 }
  }

  /// Posts, comments and shares. Those that were deleted or have not arrived yet are missing.
  package func stored(_ ids: [PostID]) throws(DatabaseError) -> [PostID: PostFacts] {
    let keys = Array(Set(ids))
    var found = [PostID: PostFacts](minimumCapacity: keys.count)
    try rows.lookUp(Self.postQuery, keys.map { [$0.author, $0.id] }, isOwn: true) { number, row in
      var post = PostFacts(keys[number], text: row.text(2), about: row.postID(1), stamp: row.integer(6))
      post.edited = row.optionalInteger(3)
      post.attachments = row.optionalText(4)
      post.appID = row.optionalText(5)
      post.isShare = row.integer(0) == TimelineTables.PostKind.share.rawValue
      let sanctions = post.post.author == pardoned ? 0 : row.integer(7)
      post.isTakenDown = sanctions & 1 != 0
      post.isSuspended = sanctions & 2 != 0
      post.isAuthorLocked = !row.isNull(8)
      if let name = row.optionalText(9) { post.repliers = Repliers(rawValue: name) ?? .nobody }
      found[post.post] = post
    }
    return found
  }

  /// The same, and for the author of each missing post, an offset that the timeline had reached without it.
  package func storedWithProgress(_ ids: [PostID]) throws(DatabaseError) -> (
    posts: [PostID: PostFacts], progress: [UserID: SocialReader.Progress]
  ) {
    let posts = try stored(ids)
    let missing = ids.filter { posts[$0] == nil }
    if missing.isEmpty { return (posts, [:]) }
    let progress = try rows.progress(around: Set(missing.map(\.author)))
    // They may have arrived between the two queries.
    return (posts.merging(try stored(missing)) { $1 }, progress)
  }

  /// Like `stored`, but for a share it is the shared post.
  package func originals(_ ids: [PostID]) throws(DatabaseError) -> [PostID: PostFacts] {
    var found = try stored(ids)
    // A page often has a post together with its shares.
    var known = found
    for _ in 0..<Self.longestChain {
      let shares = found.indices.filter { found.values[$0].isShare }.map { found[$0] }
      if shares.isEmpty { return found }
      let more = try stored(shares.compactMap(\.value.about).filter { !known.keys.contains($0) })
      for (id, post) in more { known[id] = post }
      for (id, share) in shares {
        var next = share.about.flatMap { known[$0] }
        let stamp = share.share?.stamp ?? share.stamp
        if let post = next?.post { next?.share = Reaction(id.author, to: .post(post), at: stamp) }
        next?.isSharerLocked = share.isSharerLocked ?? share.isAuthorLocked
        if share.isSuspended { next?.isSuspended = true }
        if share.isTakenDown { next?.isTakenDown = true }
        found[id] = next
      }
    }
    return found.filter { !$0.value.isShare }
  }

  /// At least the newest `count` posts and shares of these people.
  package func entries(of people: [UserID], before: EventID, count: Int) throws(DatabaseError) -> [PostID] {
    func read(_ starts: [PostID], from floor: EventID, count: Int) throws(DatabaseError) -> [PostID] {
      try rows.own(
        """
        SELECT id FROM post INDEXED BY post_shown WHERE user = ?1 AND id < ?2 AND id >= ?3 AND kind <> \(post: .comment)
        ORDER BY id DESC LIMIT ?4
        """, each: starts, { [$0.author, $0.id, floor, count] },
        read: { start, row in row.eventID(0).map { PostID(author: start.author, id: $0) } })
    }
    // Most people have nothing on a page, so only a few entries of each are read at first. These show how far back
    // the page can reach, and who may have more on it.
    let few = count / max(1, people.count) + 1
    let beginning = EventID(atLeast: 0)
    let first = try read(people.map { PostID(author: $0, id: before) }, from: beginning, count: few).sorted(by: >)
    let newest = first.prefix(count)
    let floor = newest.count == count ? first[count - 1].id : beginning
    let unfinished = Dictionary(grouping: newest, by: \.author).values.filter { $0.count == few }.compactMap(\.last)
    return try newest + read(unfinished, from: floor, count: count)
  }

  /// Without a limit in each branch, PostgreSQL reads all comments of the post.
  private static let commentsQuery = """
    SELECT * FROM (SELECT user, id FROM post WHERE about = ?1 AND id < ?2 AND kind = \(post: .comment)
      ORDER BY id DESC LIMIT ?3) c
    UNION ALL SELECT * FROM (SELECT user, id FROM stub WHERE about = ?1 AND id < ?2 ORDER BY id DESC LIMIT ?3) s
    ORDER BY id DESC LIMIT ?3
    """

  /// At least the newest `count` comments on each post, also deleted ones.
  package func comments(on posts: [PostID], before: EventID = .afterAll, count: Int) throws(DatabaseError) -> [[PostID]]
  {
    var lists = [[PostID]](repeating: [], count: posts.count)
    try rows.lookUp(Self.commentsQuery, posts.map { [$0, before, count] }, isOwn: false) { place, row in
      if let comment = row.entry(0) { lists[place].append(comment) }
    }
    return lists
  }

  /// What references stand for. An app's id means the imported post with this id, even a deleted one, or else the comment.
  package func find(_ references: Set<PostReference>) throws(DatabaseError) -> [PostReference: PostID] {
    var found: [PostReference: PostID] = [:]
    var texts: [(text: String, author: UserID?)] = []
    for reference in references {
      switch reference {
      case .id(let id): found[reference] = id
      case .app(let text, let author): texts.append((text, author))
      }
    }
    let imported = try rows.all(
      "SELECT kind, user, id FROM post WHERE app_id = ?1 UNION ALL SELECT kind, user, id FROM erased WHERE app_id = ?1",
      each: texts, { [RawText(text: $0.text)] },
      read: { key, row in
        row.entry(1).map { (key: key, rank: ($0.author == key.author ? 0 : 1, row.integer(0), $0)) }
      })
    for (key, rank) in imported.sorted(by: { $0.rank > $1.rank }) { found[.app(key.text, author: key.author)] = rank.2 }
    return found
  }
}

extension SocialReader {
  /// Other sinks may be read around this call, but not inside it. So locks are always taken in the same order.
  package func view<Result: Sendable>(_ body: (TimelineView) throws(DatabaseError) -> Result) throws(DatabaseError)
    -> Result
  {
    try store.read(.timeline) { rows throws(DatabaseError) in
      try body(TimelineView(rows: rows, threadMemory: threadMemory))
    }
  }

  /// The posts that these references stand for; for a share it is the shared post. Unknown ids of the app are missing.
  /// The share may have been undone.
  public func originals(_ references: Set<PostReference>) throws(DatabaseError) -> [PostReference: PostID] {
    try view { view throws(DatabaseError) in
      let ids = try view.find(references)
      let originals = try view.originals(Array(ids.values))
      let undone = try view.rows.own(
        "SELECT about FROM unshared WHERE user = ?1 AND id = ?2", each: ids.values.filter { originals[$0] == nil },
        { [$0.author, $0.id] }, read: { share, row in row.postID(0).map { (share, $0) } })
      let shared = Dictionary(undone) { first, _ in first }
      return ids.mapValues { originals[$0]?.post ?? shared[$0] ?? $0 }
    }
  }

  /// Which of these posts, comments and shares were deleted. Each is given with its offset in the log, because those
  /// that have not arrived yet are missing, too.
  public func deleted(_ posts: [PostID: Int64]) throws(DatabaseError) -> Set<PostID> {
    try view { view throws(DatabaseError) in
      let (stored, progress) = try view.storedWithProgress(Array(posts.keys))
      return Set(posts.filter { stored[$0.key] == nil && $0.value < progress[$0.key.author]?.next ?? 0 }.keys)
    }
  }
}
