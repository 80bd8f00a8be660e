import Database
import Language
import Primitives
import Sinks
import Social
import Visibility

public typealias SearchPage = Page<VisiblePost, SearchPosition>

extension FeedReader {
  /// Posts and comments with all words of a text. Without words it finds all posts, and no comments. `limit` is at
  /// most 200. At the end of its `SearchWindow`, the page is short or empty, and has a `next`.
  public func search(_ text: String, as viewer: UserID? = nil, limit: Int, before: SearchPosition? = nil)
    throws(DatabaseError) -> SearchPage
  {
    let letters = OwnLetters(inSearch: text)
    let page = try results.matches(of: text, before: before) { matches throws(DatabaseError) -> SearchPage in
      try read(as: viewer) { feed throws(DatabaseError) in
        try feed.page(of: matches, with: letters, limit: limit, before: before)
      }
    }
    return page ?? SearchPage()
  }
}

extension Feed {
  fileprivate func page(of matches: SearchView, with letters: OwnLetters, limit: Int, before: SearchPosition?)
    throws(DatabaseError) -> SearchPage
  {
    let list = Merge<SearchHit>(count: limit + 5, maximumCount: 8000) { _, last, count throws(DatabaseError) in
      try matches.hits(before: last?.position ?? before, count: count)
    }
    // The page must not reveal which words hidden texts have. The window bounds their number.
    let budget: Int = matches.hasWords ? .max : SkipBudget.fixed
    // A private author's posts need no look-ups, whose time would tell that they match.
    var closedAuthors: Set<UserID> = []
    if let author = matches.author, viewer.sight == nil { closedAuthors = try closed(among: [author]) }
    func mayBeShown(_ hit: SearchHit) -> Bool {
      (hit.post.about != nil || !closedAuthors.contains(hit.post.post.author)) && letters.areIn(hit.post.text)
    }
    var page = try SearchPage.filled(to: limit, from: list, position: \.position, maximumSkipped: budget) {
      hits throws(DatabaseError) in
      var posts = [VisiblePost?](repeating: nil, count: hits.count)
      let places: [Int] = hits.indices.filter { mayBeShown(hits[$0]) }
      if places.isEmpty { return posts }
      for (place, post) in zip(places, try show(facts(of: places.map { hits[$0] }, matches))) { posts[place] = post }
      return posts
    }
    if page.next == nil { page.next = matches.nextWindow }
    return try counted(page)
  }

  /// If the timeline has passed a post and does not have it, the post was deleted. If it has not reached the post yet,
  /// the index has the text, but only for accounts that were never private: the timeline may lack a removal, too.
  private func facts(of hits: [SearchHit], _ matches: SearchView) throws(DatabaseError) -> [PostFacts?] {
    let ids: [PostID] = hits.map(\.post.post)
    let (posts, progress) = try view.storedWithProgress(ids)
    let absences = try view.absences(among: Array(progress.keys))
    var everLocked = try matches.everLocked(among: ids.filter { posts[$0] == nil }.map(\.author))
    // A migrated index may lack the locks.
    everLocked.formUnion(try view.locked(among: Array(progress.keys)))
    if flaw("a search is ahead of a lock") { everLocked = [] }
    return hits.map { hit -> PostFacts? in
      var post = hit.post
      if let stored = posts[post.post] { return stored }
      if absences[post.post.author] != nil || everLocked.contains(post.post.author) { return nil }
      let reached = progress[post.post.author]?.next ?? 0
      post.isAuthorLocked = false
      return hit.position.offset < reached ? nil : post
    }
  }
}
