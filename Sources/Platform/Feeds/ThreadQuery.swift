import Database
import Primitives
import Sinks
import Social
import Visibility

/// A post with all that stands above and below it.
public struct WholeThread: Sendable, Equatable {
  /// The post at the top comes first.
  public var above: [VisiblePost]
  public var post: VisiblePost
  /// Each comment is followed by the replies to it, the oldest first.
  public var replies: TimelinePage
  /// The comments whose replies did not all fit.
  public var cut: Set<PostID> = []
}

extension FeedReader {
  /// A post with a page of its comments. Nil if it is missing or hidden. A comment that is not shown has a placeholder
  /// while replies below it are.
  public func thread(_ reference: PostReference, as viewer: UserID? = nil, limit: Int, before: EventID? = nil)
    throws(DatabaseError) -> (post: VisiblePost, comments: TimelinePage)?
  {
    try read(as: viewer) { feed throws(DatabaseError) in
      guard let post = try feed.head(reference) else { return nil }
      let comments = try feed.comments(on: post, limit: limit, before: before)
      let all = try feed.counted([post] + comments.items)
      return (all[0], Page(items: Array(all.dropFirst()), next: comments.next))
    }
  }

  /// The same with the posts above it, and with the replies below each comment of the page.
  public func wholeThread(_ reference: PostReference, as viewer: UserID? = nil, limit: Int, before: EventID? = nil)
    throws(DatabaseError) -> WholeThread?
  {
    try read(as: viewer) { feed throws(DatabaseError) in
      guard let post = try feed.head(reference) else { return nil }
      let comments = try feed.comments(on: post, limit: limit, before: before)
      let (above, below) = (try feed.posts(above: post), try feed.replies(below: comments.items))
      let all = try feed.counted(above + [post] + below.posts)
      let replies = Page(items: Array(all.dropFirst(above.count + 1)), next: comments.next)
      return WholeThread(
        above: Array(all.prefix(above.count)), post: all[above.count], replies: replies, cut: below.cut)
    }
  }

  /// The replies that a user has hidden, the newest first.
  public func hiddenReplies(of user: UserID, limit: Int, before: EventID? = nil) throws(DatabaseError) -> TimelinePage {
    try read(as: user) { feed throws(DatabaseError) in
      let all = try feed.view.hidden(by: user)
      let list = Merge<PostID>(count: limit + 5) { _, last, _ in all.filter { $0.id < last?.id ?? before ?? .afterAll }
      }
      let page = try TimelinePage.filled(to: limit, from: list, position: \.id) { ids throws(DatabaseError) in
        let posts = try feed.view.stored(ids)
        var around = Relations()
        around.threads = try feed.view.threads(above: ids)
        let viewer = try feed.informedViewer(of: ids.map { posts[$0] }, completing: &around)
        return ids.map { id in posts[id].flatMap { viewer.show(hidden: $0, given: around) } }
      }
      return try feed.counted(page)
    }
  }

  /// The post that a reference stands for. Nil if it is missing or hidden.
  public func post(_ reference: PostReference, as viewer: UserID?) throws(DatabaseError) -> VisiblePost? {
    try read(as: viewer) { feed throws(DatabaseError) in try feed.post(reference) }
  }
}

extension Feed {
  /// The most replies to one comment in a whole thread, and the most that one page looks at below its comments.
  private static let mostReplies = (ofOne: 50, ofAll: 1000)
  /// The most levels of replies below a comment of a page, and the most comments above its post.
  private static let mostLevels = (below: 32, above: 200)

  func post(_ reference: PostReference) throws(DatabaseError) -> VisiblePost? {
    guard let id = try view.find([reference])[reference] else { return nil }
    return try visible([id])[0]
  }

  fileprivate func head(_ reference: PostReference) throws(DatabaseError) -> VisiblePost? {
    guard let id = try view.find([reference])[reference] else { return nil }
    if let post = try visible([id])[0] { return post }
    let threads = try view.threads(above: [id])
    guard let parent = threads.parents[id] else { return nil }
    return try shownOrHeld([(id, parent)], isOwnThread: threads.top(of: id).author == viewer.user)[0]
  }

  /// Without counts.
  fileprivate func comments(on post: VisiblePost, limit: Int, before: EventID?) throws(DatabaseError) -> TimelinePage {
    let list = Merge<PostID>(count: limit + 5) { _, last, count throws(DatabaseError) in
      try view.comments(on: [post.post], before: last?.id ?? before ?? .afterAll, count: count)[0]
    }
    return try .filled(to: limit, from: list, position: \.id) { ids throws(DatabaseError) in
      try shownOrHeld(ids.map { ($0, post.post) }, isOwnThread: post.isInOwnThread)
    }
  }

