import Feeds
import Language
import Sinks
import Social
import Testing
import Visibility

extension World {
  func rule(_ kind: Ruling.Kind, _ target: Bond.Target) throws {
    try add(target.user, .rule(Ruling(kind, target, by: 99, reason: "rule 1")))
  }

  func objection(_ user: UserID, _ action: Event.Action) throws -> WriteFacts.Objection? {
    let event = event(user, action)
    return try reader.facts(forWriting: [event]).objection(to: event)
  }
}

@Test(arguments: Store.allCases) func aSuspensionHidesAllOfAUserUntilItIsLifted(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "rain"))
  let own = try world.add(2, .post(text: "rain too"))
  for action in [.like(post), .share(post), .share(post), .comment(post, text: "rain, yes"), .follow(1)]
    as [Event.Action]
  {
    try world.add(2, action)
  }
  func traces() throws -> [String: Int] {
    let shown = try #require(try world.post(post))
    let feeds = world.reader.feeds
    return try [
      "likes": Int(shown.likes), "comments": Int(shown.comments), "sharers": Int(shown.shares),
      "counted followers": Int(feeds.profile(of: 1)?.followers ?? -1),
      "listed followers": feeds.followers(of: 1, limit: 9).items.count,
      "found texts": world.search("rain").count { $0 != "rain" }, "notifications": world.inbox(1).count,
    ]
  }
  var all = [
    "likes": 1, "comments": 1, "sharers": 1, "counted followers": 1, "listed followers": 1, "found texts": 2,
    "notifications": 4,
  ]
  let none = all.mapValues { _ in 0 }
  #expect(try traces() == all)
  try world.rule(.impose, .user(2))
  #expect(try traces() == none)
  #expect(try world.reader.feeds.profile(of: 2) == nil && world.reader.feeds.profile(of: 2, as: 2)?.isSuspended == true)
  #expect(try [world.objection(2, .post(text: "a")), world.objection(2, .delete(own))] == [.suspended, nil])
  #expect(try world.objection(1, .like(own)) == .takenDown)
  try world.add(2, .unlike(post))
  #expect(try traces() == none)
  try world.rule(.lift, .user(2))
  all["likes"] = 0
  all["notifications"] = 3
  #expect(try traces() == all)
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func onlyTheAuthorsAboveAReplyCanHideIt(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  let reply = try world.add(3, .comment(try world.add(2, .comment(post, text: "b")), text: "c"))
  #expect(try users(1...4).map { try world.objection($0, .hide(reply)) } == [nil, nil, .notOwnThread, .notOwnThread])
  #expect(try world.objection(1, .hide(post)) == .notOwnThread)
  try world.add(4, .hide(reply))
  #expect(try world.post(reply) != nil)
  try world.add(1, .hide(reply))
  #expect(try world.post(reply) == nil)
  #expect(try [1, 4].map { try world.reader.feeds.hiddenReplies(of: $0, limit: 5).items.map(\.text) } == [["c"], []])
  try world.add(1, .deleteAccount)
  #expect(try world.post(reply) == nil && world.search("c").isEmpty)
  #expect(try world.differences() == [])
}

@Test func theIDOfAnOldPostLetsNoSuspendedModeratorDecide() throws {
  let world = try World(.files)
  let post = world.event(3, .post(text: "a"))
  try world.send(post)
  try world.rule(.impose, .user(3))
  let decision = Event(id: post.id, Ruling(.impose, .user(4), by: 3, reason: "revenge"))
  let facts = try world.reader.facts(forWriting: [post, decision])
  #expect([post, decision].map(facts.objection) == [nil, .suspended])
}

@Test(arguments: Store.allCases) func trendsCountOnlyWhatIsShown(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(9, .post(text: "a"))
  let posts = try users(1...7).map { try world.add($0, .post(text: "#rain")) }
  try world.add(9, .block(8))
  try world.add(8, .comment(post, text: "#rain"))
  func people() throws -> [Int64] { try world.reader.feeds.trends(minutes: 5, now: world.now, limit: 5).map(\.people) }
  #expect(try people() == [7])
  try world.rule(.impose, .post(posts[0]))
  try world.rule(.impose, .user(2))
  #expect(try people() == [5])
  try world.rule(.impose, .user(3))
  #expect(try people() == [])
}

