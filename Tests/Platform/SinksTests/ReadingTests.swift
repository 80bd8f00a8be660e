import Feeds
import Foundation
import Sinks
import Social
import Testing

@Test(arguments: Store.allCases) func aTimelineHasPostsAndSharesOfFollowedUsers(_ store: Store) throws {
  let world = try World(store)
  let old = try world.add(2, .post(text: "old"))
  let stranger = try world.add(9, .post(text: "stranger"))
  let mine = try world.add(1, .post(text: "mine"))
  for friend: UserID in [2, 3, 4] { try world.add(1, .follow(friend)) }
  try world.add(1, .mute(4))
  try world.add(2, .share(try world.add(4, .post(text: "muted"))))
  let deleted = try world.add(3, .post(text: "deleted"))
  try world.add(2, .share(stranger))
  try world.add(3, .share(stranger))
  try world.add(3, .delete(deleted))
  for fan: UserID in [5, 6, 7] { try world.add(fan, .like(old)) }
  try world.add(6, .unlike(old))
  let comment = try world.add(8, .comment(old, text: "yes"))
  let posts = try world.reader.feeds.timeline(of: 1, limit: 50).items
  #expect(posts.map(\.post) == [stranger, mine, old])
  #expect(posts.first?.sharedBy == 3 && posts.first?.shares == 2)
  #expect(posts.last?.likes == 2 && posts.last?.comments == 1)
  #expect(try world.reader.feeds.thread(.id(old), limit: 5)?.comments.items.map(\.post) == [comment])
  try world.add(9, .deleteAccount)
  #expect(try world.reader.feeds.timeline(of: 1, limit: 50).items.map(\.post) == [mine, old])
  #expect(try world.reader.feeds.search("stranger", limit: 5).items.isEmpty)
}

/// Posts that have not arrived yet are not deleted.
@Test(arguments: Store.allCases) func theResultsKnowWhatWasDeleted(_ store: Store) throws {
  let world = try World(store)
  let posts = try (0..<3).map { _ in try world.add(2, .post(text: "x")) }
  try world.add(2, .delete(posts[1]))
  let later = PostID(author: 2, id: EventID(milliseconds: world.now + 1, random: (0, 0)))
  let offsets = [posts[0]: 0, posts[1]: 1, posts[2]: 2, later: 9] as [PostID: Int64]
  #expect(try world.reader.deleted(offsets) == [posts[1]])
  try world.add(2, .deleteAccount)
  #expect(try world.reader.deleted(offsets) == Set(posts))
  #expect(try world.reader.gone([2, 3]) == [2])
}

@Test(arguments: Store.allCases) func aDeletedAccountIsNeitherFollowedNorNotified(_ store: Store) throws {
  let world = try World(store)
  for friend: UserID in [2, 3, 4, 5] { try world.add(1, .follow(friend)) }
  try world.add(1, .mute(4))
  #expect(try world.reader.feeds.notifications(of: 3, limit: 5).items.count == 1)
  try world.add(3, .deleteAccount)
  #expect(try Set(world.reader.feeds.followed(by: 1)) == [2, 5])
  #expect(try world.reader.feeds.notifications(of: 3, limit: 5).items.isEmpty)
}

@Test(arguments: Store.allCases) func usersSeeTheirOwnLikesAndShares(_ store: Store) throws {
  let world = try World(store)
  let posts = try users(2...5).map { try world.add($0, .post(text: "by \($0)")) }
  try world.add(1, .like(posts[0]))
  try world.add(1, .like(posts[1]))
  try world.add(1, .unlike(posts[1]))
  try world.add(1, .share(posts[2]))
  try world.add(1, .comment(posts[3], text: "by 1"))
  try world.add(6, .like(posts[3]))
  let marks = try posts.compactMap { try world.post($0, as: 1)?.marks }
  #expect(marks.map(\.isLiked) == [true, false, false, false] && marks.map(\.isShared) == [false, false, true, false])
  #expect(try world.post(posts[0])?.marks == nil)
}

@Test(arguments: Store.allCases) func pagesOfATimelineShowEverythingOnce(_ store: Store) throws {
  let world = try World(store)
  var posts: [PostID] = []
  for friend in users(2...6) { try world.add(1, .follow(friend)) }
  for number: Int64 in 0..<40 { posts.append(try world.add(UserID(number: 2 + number * number % 5), .post(text: "\(number)"))) }
  var shown: [PostID] = []
  var before: EventID?
  repeat {
    let page = try world.reader.feeds.timeline(of: 1, limit: 7, before: before)
    shown += page.items.map(\.post)
    before = page.next
  } while before != nil
  #expect(shown == posts.reversed())
}

