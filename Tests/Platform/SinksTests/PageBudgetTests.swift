import Feeds
import Sinks
import Social
import Testing
import Visibility

/// Seventeen of them fill a page.
private let large = String(repeating: "aaaaaaa ", count: 8125)

@Test func everyListOfLargePostsEndsAtItsByteBudgetAndGoesOn() throws {
  let world = try World(.files)
  let first = try world.add(1, .post(text: "first"))
  let posts = (0..<20).map { _ in world.event(2, .post(text: large)) }
  let comments = (0..<20).map { _ in world.event(3, .comment(first, text: large)) }
  let reactions = posts.flatMap { post in
    [Event.Action.like(post.postID), .bookmark(post.postID), .report(.post(post.postID), reason: "long")]
  }
  try world.send(together: posts + comments + reactions.map { world.event(4, $0) })
  let feeds = world.reader.feeds
  let lists: [[[VisiblePost]]] = try [
    pages { try feeds.posts(of: 2, limit: 200, before: $0) },
    pages { try feeds.search("from:2", limit: 200, before: $0) },
    pages { try feeds.saved(by: 4, limit: 200, before: $0) },
    pages { try feeds.thread(.id(first), limit: 200, before: $0)?.comments ?? feeds.posts(of: 9, limit: 1) },
    pages { try feeds.postsForYou(as: nil, now: world.now, limit: 200, before: $0) },
  ]
  for list in lists {
    let counts = list.map { page in page.count { $0.text != "first" } }
    #expect(counts == [17, 3])
    #expect(Set(list.joined().map(\.post)).count == list.joined().count)
  }
  let queue = try pages { try feeds.queue(for: Moderator(nil), now: world.now, limit: 200, before: $0) }
  #expect(queue.map(\.count) == [17, 3])
}

@Test func aThreadOfLargeRepliesIsCutAboveAndBelow() throws {
  let world = try World(.files)
  let first = try world.add(1, .post(text: "first"))
  var chain = [world.event(2, .comment(first, text: "comment"))]
  for index in 0..<20 { chain.append(world.event(2, .comment(chain[index].postID, text: large))) }
  try world.send(together: chain)
  let ids = chain.map(\.postID)
  let below = try #require(try world.reader.feeds.wholeThread(.id(first), limit: 50))
  #expect(below.replies.items.map(\.post) == Array(ids[...17]) && below.cut == [ids[17]])
  let above = try #require(try world.reader.feeds.wholeThread(.id(ids[20]), limit: 50)).above
  #expect(above.map(\.post) == [first] + Array(ids[3...19]))
}
