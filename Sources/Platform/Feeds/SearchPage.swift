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
    let isCharged: (SearchHit) -> Bool = { _ in !matches.hasWords }
    var page = try SearchPage.filled(to: limit, from: list, position: \.position, charging: isCharged) {
      hits throws(DatabaseError) in
      try show(zip(hits, facts(of: hits, matches)).map { letters.areIn($0.post.text) ? $1 : nil })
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
    // An index of release 0.4 has skipped the locks.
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
