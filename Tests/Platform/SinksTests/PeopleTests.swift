import Feeds
import Sinks
import Social
import Testing

/// Ada and Bob follow and answer each other, and Eve shares what they write. Then Ada does something about Bob.
@Test(arguments: [Bond.Kind.block, .mute], Store.allCases)
func hiddenPeopleAppearInNoAnswer(_ kind: Bond.Kind, _ store: Store) throws {
  let world = try World(store)
  let (ada, bob, eve) = (user("ada"), user("bob"), user("eve"))
  let posts = try [ada, bob, eve].map { try world.add($0, .post(text: "by \($0)")) }
  for (one, other, post) in [(ada, bob, posts[1]), (bob, ada, posts[0])] {
    for action: Event.Action in [
      .follow(other), .follow(eve), .like(post), .share(post), .comment(post, text: "by \(one)"),
      .comment(posts[2], text: "by \(one) for @\(other)"),
    ] { try world.add(one, action) }
    for action: Event.Action in [.share(post), .like(post), .follow(other)] { try world.add(eve, action) }
  }
  func traces(of other: UserID, for viewer: UserID) throws -> Int {
    let reader = world.reader
    let thread = try reader.feeds.thread(.id(posts[2]), as: viewer, limit: 50)?.comments.items ?? []
    let shown =
      try reader.feeds.timeline(of: viewer, limit: 50).items + reader.feeds.search("by", as: viewer, limit: 50).items
    let more = try [other, eve].flatMap { try reader.feeds.posts(of: $0, as: viewer, limit: 50).items }
    var people = try (thread + shown + more + posts.compactMap { try world.post($0, as: viewer) })
      .flatMap { [$0.post.author, $0.sharedBy ?? .nobody] }
    people += try world.inbox(viewer).flatMap(\.names) + reader.feeds.followed(by: viewer)
    people += try [viewer, eve].flatMap { try reader.feeds.followers(of: $0, as: viewer, limit: 50).items }
    people += try reader.feeds.recommendations(for: viewer).map(\.user)
    return people.count { $0 == other }
  }
  let before = try traces(of: bob, for: ada)
  try world.add(ada, kind == .block ? .block(bob) : .mute(bob))
  #expect(try before > 10 && traces(of: bob, for: ada) == 0)
  #expect(try world.inbox(ada).allSatisfy { $0.people == 1 } && world.inbox(ada).count == 3)
  #expect(try (traces(of: ada, for: bob) == 0) == (kind == .block))
  #expect(try (world.reader.feeds.profile(of: ada, as: bob) == nil) == (kind == .block))
  #expect(try world.reader.feeds.profile(of: bob, as: ada)?.bonds == [.follow, kind])
  #expect(try world.reader.feeds.profile(of: ada)?.followers == (kind == .block ? 1 : 2))
  #expect(try traces(of: bob, for: eve) > 0)
  try world.add(ada, kind == .block ? .unblock(bob) : .unmute(bob))
  #expect(try traces(of: bob, for: ada) == before && world.differences() == [])
}

@Test(arguments: Store.allCases) func aProfileCountsAndChangesInParts(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .profile([.name: "Ada", .handle: "ada", .picture: "https://example.org/a.png"]))
  try world.add(1, .profile([.name: "Ada L.", .picture: ""]))
  let post = try world.add(1, .post(text: "one"))
  for action: Event.Action in [.comment(post, text: "two"), .share(post), .follow(2), .follow(3)] {
    try world.add(1, action)
  }
  for fan in users(2...6) { try world.add(fan, .follow(1)) }
  try world.add(3, .deleteAccount)
  let profile = try #require(try world.reader.feeds.profile(of: 1))
  #expect(profile.person.parts == [.name: "Ada L.", .handle: "ada"])
  #expect([profile.posts, profile.followers, profile.following] == [1, 4, 1])
  #expect(try pages { try world.reader.feeds.followers(of: 1, limit: 2, before: $0) } == [[6, 5], [4, 2]])
  #expect(try world.reader.feeds.profile(of: 3) == nil)
  #expect(try Array(world.reader.living([1, 3]).keys) == [1])
}

@Test(arguments: Store.allCases) func aMentionNotifiesItsUserOnce(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .profile([.handle: "Ada"]))
  for (copycat, handle) in [(2, "ada"), (3, "1")] as [(UserID, String)] {
    try world.add(copycat, .profile([.handle: handle]))
  }
  let post = try world.add(4, .post(text: "Hello @ADA, I mean @1, and @4"))
  #expect(try world.inbox(1).map(\.post) == [post] && world.inbox(1).map(\.kind) == [.mention])
  #expect(try [2, 3, 4].allSatisfy { try world.inbox($0).isEmpty })
  let first = try world.inbox(1)
  try world.add(4, .edit(post, text: "Hello @ada and @grace"))
  #expect(try world.inbox(1).map(\.newest) == first.map(\.newest) && world.inbox(user("grace")).map(\.names) == [[4]])
  let meant = [Mention("ADA"): 1, Mention("grace"): user("grace")]
  #expect(try world.reader.feeds.people([], mentions: Set(meant.keys)).mentioned == meant)
  try world.add(4, .edit(post, text: "Hello @grace"))
  try world.add(4, .comment(try world.add(1, .post(text: "mine")), text: "Nice, @ada"))
  #expect(try world.inbox(1).map(\.kind) == [.comment])
  try world.add(4, .delete(post))
  #expect(try world.inbox(user("grace")) == [] && world.differences() == [])
}

