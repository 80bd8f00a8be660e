import ConsumerSimulator
import Database
import Feeds
import Postgres
import Sinks
import Social
import Testing
import Visibility

private let (owner, friend, stranger): (UserID, UserID, UserID) = (1, 2, 3)

extension World {
  /// The owner's account is private, and the friend is its only follower.
  fileprivate func lockWithFriend() throws {
    try add(owner, .lock)
    try add(friend, .follow(owner))
    try add(owner, .acceptFollower(friend))
  }

  fileprivate func refusal(_ user: UserID, _ action: Event.Action) throws -> WriteFacts.Objection? {
    let event = event(user, action)
    return try reader.facts(forWriting: [event]).objection(to: event)
  }

  /// Returns the last of so many replies, each to the one before.
  fileprivate func chain(below post: PostID, by user: UserID, depth: Int) throws -> PostID {
    var events: [Event] = []
    for _ in 0..<depth { events.append(event(user, .comment(events.last?.postID ?? post, text: "more"))) }
    try send(together: events)
    return events.last?.postID ?? post
  }
}

@Test(arguments: Store.allCases) func onlyAcceptedFollowersReadAPrivateAccount(_ store: Store) throws {
  let world = try World(store)
  try world.lockWithFriend()
  try world.add(stranger, .follow(owner))
  let post = try world.add(owner, .post(text: "diary @3"))
  try world.add(friend, .comment(post, text: "dear diary"))
  #expect(try world.search("diary", as: friend) == ["dear diary", "diary @3"])
  #expect(try world.search("diary", as: stranger) + world.search("diary") + world.timeline(stranger) == [])
  #expect(try world.inbox(stranger) == [])
  #expect(try world.reader.feeds.requests(to: owner, limit: 9).items == [stranger])
  #expect(try world.refusal(stranger, .like(post)) == .privateThread)

  try world.add(owner, .deleteAccount)
  #expect(try world.search("diary") == [], "the replies stay private")
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func theOwnerOfAThreadHasASayAtAnyDepth(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(owner, .post(text: "a long talk"))
  let last = try world.chain(below: post, by: friend, depth: 210)
  let reply = try world.add(stranger, .comment(last, text: "unwanted"))
  #expect(try world.reader.feeds.wholeThread(.id(reply), limit: 1)?.above.first?.post == post)
  #expect(try world.refusal(owner, .hide(reply)) == nil)

  try world.add(stranger, .block(owner))
  #expect(try world.search("unwanted") == [])
  #expect(try world.refusal(stranger, .comment(last, text: "again")) == .blocked)

  try world.add(owner, .limitReplies(post, .nobody))
  #expect(try world.refusal(friend, .comment(last, text: "again")) == .repliesLimited)
  #expect(try [world.post(last, as: friend)?.mayReply, world.post(last, as: owner)?.mayReply] == [false, true])

  try world.add(owner, .lock)
  #expect(try world.post(last) == nil)
}

@Test func aLockHoldsAtOnceForRepliesWhoseChecksWereCleared() throws {
  let world = try World(.files)
  let reply = try world.chain(below: world.add(owner, .post(text: "a")), by: friend, depth: 2)
  let checks = ClearedChecks().access(at: 0, repeatsChecks: false)
  func isShown() throws -> Bool { try FeedReader(world.reader, cleared: checks).post(.id(reply), as: stranger) != nil }
  #expect(try isShown() && isShown())
  try world.add(owner, .lock)
  #expect(try !isShown())
}

@Test(arguments: Store.allCases) func aThreadThatWasDeletedWhilePrivateStaysPrivate(_ store: Store) throws {
  let world = try World(store)
  var posts: [PostID] = []
  for text in ["reply before", "reply during", "reply after"] {
    posts.append(try world.add(owner, .post(text: "a")))
    try world.add(friend, .comment(world.chain(below: posts[posts.count - 1], by: friend, depth: 2), text: text))
  }
  let actions: [Event.Action] = [.delete(posts[0]), .lock, .lock, .delete(posts[1]), .unlock, .delete(posts[2])]
  try world.send(together: actions.map { world.event(owner, $0) }, at: world.start + 13_000)
  #expect(try world.search("reply", as: stranger) == ["reply after", "reply before"])
  #expect(try world.search("reply", as: owner).count == 3)
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases, [false, true])
func anUnlockLeavesOthersRepliesToTheirAudience(_ store: Store, keepsFollowers: Bool) throws {
  let world = try World(store)
  let reader: UserID = 4
  let post = try world.add(owner, .post(text: "a"))
  for guest in [friend, reader] { try world.add(guest, .follow(owner)) }
  try world.add(friend, .comment(post, text: "reply before"))
  let edited = try world.add(friend, .comment(post, text: "reply"))
  var lock = world.event(owner, .lock)
  lock.keepsFollowers = keepsFollowers
  try world.send(lock)
  for guest in keepsFollowers ? [] : [friend, reader] { try world.add(owner, .acceptFollower(guest)) }
  try world.add(friend, .edit(edited, text: "reply edited"))
  try world.add(owner, .comment(post, text: "reply of the owner"))
  try world.add(owner, .lock)
  let backdated = world.event(owner, .unlock)
  let during = try world.add(friend, .comment(post, text: "reply during"))
  try world.add(reader, .report(.post(during), reason: "odd"))
  try world.send(backdated)
  try world.add(friend, .comment(post, text: "reply after"))
  try world.add(stranger, .follow(owner))

  let open = ["reply after", "reply of the owner", "reply before"]
  #expect(try world.search("reply") == open && world.search("reply", as: stranger) == open)
  #expect(try world.reader.feeds.wholeThread(.id(post), limit: 9)?.replies.items.map(\.text) == open)
  for viewer in [owner, friend, reader] { #expect(try world.search("reply", as: viewer).count == 5) }
  #expect(try world.post(during, as: reader)?.isPrivate == true)
  try world.add(owner, .removeFollower(reader))
  #expect(try world.search("reply", as: reader) == open)
  let queue = try world.reader.feeds.queue(for: Moderator(reader), now: world.now, limit: 9)
  #expect(queue.items.map(\.subject.isPrivate) == [true], "a moderator's own report opens no case")
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases, [false, true])
func onlyAnImportsOwnUnlockOpensTheRepliesOfTheAppsPast(_ store: Store, isImported: Bool) throws {
  let world = try World(store)
  try world.add(friend, .comment(world.add(owner, .post(text: "a")), text: "reply"))
  var lock = Event(id: EventID(atLeast: 0), user: owner, .lock)
  lock.isImported = true
  world.wait(hours: 1)
  try world.send(lock)
  var unlock = world.event(owner, .unlock)
  if isImported { unlock.id = EventID(milliseconds: 0, random: (0, 1)) }
  unlock.isImported = isImported
  try world.send(unlock)
  #expect(try world.search("reply") == (isImported ? ["reply"] : []))
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func aTimelineWithoutItsPrivatePeriodsIsRebuilt(_ store: Store) throws {
  let world = try World(store)
  try world.lockWithFriend()
  try world.add(friend, .comment(world.add(owner, .post(text: "a")), text: "reply"))
  try world.add(owner, .unlock)
  try revert(world, "DROP INDEX barrier_private; DELETE FROM barrier WHERE kind = 9")
  #expect(try world.differences() == [])
  if let database = world.database {
    for _ in 0..<2 { try database.rebuildIfPrivatePeriodsAreMissing() }
    #expect(try database.generations(of: .timeline).map(\.number) == [1, 2])
  } else {
    let writer = try #require(world.writers[.timeline])
    let partition = PartitionName(.userActions, owner.partition(of: MemoryLog.counts[.userActions]))
    let end = try #require(writer.offsets(of: partition)).next
    #expect(writer.claim([partition: 0..<end]).isEmpty)
    #expect(writer.offsets(of: partition)?.next == 0)
  }
}

@Test(arguments: Store.allCases) func aReplyThatStaysPrivateNotifiesNoStranger(_ store: Store) throws {
  let world = try World(store)
  let question = try world.add(stranger, .comment(world.add(owner, .post(text: "a")), text: "question"))
  try world.lockWithFriend()
  try world.add(friend, .comment(question, text: "private answer"))
  try world.add(owner, .unlock)
  #expect(try world.inbox(stranger) == [])
  try world.add(4, .comment(question, text: "public answer"))
  #expect(try world.inbox(stranger).map(\.names) == [[4]])
}

@Test func aSlowClockDatesNoReplyBeforeTheLock() throws {
  let world = try World(.files)
  let reply = world.event(friend, .comment(try world.add(owner, .post(text: "a")), text: "reply"))
  try world.add(owner, .lock)
  #expect(try world.reader.facts(forWriting: [reply]).placement(of: reply, now: world.now + 5) == .stamped(world.now))
}

@Test(arguments: Store.allCases, [false, true])
func aThreadThatWasTakenDownWhilePrivateStaysPrivate(_ store: Store, isUpgraded: Bool) throws {
  let world = try World(store)
  let post = try world.add(owner, .post(text: "a"))
  try world.add(friend, .comment(post, text: "reply"))
  let takedown = Ruling(.impose, .post(post), by: 99, reason: "spam")
  try world.send(together: [world.event(owner, .lock), world.event(owner, .rule(takedown))])
  if isUpgraded { try revert(world, "DROP TABLE arrival; DROP TABLE mark_arrival; DELETE FROM barrier WHERE kind > 5") }
  #expect(try world.differences() == [])
  try world.add(owner, .unlock)
  #expect(try world.search("reply", as: stranger) == [])
  #expect(try world.search("reply", as: owner) == ["reply"])
}

@Test(arguments: Store.allCases) func anUpgradeKeepsDeletedThreadsPrivate(_ store: Store) throws {
  let world = try World(store)
  try world.lockWithFriend()
  let post = try world.add(owner, .post(text: "a"))
  try world.add(friend, .comment(post, text: "reply"))
  try world.add(owner, .delete(post))
  try revert(world, "DROP TABLE arrival; DROP TABLE mark_arrival; DELETE FROM barrier WHERE kind > 5")
  #expect(try world.differences() == [])
  try world.add(owner, .unlock)
  #expect(try world.search("reply", as: stranger) == [])
  #expect(try world.search("reply", as: friend) == ["reply"])
}

@Test(arguments: Store.allCases, [false, true])
func aMigrationRepairsTheLockHistoryOnlyAfterAnOldWriter(_ store: Store, wasOld: Bool) throws {
  let world = try World(store)
  try world.lockWithFriend()
  let post = try world.add(owner, .post(text: "a"))
  try world.add(friend, .comment(post, text: "reply"))
  try world.add(owner, .delete(post))
  let oldClaim = store == .database ? "UPDATE cursor SET owner = 7" : "UPDATE cursor SET epoch = epoch + 1"
  try revert(world, "DELETE FROM barrier WHERE kind > 5; " + (wasOld ? oldClaim : ""))
  #expect(try world.differences().isEmpty == wasOld)
}

@Test(arguments: Store.allCases) func recordsWithoutAGatewayStampKeepTheirOrder(_ store: Store) throws {
  let world = try World(store)
  let late = [world.event(owner, .unlock), world.event(owner, .acceptFollower(friend))]
  try world.lockWithFriend()
  let post = try world.add(owner, .post(text: "a"))
  try world.add(owner, .removeFollower(friend))
  try world.add(friend, .follow(owner))
  try world.send(together: late)
  #expect(try world.post(post, as: friend) == nil, "a rebuild shows nothing that release 0.5 hid")
}

@Test(arguments: Store.allCases, [false, true])
func aLockDoesNotKeepABackdatedFollow(_ store: Store, isImported: Bool) throws {
  let world = try World(store)
  var backdated = world.event(stranger, .follow(owner))
  backdated.isImported = isImported
  try world.add(friend, .follow(owner))
  var lock = world.event(owner, .lock)
  lock.keepsFollowers = true
  try world.send(lock)
  try world.add(friend, .comment(world.add(owner, .post(text: "diary")), text: "dear diary"))
  try world.send(backdated)
  #expect(try world.search("diary", as: friend) == ["dear diary", "diary"])
  #expect(try world.search("diary", as: stranger) == [])
  #expect(try world.reader.feeds.profile(of: owner)?.followers == 1)
}

@Test(arguments: Store.allCases) func anImportedLockExcludesOnlyLaterReplies(_ store: Store) throws {
  let world = try World(store)
  var lock = Event(id: EventID(atLeast: 0), user: owner, .lock)
  lock.isImported = true
  let post = try world.add(owner, .post(text: "a"))
  for text in ["reply before", "reply after"] {
    try world.add(stranger, .comment(post, text: text))
    try world.send(lock)
  }
  #expect(try world.search("reply", as: owner) == ["reply before"])
}

@Test(arguments: Store.allCases) func aPrivateShareNotifiesOnlyFollowers(_ store: Store) throws {
  let world = try World(store)
  try world.lockWithFriend()
  for author in [friend, stranger] { try world.add(owner, .share(world.add(author, .post(text: "a")))) }
  #expect(try world.inbox(friend).map(\.kind) == [.share, .followAccepted])
  #expect(try world.inbox(stranger) == [])
}

@Test func aLimitThatWouldHaveNoEffectIsRefusedUnlessItIsARetry() throws {
  let world = try World(.files)
  let post = try world.add(owner, .post(text: "a"))
  let limits = [Repliers.followers, .nobody].map { world.event(owner, .limitReplies(post, $0)) }
  try world.send(limits[0])
  try world.add(owner, .limitReplies(post, .everybody))
  let facts = try world.reader.facts(forWriting: limits)
  #expect(limits.map { facts.placement(of: $0, now: world.now) } == [.unchanged, .superseded])
}

@Test func privateThreadsMakeNoTrend() throws {
  let world = try World(.files)
  let post = try world.add(owner, .post(text: "a"))
  for guest in users(10...15) { try world.add(guest, .comment(post, text: "#party")) }
  #expect(try world.reader.feeds.trends(minutes: 5, now: world.now, limit: 5).map(\.tag) == ["party"])
  try world.add(owner, .lock)
  #expect(try world.reader.feeds.trends(minutes: 5, now: world.now, limit: 5) == [])
}

@Test(arguments: Store.allCases) func resultsWithoutTheTablesOfPrivateAccountsGetThem(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(owner, .post(text: "a"))
  try revert(world, "DROP TABLE reply_limit; DROP INDEX bond_lock; DROP INDEX bond_accepted; DROP INDEX ended_accepted")
  #expect(try world.post(post)?.text == "a")
  try world.add(owner, .limitReplies(post, .followers))
  #expect(try world.post(post)?.repliers == .followers)
  #expect(try world.differences() == [])
}

@Test func theRecordOfALockIsASuspensionWithoutItsNewField() throws {
  let lock = Event(id: EventID(atLeast: 1), user: owner, .lock)
  #expect(try [Event(json: lock.json), Event(json: lock.clientJSON)] == [lock, lock])
  let withoutField = String(decoding: lock.json, as: UTF8.self).replacing("means", with: "unknown")
  let understood = try Event(json: Array(withoutField.utf8))
  #expect(understood.type == .suspend && understood.user == owner)
}