@Test(arguments: Store.allCases) func aLargeGroupOfNotificationsLosesItsSuspendedPeople(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  try world.send(together: users(2...11).map { world.event($0, .like(post)) })
  try world.rule(.impose, .user(2))
  #expect(try world.inbox(1).map(\.people) == [9])
}

@Test(arguments: Store.allCases) func aWholeThreadSaysWhereItWasCut(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  let comment = try world.add(2, .comment(post, text: "b"))
  try world.send(together: (1...51).map { world.event(3, .comment(comment, text: "\($0)")) })
  try world.add(2, .deleteAccount)
  let thread = try #require(try world.reader.feeds.wholeThread(.id(post), limit: 5))
  #expect(thread.replies.items.map(\.text) == [""] + (2...51).map { "\($0)" } && thread.cut == [comment])
  let below = try world.reader.feeds.wholeThread(.id(thread.replies.items[1].post), limit: 5)
  #expect(below?.above.map(\.isPlaceholder) == [false, true])
}

@Test(arguments: Store.allCases) func peopleAreFoundByTheBeginningsOfTheirNames(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .profile([.name: "Adam Peña", .handle: "penguin"]))
  try world.add(2, .profile([.name: "田中たろう", .handle: "ada"]))
  try world.add(3, .profile([.name: "Old Name"]))
  try world.add(3, .profile([.name: "Ada King"]))
  try world.add(user("User_4"), .follow(3))
  #expect(try world.reader.feeds.people(matching: "User_4", limit: 9) == [user("User_4")])
  let found = try ["@ADA", "pena ad", "たろう", "old", "", "%"].map {
    try world.reader.feeds.people(matching: $0, limit: 9)
  }
  #expect(found == [[2, 3, 1], [1], [2], [], [], []])
}

@Test(arguments: Store.allCases) func viewsAreCountedForEachHour(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  for hours: Int64 in [0, 0, 30] {
    world.wait(hours: hours)
    try world.add(2, .view(post, milliseconds: 5))
  }
  #expect(try world.reader.views(of: post, now: world.now).map(\.views) == [2, 1])
}

@Test(arguments: Store.allCases) func activeUsersAreCountedForEachDay(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  world.wait(hours: 24)
  try world.add(1, .post(text: "b"))
  try world.add(1, .post(text: "c"))
  try world.add(2, .post(text: "d"))
  try world.add(3, .view(post, milliseconds: 5))
  #expect(try world.reader.activeUsers(minutes: 10_080, now: world.now).map(\.users) == [1, 2])
  #expect(try world.reader.activeUsers(minutes: 1, now: world.now).map(\.users) == [2])
}

@Test(arguments: Store.allCases) func aMentionMeansTheOwnerOfItsOwnTime(_ store: Store) throws {
  let world = try World(store)
  let late = world.event(4, .profile([.handle: "owl"]))
  try world.add(1, .profile([.handle: "desk"]))
  let post = try world.add(3, .post(text: "@owl"))
  try world.add(4, .profile([.handle: "lark"]))
  try world.send(late)
  try world.add(1, .profile([.handle: "office"]))
  try world.add(2, .profile([.handle: "desk"]))
  try world.add(3, .edit(post, text: "@owl @desk"))
  #expect(try [1, 2, 4].map { try world.inbox($0).count } == [0, 1, 1])
  let (shown, feeds) = (try #require(try world.post(post)), world.reader.feeds)
  let mentions = try feeds.mentions(in: [shown], [Entity.all(in: shown.text)])[0].compactMap { $0 }
  let meant = try feeds.people([], mentions: Set(mentions)).mentioned
  #expect(mentions.map { meant[$0] } == [4, 2])
}

@Test(arguments: Store.allCases) func anUndoneShareStillLeadsToItsPost(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  let shares = try [world.add(2, .share(post)), world.add(3, .share(post))]
  try world.add(2, .unshare(post))
  try world.add(3, .delete(shares[1]))
  #expect(try Array(world.reader.originals(Set(shares.map { .id($0) })).values) == [post, post])
}