@Test(arguments: Store.allCases) func aMentionNotifiesOnlyTheUserItLinksTo(_ store: Store) throws {
  let world = try World(store)
  for name in ["Alice", "alice", "bob"] { try world.add(user(name), .post(text: "hello")) }
  let posts = try ["@alice", "@Alice", "@alice @Alice", "@Bob"].map { try world.add(1, .post(text: $0)) }
  #expect(try world.inbox(user("alice")).map(\.post) == [posts[2], posts[0]])
  #expect(try world.inbox(user("Alice")).map(\.post) == [posts[2], posts[1]])
  #expect(try world.inbox(user("bob")).map(\.post) == [posts[3]] && world.inbox(user("Bob")).isEmpty)
  let relations = try ["alice", "Alice", "bob"].map { try world.reader.names(of: user($0)) }
  #expect(relations.map(\.mentionTexts) == [["alice", "ALICE"], ["Alice"], ["bob", "Bob", "BOB"]])
  #expect(relations.map(\.mentionKeys) == [[], [], ["bob"]])
}

@Test(arguments: Store.allCases) func handlesThatDifferByAnAccentKeepTheirMentions(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .profile([.handle: "rene"]))
  try world.add(2, .profile([.handle: "René"]))
  let posts = try ["@RENE", "@rene\u{301}", "@renè"].map { try world.add(3, .post(text: $0)) }
  #expect(try world.inbox(1).map(\.post) == [posts[2], posts[0]] && world.inbox(2).map(\.post) == [posts[1]])
  #expect(try world.reader.user(withHandle: "rené") == 2 && world.reader.names(of: 2).mentionTexts.contains("René"))
  #expect(try [1, 2].map { try world.reader.names(of: $0).mentionKeys.contains("rene") } == [true, false])
}

/// The mention is hidden, and has the same position as the notice of its comment.
@Test(arguments: Store.allCases) func commentsThatMentionTheAuthorAreOnOnePageEach(_ store: Store) throws {
  let world = try World(store)
  let posts = try (0..<12).map { try world.add(1, .post(text: "\($0)")) }
  for post in posts { try world.add(2, .comment(post, text: "@1 nice")) }
  for limit in 1...3 {
    let notices = try pages { try world.reader.feeds.notifications(of: 1, limit: limit, before: $0) }
    #expect(notices.joined().map(\.post) == posts.reversed())
  }
}

@Test(arguments: Store.allCases) func oldMentionsStayWithTheFormerOwnerOfAHandle(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .profile([.handle: "ada"]))
  let old = try world.add(3, .post(text: "@ada"))
  try world.add(1, .profile([.handle: "lovelace"]))
  try world.add(2, .profile([.handle: "Ada"]))
  try world.add(3, .edit(old, text: "Hello, @ada"))
  let new = try ["@ada", "@lovelace"].map { try world.add(3, .post(text: $0)) }
  #expect(try world.inbox(1).map(\.post) == [new[1], old] && world.inbox(2).map(\.post) == [new[0]])
  let meant: [Mention: UserID] = [Mention("ada", at: old.id.milliseconds): 1, Mention("ada"): 2]
  #expect(try world.reader.feeds.people([], mentions: Set(meant.keys)).mentioned == meant)
  #expect(try world.reader.names(of: 1).mentionKeys == ["1", "lovelace"])
  try world.add(1, .deleteAccount)
  try world.add(4, .profile([.handle: "lovelace"]))
  #expect(try world.inbox(4) == [] && world.differences() == [])
}

