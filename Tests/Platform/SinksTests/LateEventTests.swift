import Feeds
import Sinks
import Social
import Testing

@Test(arguments: Store.allCases) func aLateEventDoesNotUndoANewerOne(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(2, .post(text: "hello"))
  let pairs: [(Event.Action, Event.Action)] = [
    (.like(post), .unlike(post)), (.share(post), .unshare(post)), (.follow(2), .unfollow(2)), (.mute(3), .unmute(3)),
    (.block(4), .unblock(4)),
  ]
  // User 1's phone begins everything, and user 5's ends everything. Both are offline, and their users do the opposite.
  let offline =
    pairs.flatMap { [world.event(1, $0.0), world.event(5, $0.1)] } + [
      world.event(1, .profile([.name: "Old", .bio: "Bio"]))
    ]
  world.wait(hours: 9)
  for (begin, end) in pairs {
    try world.add(1, end)
    try world.add(5, begin)
  }
  try world.add(1, .profile([.name: "New"]))
  for event in offline { try world.send(event) }
  // The profile's `bio` still holds.
  #expect(try offline.filter { try !world.isOverruled($0) }.map(\.type) == [.profile])
  #expect(try world.post(post).map { [$0.likes, $0.shares] } == [1, 1])
  #expect(try world.inbox(2).map(\.names) == [[5], [5], [5]])
  for (kind, target) in [(Bond.Kind.follow, 2), (.mute, 3), (.block, 4)] as [(Bond.Kind, UserID)] {
    #expect(try world.reader.feeds.targets(of: 1, kind) == [] && world.reader.feeds.targets(of: 5, kind) == [target])
  }
  #expect(try world.reader.feeds.profile(of: 1)?.person.parts == [.name: "New", .bio: "Bio"])
  #expect(try world.differences() == [])
}

/// The first release gave the events of one request random ids of the same millisecond.
@Test(arguments: Store.allCases) func withEqualTimesOrAFastClockTheLogDecides(_ store: Store) throws {
  let world = try World(store)
  try world.send(Event(id: EventID(milliseconds: world.now, random: (9, 9)), user: 1, .follow(2)))
  try world.send(Event(id: EventID(milliseconds: world.now, random: (1, 1)), user: 1, .unfollow(2)))
  try world.send(Event(id: EventID(milliseconds: world.now + 90_000, random: (1, 1)), user: 1, .follow(3)))
  try world.add(1, .unfollow(3))
  #expect(try world.reader.feeds.followed(by: 1) == [])
}

@Test(arguments: Store.allCases) func aRetryCountsOnceAfterDays(_ store: Store) throws {
  let world = try World(store)
  let post = world.event(1, .post(text: "once"))
  let view = world.event(2, .view(post.postID, milliseconds: 5))
  for _ in 0..<3 {
    for event in [post, view] { try world.send(event) }
    world.wait(hours: 50)
    // The log's own clock needs many records to follow.
    for _ in 0..<40 { try world.add(1, .unmute(3)) }
  }
  let counts = try world.reader.counts(minutes: 10_080, now: world.now)
  #expect(try world.timeline(1) == ["once"] && counts["post"] == 1 && counts["view"] == 1)
}

