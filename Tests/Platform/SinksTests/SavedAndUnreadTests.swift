import Feeds
import Sinks
import Social
import Testing
import Visibility

@Test(arguments: Store.allCases) func savedPostsAreThoseThatTheUserMayStillSee(_ store: Store) throws {
  let world = try World(store)
  func saved() throws -> [String] {
    try pages { try world.reader.feeds.saved(by: 1, limit: 2, before: $0) }.joined().map(\.text)
  }
  let texts = ["kept", "unsaved", "deleted", "blocked", "locked"]
  let posts = try zip(users(2...6), texts).map { try world.add($0, .post(text: $1)) }
  let bookmarks = posts.reversed().compactMap { world.event(1, .save($0)).lastingCopy }
  #expect(try world.reader.withUnknownBonds(among: bookmarks) == bookmarks)
  try world.send(together: bookmarks)
  #expect(try saved() == texts)

  try world.add(1, .unsave(posts[1]))
  try world.add(4, .delete(posts[2]))
  try world.add(5, .block(1))
  try world.add(6, .lock)
  try world.send(together: bookmarks)
  #expect(try saved() == ["kept"], "a second copy undoes nothing")
  #expect(try world.reader.withUnknownBonds(among: bookmarks) == [])
  #expect(try world.differences() == [])

  try world.add(1, .deleteAccount)
  #expect(try saved() == [])
  #expect(try world.reader.withUnknownBonds(among: bookmarks) == [])
}

@Test(arguments: Store.allCases) func theUnreadCountIsThatOfTheInboxUpToItsLimit(_ store: Store) throws {
  let world = try World(store)
  func badge() throws -> String {
    let unread = try world.reader.feeds.unread(of: 1)
    #expect(try unread.count == min(world.inbox(1).count(where: \.isUnread), UnreadCount.maximum))
    return "\(unread.count)\(unread.hasMore ? "+" : "")"
  }
  #expect(try badge() == "0")
  try world.send(together: users(2...102).map { world.event($0, .post(text: "hello @1")) })
  #expect(try badge() == "100+")
  try world.add(1, .mute(2))
  #expect(try badge() == "100")
  try world.add(1, .markRead(until: nil))
  #expect(try badge() == "0")
  try world.send(together: users(2...5).map { world.event($0, .follow(1)) })
  #expect(try badge() == "1", "the follows are one entry")
}

@Test(arguments: Store.allCases) func aLateEventIsUnreadUntilTheNextMark(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  let actions: [Event.Action] = [.like(post), .comment(post, text: "b"), .follow(1), .post(text: "@1")]
  let late = actions.map { world.event(2, $0) }
  try world.send(
    together: users(3...20).flatMap { [world.event($0, .like(post)), world.event($0, .post(text: "@1"))] })
  let newest = world.now
  for event in late {
    try world.add(1, .markRead(until: newest))
    #expect(try world.reader.feeds.unread(of: 1).count == 0)
    try world.send(together: [event], at: world.now + 1)
    #expect(try world.reader.feeds.unread(of: 1).count == 1)
  }
}

@Test(arguments: Store.allCases) func anEventThatTheMarkOvertakesIsUnread(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  let actions: [Event.Action] = [.like(post), .comment(post, text: "b"), .follow(1), .post(text: "@1")]
  for action in actions {
    var seen: [Event] = users(3...20).map { world.event($0, action) }
    let overtaken: Event = world.event(2, action)
    let time: Int64 = world.now
    for number in seen.indices { seen[number].id = EventID(milliseconds: time + 1, random: (0, UInt64(number))) }
    try world.send(together: seen, at: time + 2)
    try world.send(together: [world.event(1, .markRead(until: time + 1))], at: time + 498)
    #expect(try world.reader.feeds.unread(of: 1).count == 0)
    try world.send(together: [overtaken], at: time + 499)
    #expect(try world.reader.feeds.unread(of: 1).count == 1)
  }
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func aRepeatedRequestIsUnreadOnlyAfterADecline(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .lock)
  try world.add(2, .follow(1))
  try world.add(1, .markRead(until: nil))
  world.wait(hours: 24)
  try world.add(2, .follow(1))
  #expect(try world.reader.feeds.unread(of: 1).count == 0)
  try world.add(1, .removeFollower(2))
  try world.add(2, .follow(1))
  #expect(try world.reader.feeds.unread(of: 1).count == 1)
}

@Test(arguments: Store.allCases) func anAnsweredRequestIsNoLongerOpenInTheInbox(_ store: Store) throws {
  let world = try World(store)
  func inbox() throws -> [String] {
    let notices = try pages { try world.reader.feeds.notifications(of: 1, limit: 1, before: $0) }.joined()
    return notices.map { "\($0.kind.rawValue) \($0.names)" }
  }
  try world.add(1, .lock)
  for asker in users(2...4) { try world.add(asker, .follow(1)) }
  #expect(try inbox() == ["follow_request [4, 3, 2]"])
  try world.add(1, .acceptFollower(4))
  try world.add(1, .removeFollower(3))
  #expect(try inbox() == ["follow [4]", "follow_request [2]"])
  try world.add(1, .acceptFollower(2))
  #expect(try inbox() == ["follow [4, 2]"])
  world.wait(hours: 24)
  try world.add(3, .follow(1))
  #expect(try inbox() == ["follow_request [3]", "follow [4, 2]"])
}