@Test(arguments: Store.allCases) func aNewHandleTakesNoOldMentionsOfAnID(_ store: Store) throws {
  let (world, grace) = (try World(store), try #require(UserID("grace")))
  try world.add(grace, .post(text: "here"))
  let old = try world.add(3, .post(text: "@Grace @nobody"))
  try world.add(1, .profile([.handle: "grace"]))
  try world.add(2, .profile([.handle: "nobody"]))
  let new = try world.add(3, .post(text: "@grace"))
  #expect(try [grace, 1, 2].map { try world.inbox($0).map(\.post) } == [[old], [new], [old]])
}

@Test(arguments: Store.allCases) func anImportedPostKeepsItsIDAndItsSilence(_ store: Store) throws {
  let world = try World(store)
  func imported(_ action: Event.Action) throws -> PostID {
    var event = world.event(1, action)
    (event.isImported, event.appID) = (true, "17")
    return try world.send(event)
  }
  let post = try imported(.post(text: "helo @2"))
  _ = try imported(.comment(try world.add(4, .post(text: "other")), text: "@2"))
  try world.add(1, .edit(post, text: "hello @2 and @3"))
  #expect(try [2, 3, 4].map { try world.inbox($0).map(\.post) } == [[], [post], []])
  try world.add(1, .delete(post))
  #expect(
    try world.reader.feeds.thread(.app("17"), limit: 1)?.post == nil
      && world.reader.originals([.app("17")]) == [.app("17"): post])
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func anImportedIDOutlastsItsAccount(_ store: Store) throws {
  let world = try World(store)
  func imported(_ user: UserID, _ action: Event.Action) throws -> PostID {
    var event = world.event(user, action)
    (event.isImported, event.appID) = (true, "17")
    return try world.send(event)
  }
  let post = try imported(1, .post(text: "a"))
  let comment = try imported(2, .comment(try world.add(4, .post(text: "other")), text: "b"))
  let meant: [PostReference: PostID] = [.app("17"): post, .app("17", author: 2): comment, .app("17", author: 3): post]
  #expect(try world.reader.originals(Set(meant.keys)) == meant)
  try world.add(1, .deleteAccount)
  #expect(try world.reader.originals(Set(meant.keys)) == meant && world.differences() == [])
}

@Test(arguments: Store.allCases) func anEditChangesTheTextEverywhere(_ store: Store) throws {
  let world = try World(store)
  for person in users(1...5) {
    var event = world.event(person, .post(text: "a tpyo #wrong"))
    event.attachments = Array(#"[ {"w": 1.50} ]"#.utf8)
    try world.add(person, .edit(try world.send(event), text: "a typo #right"))
  }
  let post = try #require(try world.reader.feeds.timeline(of: 5, limit: 1).items.first)
  #expect(post.text == "a typo #right" && post.edited == world.now && post.attachments == #"[ {"w": 1.50} ]"#)
  #expect(try world.search("tpyo") == [] && world.search("typo").count == 5)
  #expect(try world.reader.trends(minutes: 5, now: world.now).map(\.tag) == ["right"])
}

@Test(arguments: Store.allCases) func sharesCountPeopleAndCanBeUndone(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "original"))
  let shares = try (0..<3).map { _ in try world.add(2, .share(post)) }
  try world.add(4, .follow(3))
  try world.add(3, .share(shares[1]))
  try world.add(2, .delete(shares[0]))
  #expect(try world.post(post)?.shares == 1 && world.timeline(4) == ["original"] && world.post(shares[1])?.post == post)
  try world.add(2, .unshare(post))
  #expect(try world.post(post)?.shares == 0 && world.timeline(2) == [] && world.inbox(1) == [])
}

@Test(arguments: Store.allCases) func reactionsToAPostThatNeverExistedNotifyNobody(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .post(text: "real"))
  try world.add(2, .like(world.event(1, .post(text: "never sent")).postID))
  #expect(try world.inbox(1) == [])
}

@Test(arguments: [1, 2, 5], Store.allCases)
func pagesAreFullAndHaveNothingTwice(_ limit: Int, _ store: Store) throws {
  let world = try World(store)
  for friend: UserID in [2, 3] { try world.add(1, .follow(friend)) }
  try world.add(1, .mute(9))
  let mine = try (0..<6).map { try world.add(1, .post(text: "word \($0)")) }
  for (number, post) in mine.enumerated() {
    for person: UserID in [2, 3] where number % 2 == 0 { try world.add(person, .share(post)) }
    // With more shares than followed people, the other way of finding earlier ones is used.
    for stranger in users(20...24) where number == 2 { try world.add(stranger, .share(post)) }
    for action: Event.Action in [.like(post), .comment(mine[0], text: "word"), .post(text: "@1")] {
      try world.add(4, action)
    }
  }
  for post in mine + mine {
    try world.add(2, .share(try world.add(9, .post(text: "word @1"))))
    try world.add(2, .share(try world.add(8, .post(text: "word"))))
    for action: Event.Action in [.like(post), .comment(mine[0], text: "word")] { try world.add(9, action) }
  }
  try world.add(8, .deleteAccount)
  func check<Item, Position>(count: Int, _ read: (Int, Position?) throws -> Page<Item, Position>) throws {
    let all = try pages { try read(limit, $0) }
    #expect(try Array(all.joined()) == read(200, nil).items && all.joined().count == count)
    #expect(all.dropLast().allSatisfy { $0.count == limit } && all.last?.isEmpty == false)
  }
  try check(count: 6) { try world.reader.feeds.timeline(of: 1, limit: $0, before: $1) }
  try check(count: 12) { try world.reader.feeds.search("word", as: 1, limit: $0, before: $1) }
  try check(count: 16) { try world.reader.feeds.notifications(of: 1, limit: $0, before: $1) }
  try check(count: 6) {
    try #require(try world.reader.feeds.thread(.id(mine[0]), as: 1, limit: $0, before: $1)).comments
  }
  #expect(try world.inbox(1).filter { $0.kind == .share }.map(\.people) == [2, 7, 2])
}
