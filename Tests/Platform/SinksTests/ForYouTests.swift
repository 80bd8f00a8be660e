import Database
import Feeds
import Sinks
import Social
import Testing
import Visibility

extension World {
  fileprivate func forYou(_ viewer: UserID?) throws -> [PostID] {
    try reader.feeds.postsForYou(as: viewer, now: now, limit: 200).items.map(\.post)
  }

  /// Each of the users does the same. Returns the events' ids.
  @discardableResult
  fileprivate func add(each users: [UserID], _ action: Event.Action) throws -> [PostID] {
    let events = users.map { event($0, action) }
    try send(together: events)
    return events.map(\.postID)
  }

  /// Gives the users 1 to 30 a month's history.
  fileprivate func establish() throws {
    try add(each: users(1...30), .post(text: "too old"))
    wait(hours: 30 * 24)
  }
}

@Test(arguments: Store.allCases) func strangersGetThePostsThatMostPeopleReactedTo(_ store: Store) throws {
  let world = try World(store)
  #expect(try world.forYou(nil) == [])
  try world.establish()
  let posts = try world.add(each: users(1...4), .post(text: "news"))
  try world.add(each: users(11...13), .like(posts[0]))
  try world.add(each: users(11...12), .share(posts[1]))
  try world.add(each: [3, 11, 11, 11, 11, 11], .comment(posts[2], text: "again"))
  for stranger: UserID? in [nil, .nobody, 99] { #expect(try world.forYou(stranger) == posts) }
}

@Test(arguments: Store.allCases) func aMutedThreadIsLeftOut(_ store: Store) throws {
  let world = try World(store)
  let posts = try world.add(each: users(1...2), .post(text: "news"))
  try world.add(9, .muteThread(posts[0]))
  #expect(try world.forYou(9) == [posts[1]])
  try world.add(9, .unmuteThread(posts[0]))
  #expect(try Set(world.forYou(9)) == Set(posts))
}

@Test(arguments: Store.allCases) func backdatingDoesNotAgeAnAccount(_ store: Store) throws {
  let world = try World(store)
  var events = users(1...2).map { world.event($0, .profile([.name: "Ada"])) }
  events[1].isImported = true
  world.wait(hours: 6 * 24)
  try world.send(together: events)
  let stamps = try world.reader.view { view throws(DatabaseError) in try view.firstStamps(of: [1, 2]) }
  #expect(stamps[1] == world.now - RecordCheck.clockTolerance)
  #expect(stamps[2] == events[1].id.milliseconds)
}

@Test(arguments: Store.allCases) func nearAuthorsComeFirst(_ store: Store) throws {
  let world = try World(store)
  try world.establish()
  let posts = try world.add(each: users(1...5), .post(text: "news"))
  try world.add(1, .follow(2))
  try world.add(2, .follow(3))
  try world.add(4, .follow(1))
  try world.add(1, .report(.user(5), reason: "spam"))
  #expect(try world.forYou(1) == [posts[1], posts[2], posts[3]])
  try world.add(2, .lock)
  try world.add(2, .removeFollower(1))
  #expect(try world.forYou(1) == [posts[3], posts[2]], "the order must not tell whom a private account follows")
}

@Test(arguments: Store.allCases, [true, false])
func aHundredFreshAccountsCannotLiftEachOther(_ store: Store, isAppOld: Bool) throws {
  let world = try World(store)
  if isAppOld { try world.establish() }
  let honest = try world.add(each: users(1...10), .post(text: "news"))
  for post in honest { try world.add(each: [11, 12], .like(post)) }
  try world.add(20, .follow(1))
  world.wait(hours: 48)
  let ring = users(101...200)
  let dated = ring.map { user in
    var event = world.event(user, .follow(20))
    if isAppOld { event.id = EventID(milliseconds: world.now - 6 * 86_400_000, random: (0, 0)) }
    return event
  }
  try world.send(together: dated)
  let spam = try world.add(each: ring, .post(text: "spam"))
  for post in spam.prefix(3) { try world.add(each: ring, .like(post)) }
  try world.send(together: zip(ring, spam.reversed()).map { world.event($0, .like($1)) })
  for viewer: UserID? in [nil, 20, 99] { #expect(try Set(world.forYou(viewer).prefix(10)) == Set(honest)) }

  try world.add(each: users(11...12), .like(spam[50]))
  #expect(try world.forYou(nil).first == spam[50], "established people can lift a newcomer")
}

@Test(arguments: Store.allCases) func aFavouriteAuthorDoesNotFillThePage(_ store: Store) throws {
  let world = try World(store)
  try world.establish()
  try world.add(each: users(2...12), .post(text: "quiet"))
  for post in try world.add(each: Array(repeating: 1, count: 10), .post(text: "loud")) {
    try world.add(each: users(21...30), .like(post))
  }
  try world.add(20, .follow(1))
  let authors = try world.forYou(20).prefix(10).map(\.author)
  #expect(authors.indices.filter { authors[$0] == 1 } == [0, 5])
}

@Test(arguments: Store.allCases) func aFloodOfPostsDoesNotBuryOtherAuthors(_ store: Store) throws {
  let world = try World(store)
  let quiet = try world.add(each: users(2...12), .post(text: "quiet"))
  try world.add(each: Array(repeating: 1, count: 350), .post(text: "loud"))
  #expect(try Set(world.forYou(nil)).isSuperset(of: quiet))
}

@Test(arguments: Store.allCases) func pagesNeitherRepeatNorSkipWhileScoresChange(_ store: Store) throws {
  let world = try World(store)
  try world.establish()
  let posts = try world.add(each: users(1...20), .post(text: "news"))
  var rising = posts[...]
  let read = try pages { (before: ForYouPosition?) in
    let position = before.flatMap { ForYouPosition($0.description) }
    let page = try world.reader.feeds.postsForYou(as: 99, now: world.now, limit: 3, before: position)
    if let post = rising.popFirst() { try world.add(each: users(21...25), .like(post)) }
    try world.add(30, .post(text: "too late"))
    return page
  }
  #expect(read.joined().map(\.post).sorted() == posts)
}

@Test func theListEndsBeforeItsPositionGetsTooLong() throws {
  let world = try World(.files)
  try world.add(each: users(1...350), .post(text: "news"))
  try world.add(999, .follow(1))
  let read = try pages { try world.reader.feeds.postsForYou(as: 999, now: world.now, limit: 200, before: $0) }
  #expect(read.map(\.count) == [200, 100])
  for text in ["", "1", "-1-1", "1--1", "1-?", "1y2p0ij32e8e7-1", "1" + String(repeating: "-1", count: 300)] {
    #expect(ForYouPosition(text) == nil)
  }
}

@Test(arguments: Store.allCases) func rememberedPostsAreHiddenAtOnce(_ store: Store) throws {
  let world = try World(store)
  let posts = try world.add(each: users(1...5), .post(text: "news"))
  let feeds = world.reader.feeds
  feeds.popularPosts = PopularPostMemory { _ in .max }
  #expect(try feeds.postsForYou(as: 9, now: world.now, limit: 9).items.count == 5)
  try world.add(1, .lock)
  try world.add(2, .block(9))
  try world.add(3, .delete(posts[2]))
  try world.add(9, .mute(4))
  try world.add(6, .post(text: "not remembered"))
  #expect(try feeds.postsForYou(as: 9, now: world.now, limit: 9).items.map(\.post) == [posts[4]])
}

@Test(arguments: Store.allCases) func resultsWithoutTheIndexesOfRecentPostsGetThem(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "news"))
  try revert(world, "DROP INDEX post_recent; DROP INDEX bond_recent")
  #expect(try world.forYou(nil) == [post])
  // This fails if they are missing.
  try change(world, "DROP INDEX post_recent; DROP INDEX bond_recent")
}

@Test(arguments: Store.allCases) func aLargeTrendIsEstimatedFromVisiblePostsAlone(_ store: Store) throws {
  let world = try World(store)
  var checked: Set<PostID> = []
  func people() throws -> [Int64] {
    let trends = try world.reader.trends(minutes: 60, now: world.now) { posts in
      checked.formUnion(posts)
      return Set(posts.filter { $0.author > 1500 })
    }
    return trends.map(\.people)
  }
  for first: Int64 in [1, 501, 1001] { try world.add(each: users(first...first + 499), .post(text: "#rain")) }
  let estimate = try people()
  #expect(checked.count < 1100)
  // The standard deviation is 27.
  #expect(estimate.map { (1250...1750).contains($0) } == [true])
  try world.add(each: users(1501...1700), .post(text: "#rain"))
  #expect(try people() == estimate)
}
