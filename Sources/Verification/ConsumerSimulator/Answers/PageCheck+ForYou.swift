import Checker
import Feeds
import Social
import Visibility

extension PageCheck {
  /// The order is free. But each post is one that the viewer may see, and stands once. `remembered` has the popular
  /// posts of an earlier moment, of which some are hidden by now.
  func checkPostsForYou(now: Int64, remembered: PopularPostMemory) throws {
    let allowed = Set(expected.search)
    let reader = FeedReader(feeds.results)
    reader.popularPosts = remembered
    var seen: Set<PostID> = []
    let posts = try all { (before: ForYouPosition?) in
      let page = try reader.postsForYou(as: viewer, now: now, limit: limit, before: before)
      try compare("repeated posts for you", page.items.filter { !seen.insert($0.post).inserted }.map(Self.line), [])
      return page
    }
    let wrong = posts.filter { !allowed.contains(Self.line($0)) || $0.about != nil || $0.post.author == viewer }
    try compare("hidden posts for you", wrong.map(Self.line), [])
    guard viewer == nil else { return }
    let popular = try feeds.postsForYou(as: nil, now: now, limit: 200).items
    try compare("the authors of popular posts", Set(popular.map { "\($0.post.author)" }).sorted(), expected.authors)
  }
}