@Test(arguments: Store.allCases) func searchAcceptsAnyText(_ store: Store) throws {
  let world = try World(store)
  let rain = try world.add(7, .post(text: "Rain in the city #Weather"))
  let sun = try world.add(8, .post(text: "\"sun\" AND rain* NOT 7 #weather"))
  let umlaut = try world.add(8, .post(text: "Größe OR nothing"))
  func found(_ text: String) throws -> [PostID] { try world.reader.feeds.search(text, limit: 10).items.map(\.post) }
  #expect(try found("") == [umlaut, sun, rain])
  #expect(try found("rai") == [sun, rain])
  #expect(try found("rai city") == [])
  #expect(try found("rain cit") == [rain])
  #expect(try found("#weather from:8") == [sun])
  #expect(try found("from:7") == [rain])
  #expect(try found("7") == [sun])
  #expect(try found("grosse") == [umlaut])
  #expect(try found("größe") == [umlaut])
  // FTS5 and SQL syntax in a query is only text.
  for text in [
    "\"", "\"\"\"", "*", "NOT", "AND OR", "text:", "-", "(", "rain)", "^rain", "NEAR(a b)", "'; DROP TABLE doc; --",
    "{text}:x", "from:", "#", "from:\"", "a\u{0}b", String(repeating: "\"a ", count: 10_000), "user:7", "\u{1F327}",
  ] {
    _ = try found(text)
  }
  #expect(try found("").count == 3)
}

@Test(arguments: Store.allCases) func pagesOfASearchShowEverythingOnce(_ store: Store) throws {
  let world = try World(store)
  var posts: [PostID] = []
  for number: Int64 in 1...30 { posts.append(try world.add(UserID(number: number * number % 7 + 1), .post(text: "rain \(number)"))) }
  var shown: [PostID] = []
  var before: SearchPosition?
  repeat {
    let page = try world.reader.feeds.search("rain", limit: 4, before: before)
    shown += page.items.map(\.post)
    // Clients send the position as text.
    before = try page.next.map { try #require(SearchPosition($0.description)) }
  } while before != nil
  #expect(shown == posts.reversed())
  for text in ["", "1", "1-", "a-b", "1-2.", "99999999999-1"] { #expect(SearchPosition(text) == nil) }
}

@Test(arguments: Store.allCases) func anInboxCountsPeople(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "mine"))
  let gone = try world.add(1, .post(text: "gone"))
  for fan: UserID in [2, 3, 4, 5, 6] { try world.add(fan, .like(post)) }
  for _ in 0..<3 { try world.add(2, .comment(post, text: "again")) }
  try world.add(1, .like(post))
  try world.add(3, .unlike(post))
  try world.add(4, .follow(1))
  try world.add(5, .like(gone))
  try world.add(1, .delete(gone))
  let notices = try world.reader.feeds.notifications(of: 1, limit: 10).items
  #expect(notices.map(\.kind) == [.follow, .comment, .like])
  #expect(notices.map(\.people) == [1, 1, 4])
  #expect(notices.map(\.names) == [[4], [2], [6, 5, 4]])
  #expect(notices.map(\.post) == [nil, post, post])
}

/// The timeline's consumer may be late or dead. A new post must not count as deleted then, and a deleted one must not
/// return.
@Test func anInboxNeedsNoOtherConsumer() throws {
  let world = try World(.files)
  let post = try world.add(1, .post(text: "mine"))
  let gone = try world.add(1, .post(text: "gone"))
  try world.add(2, .like(post))
  try world.add(2, .like(gone))
  try world.add(1, .delete(gone))
  try world.add(3, .post(text: "by 3"))
  try world.add(2, .follow(3))
  try world.add(3, .deleteAccount)
  try FileManager.default.removeItem(atPath: world.folder.path + "/timeline")
  #expect(try world.reader.feeds.notifications(of: 1, limit: 10).items.map(\.post) == [post])
  #expect(try world.reader.feeds.notifications(of: 3, limit: 10).items.isEmpty)
}

