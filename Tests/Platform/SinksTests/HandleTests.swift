import Database
import Feeds
import PostgresResults
import Sinks
import Social
import Testing
import Visibility

extension World {
  fileprivate func objection(to handle: String, by user: UserID = 99) throws -> HandleFacts.Objection? {
    let facts = try reader.facts(forWriting: [event(user, .profile([.handle: handle]))])
    return facts.handles.objection(to: HandleFacts.Handle(handle), by: user, now: now)
  }

  fileprivate func changeTimeline(_ sql: String) throws {
    if let database {
      return try database.pool.connect().execute(
        "SET search_path = \(database.generations(of: .timeline)[0].schema); \(sql)")
    }
    for number in 0...1 {
      try Connection(path: folder.path + "/timeline/user-actions-\(number).1.db", .write).execute(sql)
    }
  }
}

@Test(arguments: Store.allCases) func aHandleAndItsLookAlikesRestForThirtyDays(_ store: Store) throws {
  let world = try World(store)
  for (user, handle) in zip(users(1...4), ["mayor", "townhall", "rene", Pseudonym.of(key: "erased")]) {
    try world.add(user, .profile([.handle: handle]))
  }
  try world.add(user("shop"), .post(text: "open"))
  #expect(try [world.objection(to: "rnay0r"), world.objection(to: "sh\u{43e}p")] == [.imitates, .imitates])
  try world.add(1, .profile([.handle: "citizen"]))
  try world.add(2, .deleteAccount)
  try world.add(3, .profile([.handle: "rené"]))
  try world.add(4, .deleteAccount)
  let given = ["mayor", "rnayor", "TownHall", "t\u{43e}wnhall", "rene", "erased", "\u{435}rased"]
  world.wait(hours: 29 * 24)
  for handle in given { #expect(try world.objection(to: handle) == .rests, "\(handle)") }
  #expect(try world.objection(to: "mayor", by: 1) == nil)
  world.wait(hours: 24)
  for handle in given { #expect(try world.objection(to: handle) == nil, "\(handle)") }
  #expect(try world.differences() == [])
}

@Test func nobodyReservesManyHandlesByChangingOften() throws {
  let world = try World(.files)
  for number in 0...HandleFacts.mostResting + 1 { try world.add(1, .profile([.handle: "name\(number)"])) }
  #expect(try [world.objection(to: "name0"), world.objection(to: "name1")] == [nil, .rests])
}

@Test(arguments: Store.allCases) func handlesOfEarlierReleasesStayAndAreProtected(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .profile([.handle: "support"]))
  try world.add(2, .profile([.handle: "support "]))
  try revert(world, "DROP TABLE look")
  #expect(try world.objection(to: "supp0rt") == .imitates)
  #expect(try world.objection(to: "Support", by: 1) == nil)
  #expect(try world.reader.feeds.profile(of: 2)?.person.parts[.handle] == "support ")
  #expect(try world.differences() == [])
  try world.changeTimeline("DELETE FROM look")
  #expect(try world.differences().contains { $0.contains("look: missing") })
}

@Test(arguments: Store.allCases) func handlesStayProtectedAfterAnICUUpgrade(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .profile([.handle: "маша"]))
  try world.changeTimeline("UPDATE look SET hash = hash / 2; DROP INDEX \(LookTable.marker)")
  #expect(try world.objection(to: "м\u{61}ша") == .imitates)
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func aMentionMeansTheLongestHandleOfItsTime(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .profile([.handle: "sun"]))
  try world.add(9, .post(text: "@sun花园 before"))
  try world.add(2, .profile([.handle: "Sun花园"]))
  try world.add(3, .profile([.handle: "sunさん"]))
  for text in ["@sun花园 hello", "@sun花园你好", "@sun你好", "@sunさん", "@sun @sun花园"] { try world.add(9, .post(text: text)) }
  #expect(try world.inbox(1).map(\.text) == ["@sun @sun花园", "@sunさん", "@sun你好", "@sun花园 before"])
  #expect(try world.inbox(2).map(\.text) == ["@sun @sun花园", "@sun花园你好", "@sun花园 hello"])
  #expect(try world.inbox(3).isEmpty)
}

@Test(arguments: Store.allCases) func theLaterOfTwoLookAlikesIsTakenBack(_ store: Store) throws {
  let world = try World(store)
  try world.add(2, .profile([.handle: "bob"]))
  try world.add(3, .profile([.handle: "help "]))
  // The last user had such a handle already.
  let claims = try zip(users(1...3), ["help", "he1p", "heIp"]).map { user, handle in
    try world.add(user, .profile([.handle: handle]))
    return HandleClaim(user, since: world.now)
  }
  let withdrawals = try world.reader.withdrawals(of: claims)
  #expect(withdrawals.map(\.user) == [2])
  try world.send(together: withdrawals)
  #expect(try world.reader.feeds.profile(of: 2)?.person.parts[.handle] == "bob")
  #expect(try world.reader.withdrawals(of: claims).isEmpty)
  #expect(try world.differences() == [])
}
