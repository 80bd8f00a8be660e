import Database
import Feeds
import Postgres
import Sinks
import Social
import Testing
import Visibility

@Test(arguments: Store.allCases) func reactionsDuringABlockNeverCount(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "garden"))
  try world.add(2, .comment(post, text: "garden before"))
  for fan in users(10...19) { try world.add(fan, .like(post)) }
  try world.add(1, .block(2))
  for action: Event.Action in [
    .like(post), .share(post), .comment(post, text: "garden during"), .follow(1), .post(text: "@1"),
  ] {
    try world.add(2, action)
  }
  try world.add(1, .unblock(2))
  #expect(try world.post(post, as: 3).map { [$0.likes, $0.comments, $0.shares] } == [10, 1, 0])
  #expect(try world.search("garden") == ["garden before", "garden"])
  #expect(try world.inbox(1).map(\.people) == [10, 1])
  #expect(try world.timeline(2) == ["@1"])
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func aGatewayLearnsWhatToRefuse(_ store: Store) throws {
  let world = try World(store)
  let (post, deleted) = (try world.add(1, .post(text: "a")), try world.add(3, .post(text: "b")))
  let reply = try world.add(3, .comment(post, text: "c"))
  let earlier = world.event(2, .comment(post, text: "d"))
  try world.send(earlier)
  try world.add(1, .block(2))
  try world.add(3, .delete(deleted))
  try world.add(3, .profile([.handle: "support"]))
  try world.add(user("shop"), .post(text: "open"))
  func objections(_ actions: Event.Action...) throws -> Set<WriteFacts.Objection?> {
    let events = actions.map { world.event(2, $0) }
    return try Set(events.map(world.reader.facts(forWriting: events).objection))
  }
  #expect(try objections(.like(post), .comment(reply, text: "e"), .edit(earlier.postID, text: "f")) == [.blocked])
  #expect(try objections(.share(deleted), .comment(deleted, text: "g")) == [.postDeleted])
  #expect(try objections(.profile([.handle: "Ｓupport"]), .profile([.handle: "Shop"])) == [.handleTaken])
  #expect(try objections(.unlike(post), .delete(earlier.postID), .profile([.handle: "free"])) == [nil])
  #expect(try world.reader.facts(forWriting: [earlier]).objection(to: earlier) == nil, "a retry")
  let namesake = Event(id: reply.id, user: 2, .comment(post, text: "h"))
  let beside = try world.reader.facts(forWriting: [Event(id: reply.id, user: 3, .comment(post, text: "c")), namesake])
  #expect(beside.objection(to: namesake) == .blocked, "another user's retry has the same id")
  #expect(try world.reader.reduceBarriers(into: [Bond.Target]()) { $0.append($2) } == [.post(deleted), .user(2)])
}

/// Runs statements on the timeline's results.
func change(_ world: World, _ sql: String) throws {
  if let database = world.database {
    return try database.pool.connect().execute(
      "SET search_path = \(database.generations(of: .timeline)[0].schema); \(sql)")
  }
  for number in 0...1 {
    try Connection(path: world.folder.path + "/timeline/user-actions-\(number).1.db", .write).execute(sql)
  }
}

/// The same, and leaves them without a stored step, like those of a release that had none.
func revert(_ world: World, _ sql: String) throws {
  let schema = try world.database?.generations(of: .timeline)[0].schema
  try change(world, (schema.map { "COMMENT ON SCHEMA \($0) IS NULL; " } ?? "DROP TABLE migration; ") + sql)
}

@Test(arguments: Store.allCases) func resultsOfTheLastReleaseGetTheNewTables(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  try world.add(1, .delete(try world.add(1, .comment(post, text: "b"))))
  try world.add(3, .profile([.name: "Ada Lovelace"]))
  try world.add(3, .like(post))
  try world.add(1, .block(2))
  try world.add(2, .like(post))
  let tables = ["barrier", "stub", "unshared", "mark", "word", "report", "ruling", "sanction", "withheld"]
  try revert(world, tables.map { "DROP TABLE \($0);" }.joined() + "DROP INDEX bond_liker")
  #expect(try world.post(post)?.likes == 1)
  #expect(try world.reader.feeds.people(matching: "love", limit: 5) == [3])
  try world.add(1, .unblock(2))
  #expect(try world.reader.feeds.likers(of: .id(post), limit: 5)?.items == [3])
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func newResultsMayLackNoBarrier(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .delete(try world.add(1, .post(text: "a"))))
  try change(world, "DELETE FROM barrier")
  #expect(try world.differences().contains { $0.contains("barrier: missing 1") })
}

@Test func aClearedCheckIsRepeatedAfterTwoSecondsOrOnRequest() throws {
  let world = try World(.files)
  let post = try world.add(1, .post(text: "a"))
  let block = world.event(1, .block(2))
  try world.add(2, .like(post))
  func likes(_ checks: ClearedChecks, second: Int64, repeats: Bool = false) throws -> Int64? {
    let access = checks.access(at: second * 1_000_000_000, repeatsChecks: repeats)
    return try FeedReader(world.reader, cleared: access).thread(.id(post), limit: 1)?.post.likes
  }
  let (one, other) = (ClearedChecks(), ClearedChecks())
  #expect(try [likes(one, second: 0), likes(other, second: 0)] == [1, 1])
  try world.send(block)
  #expect(try [likes(one, second: 1), likes(one, second: 2)] == [1, 0])
  #expect(try [likes(other, second: 1, repeats: true), likes(other, second: 1)] == [0, 0])
}

@Test(arguments: Store.allCases) func anUpgradeSeparatesAnImportsSuspensionsFromAModerators(_ store: Store) throws {
  let world = try World(store)
  func decideByImport(_ kind: Ruling.Kind) throws {
    for user in users(1...2) { try world.add(user, .rule(Ruling(kind, .user(user), by: Ruling.importer, reason: "a"))) }
  }
  try world.add(1, .follow(3))
  try world.rule(.impose, .user(1))
  try decideByImport(.impose)
  // Release 0.4 had one row for each account, with the newest decision.
  let moderatorsID = store == .files ? "x'00000000000070008000000000000000'" : "'00000000000070008000000000000000'"
  let oneRow = "DELETE FROM sanction WHERE id = \(moderatorsID); UPDATE sanction SET id = \(moderatorsID)"
  try revert(world, ["evidence", "terms", "expiry", "replacement"].map { "DROP TABLE \($0);" }.joined() + oneRow)
  #expect(try world.differences() == [])

  try decideByImport(.lift)
  #expect(try users(1...2).filter(world.reader.feeds.isAbsent) == [1])
}