  /// For each comment itself, a placeholder if it leads to a reply that is shown, or nil.
  private func shownOrHeld(_ comments: [(id: PostID, parent: PostID)], isOwnThread: Bool, depth: Int = 0)
    throws(DatabaseError)
    -> [VisiblePost?]
  {
    var shown = try visible(comments.map(\.id))
    if flaw("a deleted comment cuts off its replies") { return shown }
    guard depth < Self.mostLevels.below else { return shown }
    try loadBlocks(with: comments.flatMap { [$0.id.author, $0.parent.author] })
    let holes = comments.indices.filter { shown[$0] == nil }.compactMap { place in
      viewer.placeholder(for: comments[place].id, about: comments[place].parent, isOwnThread: isOwnThread).map {
        (place: place, post: $0)
      }
    }
    if holes.isEmpty { return shown }
    let lists = try view.comments(on: holes.map(\.post.post), count: Page<PostID, Int>.maximumCount)
    let replies = zip(holes, lists).flatMap { hole, list in list.map { (id: $0, parent: hole.post.post) } }
    let leading = Set(
      try shownOrHeld(Array(replies.prefix(5 * Self.mostReplies.ofAll)), isOwnThread: isOwnThread, depth: depth + 1).map
      { $0?.about })
    for hole in holes where leading.contains(hole.post.post) { shown[hole.place] = hole.post }
    return shown
  }

  fileprivate func posts(above post: VisiblePost) throws(DatabaseError) -> [VisiblePost] {
    guard let parent = post.about else { return [] }
    let threads = try view.threads(above: [parent], levels: Self.mostLevels.above)
    var ids = Array(sequence(first: parent) { threads.parents[$0] }.prefix(Self.mostLevels.above).reversed())
    if let top = threads.firstPost(of: parent), top != ids.first { ids.insert(top, at: 0) }
    try loadBlocks(with: (ids + ids.compactMap { threads.parents[$0] }).map(\.author))
    let all = zip(ids, try visible(ids)).compactMap { id, shown in
      shown ?? viewer.placeholder(for: id, about: threads.parents[id], isOwnThread: post.isInOwnThread)
    }
    var nearest: [VisiblePost] = []
    var budget = PageBudget()
    for comment in all.dropFirst().reversed() where !budget.isSpent {
      budget.charge(comment)
      nearest.append(comment)
    }
    return Array(all.prefix(1)) + nearest.reversed()
  }

  /// The comments, each followed by all below it.
  fileprivate func replies(below comments: [VisiblePost]) throws(DatabaseError) -> (
    posts: [VisiblePost], cut: Set<PostID>
  ) {
    var children: [PostID: [VisiblePost]] = [:]
    var cut: Set<PostID> = []
    var level = comments.map(\.post)
    var room = Self.mostReplies.ofAll
    var budget = PageBudget()
    // Programs that write to the log themselves can make a circle of comments.
    var met = Set(level + comments.compactMap(\.about))
    for depth in 0...Self.mostLevels.below where !level.isEmpty {
      var replies: [(id: PostID, parent: PostID)] = []
      for (parent, list) in zip(level, try view.comments(on: level, count: Self.mostReplies.ofOne + 1)) {
        let taken = list.sorted().suffix(depth == Self.mostLevels.below ? 0 : min(room, Self.mostReplies.ofOne))
        if taken.count < list.count { cut.insert(parent) }
        room -= taken.count
        replies += taken.filter { met.insert($0).inserted }.map { ($0, parent) }
      }
      level = []
      // Some at a time, so that large replies beyond the budget are not loaded.
      var rest = replies[...]
      while !rest.isEmpty, !budget.isSpent {
        let some = Array(rest.prefix(TimelinePage.maximumCount))
        let shown = try shownOrHeld(some, isOwnThread: comments[0].isInOwnThread)
        for (reply, post) in zip(some, shown) where !budget.isSpent {
          rest.removeFirst()
          guard let post else { continue }
          budget.charge(post)
          children[reply.parent, default: []].append(post)
          level.append(post.post)
        }
      }
      cut.formUnion(rest.map(\.parent))
    }
    func branch(_ post: VisiblePost) -> [VisiblePost] { [post] + (children[post.post] ?? []).flatMap(branch) }
    return (comments.flatMap(branch), cut)
  }
}
