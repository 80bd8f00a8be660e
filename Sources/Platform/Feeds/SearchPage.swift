import Database
import Language
import Primitives
import Sinks
import Social
import Visibility

public typealias SearchPage = Page<VisiblePost, SearchPosition>

extension FeedReader {
  /// Posts and comments with all words of a text. Without words it finds all posts, and no comments. `limit` is at
  /// most 200. If the budget runs out, the page is short or empty, and has a `next`.
  public func search(_ text: String, as viewer: UserID? = nil, limit: Int, before: SearchPosition? = nil)
    throws(DatabaseError) -> SearchPage
  {
    let letters = OwnLetters(inSearch: text)
    let page = try results.matches(of: text) { matches throws(DatabaseError) -> SearchPage in
      try read(as: viewer) { feed throws(DatabaseError) in
        try feed.page(of: matches, with: letters, limit: limit, before: before)
      }
    }
    return page ?? SearchPage()
  }
}

extension SearchView {
  private static let maximumReread = 2000

  /// The matches after the first `passed` ones of a page. It reads from the page's start again, because otherwise a
  /// few hidden matches would renew the budget, and the cursor would reveal them.
  fileprivate func hits(below last: SearchHit?, passed: Int, since start: SearchPosition?, count: Int)
    throws(DatabaseError) -> (hits: [SearchHit], cursor: SearchPosition?)
  {
    if let last, passed <= Self.maximumReread {
      let found = try hits(before: start, count: passed + count)
      let unseen: [SearchHit] = found.hits.sorted(by: >).prefix(passed + count).filter { $0 < last }
      // Otherwise new posts have displaced some.
      if unseen.count >= count || found.hits.count < passed + count { return (unseen, found.cursor) }
    }
    return try hits(before: last?.position ?? start, count: count)
  }
}

extension Feed {
  fileprivate func page(of matches: SearchView, with letters: OwnLetters, limit: Int, before: SearchPosition?)
    throws(DatabaseError) -> SearchPage
  {
    var cursor: SearchPosition?
    var passed = 0
    let list = Merge<SearchHit>(count: limit + 5) { _, last, count throws(DatabaseError) in
      let found = try matches.hits(below: last, passed: passed, since: before, count: count)
      passed += count
      cursor = found.cursor
      return found.hits
    }
    var lastShown = SearchPosition.first
    var page = try SearchPage.filled(to: limit, from: list, position: \.position) { hits throws(DatabaseError) in
      let posts = try show(zip(hits, facts(of: hits, matches)).map { letters.areIn($0.post?.text ?? "") ? $1 : nil })
      if let index = posts.lastIndex(where: { $0 != nil }) { lastShown = hits[index].position }
      return posts
    }
    if page.next == nil, let cursor { page.next = min(cursor, lastShown) }
    return try counted(page)
  }

  /// If the timeline has passed a post and does not have it, the post was deleted. If it has not reached the post yet,
  /// the index has the text, but only for accounts that were never private: the timeline may lack a removal, too.
  private func facts(of hits: [SearchHit], _ matches: SearchView) throws(DatabaseError) -> [PostFacts?] {
    let ids: [PostID] = hits.compactMap { $0.post?.post }
    let (posts, progress) = try view.storedWithProgress(ids)
    let absences = try view.absences(among: Array(progress.keys))
    var everLocked = try matches.everLocked(among: ids.filter { posts[$0] == nil }.map(\.author))
    // An index of release 0.4 has skipped the locks.
    everLocked.formUnion(try view.locked(among: Array(progress.keys)))
    if flaw("a search is ahead of a lock") { everLocked = [] }
    return hits.map { hit -> PostFacts? in
      guard var post = hit.post else { return nil }
      if let stored = posts[post.post] { return stored }
      if absences[post.post.author] != nil || everLocked.contains(post.post.author) { return nil }
      let reached = progress[post.post.author]?.next ?? 0
      post.isAuthorLocked = false
      return hit.position.offset < reached ? nil : post
    }
  }
}