@Test(arguments: Store.allCases) func trendsAreTagsAboveTheirUsualRate(_ store: Store) throws {
  let world = try World(store)
  for user in users(1...6) { try world.add(user, .post(text: "#rain and #sun")) }
  for user in users(7...9) { try world.add(user, .post(text: "#rain #rare")) }
  // A tag that only one person uses is not a trend.
  for _ in 0..<9 { try world.add(1, .post(text: "#me")) }
  let trends = try world.reader.trends(minutes: 5, now: world.now)
  #expect(trends.map(\.tag) == ["rain", "sun"])
  #expect(trends.map(\.people) == [9, 6] && trends.map(\.usual) == [1, 1])
  #expect(try world.reader.counts(minutes: 5, now: world.now) == ["post": 18])
  // When a post is deleted, its tags no longer count.
  for user in users(21...25) { try world.add(user, .delete(try world.add(user, .post(text: "#oops")))) }
  #expect(try world.reader.trends(minutes: 5, now: world.now).map(\.tag) == ["rain", "sun"])
}

@Test(arguments: Store.allCases) func recommendationsComeFromPeopleWithTheSameTaste(_ store: Store) throws {
  let world = try World(store)
  // Two groups: people 100… follow authors 1 to 5, and others follow five other authors.
  for person: Int64 in 0..<12 {
    for author: Int64 in 1...5 where (person + author) % 4 > 0 {
      try world.add(UserID(number: 100 + person), .follow(UserID(number: author)))
      try world.add(user("fan \(person)"), .follow(user("author \(author)")))
    }
  }
  for author in users(1...3) { try world.add(300, .follow(author)) }
  try world.reader.buildModel()
  let found = try world.reader.feeds.recommendations(for: 300, limit: 2)
  #expect(Set(found.map(\.user)) == [4, 5])
  for recommendation in found {
    guard case .because(let author) = recommendation.reason else {
      Issue.record("\(recommendation)")
      continue
    }
    #expect(users(1...3).contains(author))
  }
  // This user has too few favourite authors, so recommendations come from followed users.
  try world.add(301, .follow(100))
  let friends = try world.reader.feeds.recommendations(for: 301, limit: 3)
  #expect(friends.count == 3 && friends.allSatisfy { $0.reason == .followedBy(100) })
  try world.add(5, .deleteAccount)
  #expect(try world.reader.feeds.recommendations(for: 300).map(\.user).contains(5) == false)
  try world.add(1, .deleteAccount)
  #expect(try world.reader.feeds.recommendations(for: 300).contains { $0.reason == .because(1) } == false)
}

/// Computes B from its definition, with another inversion method, on a small matrix.
@Test func theModelMatchesThePaper() throws {
  let users = [[0, 1, 2], [0, 1], [1, 2, 3], [3], [0, 3, 3, 9, -1]]
  var choices = SharedChoices(count: 4, halfLife: nil)
  for items in users { choices.add(items) }
  let model = ItemModel(choices, lambda: 2)
  // G + λI, inverted with the Gauss-Jordan method.
  var rows: [[Double]] = [[5, 2, 1, 1], [2, 5, 2, 1], [1, 2, 4, 1], [1, 1, 1, 5]]
  for row in 0..<4 { rows[row] += (0..<4).map { $0 == row ? 1 : 0 } }
  for pivot in 0..<4 {
    let factor = rows[pivot][pivot]
    rows[pivot] = rows[pivot].map { $0 / factor }
    for row in 0..<4 where row != pivot {
      let factor = rows[row][pivot]
      rows[row] = zip(rows[row], rows[pivot]).map { $0 - factor * $1 }
    }
  }
  for row in 0..<4 {
    for column in 0..<4 {
      let wanted = row == column ? 0 : -rows[row][4 + column] / rows[column][4 + column]
      #expect(abs(Double(model.weights[row * 4 + column]) - wanted) < 1e-6)
    }
  }
  #expect(model.scores([(0, 1), (9, 1)]) == Array(model.weights[0..<4]))
}

@Test(arguments: Store.allCases) func followsThatHaveLapsedTakeNoRoomFromOthers(_ store: Store) throws {
  let world = try World(store)
  try world.send(together: users(101...100 + Int64(Bond.maximumFollows)).map { world.event(1, .follow($0)) })
  func isRefused(_ target: UserID) throws -> Bool {
    let follow = world.event(1, .follow(target))
    let objection = try world.reader.facts(forWriting: [follow]).objection(to: follow)
    if objection == nil { try world.send(follow) }
    return objection == .tooManyFollows
  }
  #expect(try isRefused(9001))
  try world.add(101, .deleteAccount)
  try world.add(102, .removeFollower(1))
  #expect(try [isRefused(9001), isRefused(9002), isRefused(9003)] == [false, false, true])
  try world.add(9002, .post(text: "last"))
  #expect(try world.timeline(1) == ["last"])
}