@Test(arguments: Store.allCases) func deletionsAndEditsHoldIfTheyArriveFirst(_ store: Store) throws {
  let world = try World(store)
  let first = try world.add(2, .post(text: "first"))
  let (deleted, comment) = (
    world.event(1, .post(text: "secret @2 #oops")), world.event(1, .comment(first, text: "secret"))
  )
  let edited = world.event(1, .post(text: "draft"))
  let older = world.event(1, .edit(edited.postID, text: "second"))
  for event in [deleted, comment] { try world.add(1, .delete(event.postID)) }
  try world.add(1, .edit(edited.postID, text: "third"))
  for event in [deleted, comment, edited, older] { try world.send(event) }
  try world.add(1, .edit(deleted.postID, text: "secret again"))
  #expect(try world.timeline(1) == ["third"] && world.post(first)?.comments == 0 && world.inbox(2) == [])
  #expect(try world.search("secret") == [] && world.search("draft") == [] && world.search("third") == ["third"])
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func anImportNotifiesNobodyAndUndoesNothing(_ store: Store) throws {
  let world = try World(store)
  var past = users(1...6).map { world.event($0, .post(text: "old #news @9")) }
  past += [
    world.event(2, .like(past[0].postID)), world.event(2, .follow(1)),
    world.event(2, .comment(past[0].postID, text: "so")),
  ]
  for index in past.indices { past[index].isImported = true }
  past[0].appID = "17"
  for event in past { try world.send(event) }
  #expect(try world.inbox(1) == [] && world.inbox(9) == [] && world.reader.trends(minutes: 5, now: world.now) == [])
  try world.add(2, .unfollow(1))
  try world.add(3, .delete(past[2].postID))
  world.wait(hours: 1000)
  for event in past { try world.send(event) }
  let post = try world.reader.feeds.thread(.app("17"), limit: 5)?.post
  #expect(post?.likes == 1 && post?.comments == 1 && post?.appID == "17")
  #expect(try world.search("#news").count == 5 && world.reader.feeds.followed(by: 2) == [])
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func aReviewFindsWhatAnEventDoesNotShow(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(2, .post(text: "hello"))
  let (comment, deleted) = (world.event(1, .comment(post, text: "a")), world.event(1, .post(text: "oops")))
  let older = [deleted, world.event(1, .edit(comment.postID, text: "b")), world.event(1, .profile([.name: "Old"]))]
  let actions: [Event.Action] = [
    .delete(deleted.postID), .edit(comment.postID, text: "c"), .profile([.name: "New"]), .share(comment.postID),
  ]
  let newer = actions.map { world.event(1, $0) }
  let all = newer + [comment] + older
  for event in all { try world.send(event) }
  #expect(try all.filter(world.isOverruled) == older)
  let reviews = try world.reader.review(newer.map { ($0, $0.id.milliseconds, false) })
  #expect(reviews.map { $0.facts.subject?.about } == [nil, post, nil, post])
}

extension World {
  fileprivate func isOverruled(_ event: Event) throws -> Bool {
    try reader.review([(event, event.id.milliseconds, true)])[0].facts.isOverruled
  }
}

@Test(arguments: Store.allCases) func aRetryOfAnErasedPostIsStillARetry(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: Blank.text))
  let retry = Event(id: post.id, user: 1, .post(text: "a regret"))
  let other = Event(id: post.id, user: 1, .block(2))
  #expect(try world.reader.withUsedIDs(among: [retry, other]).count == 2, "the post lives, so this is its real text")
  try world.add(1, .delete(post))
  #expect(try world.reader.withUsedIDs(among: [retry, other]) == [EventDigest(of: other)])
}

@Test(arguments: Store.allCases) func anImportedPostKeepsItsID(_ store: Store) throws {
  let world = try World(store)
  let victim = try world.add(2, .post(text: "any opinions?"))
  let retry = world.event(1, .post(text: "kind words"))
  var imported = retry
  imported.isImported = true
  try world.send(imported)
  let otherText = Event(id: retry.id, user: 1, .post(text: "cruel words"))
  let otherPlace = Event(id: retry.id, user: 1, .comment(victim, text: "kind words"))
  var otherPicture = retry
  otherPicture.attachments = Array(#"["cruel.png"]"#.utf8)
  let others = [otherText, otherPlace, otherPicture]
  #expect(try world.reader.withUsedIDs(among: others + [retry]) == Set(others.map(EventDigest.init(of:))))
  try world.add(1, .edit(retry.postID, text: "kinder words"))
  #expect(try world.reader.withUsedIDs(among: [retry, otherPicture]) == [EventDigest(of: otherPicture)])
}
