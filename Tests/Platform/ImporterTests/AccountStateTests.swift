import Social
import Testing

@testable import Importer

private let onePost = posts("lang", ["en"])

@Test func aPrivateUserIsLockedFirstAndKeepsPostsAndFollowers() throws {
  let bench = Bench()
  _ = try bench.run(files: [
    "posts.csv": onePost, "follows.csv": "user_id,target_id,status\n8,7,accepted\n9,7,pending\n7,8,accepted",
    "users.csv": "id,handle,is_private\n7,diary,t",
  ])
  let wanted: [Event.Action] = [.lock, .profile([.handle: "diary"]), .post(text: "p1"), .follow(8), .acceptFollower(8)]
  #expect(bench.log.filter { $0.user == 7 }.map(\.action) == wanted)
  bench.store(bench.log)
  _ = try bench.run("user_id,target_id,deleted\n8,7,t", as: "follows.csv")
  #expect(bench.log.map(\.action) == [.unfollow(7), .removeFollower(8)])
}

@Test func aPrivateUsersReplyArrivesOnlyInAPrivateThread() throws {
  let bench = Bench()
  let files: KeyValuePairs = [
    "comments.csv": """
    id,user_id,post_id,parent_id,text,date
    6,7,1,5,thanks,2021-04-03
    5,8,1,,nice,2021-04-02
    8,8,2,7,really?,2021-04-05
    7,7,2,,unseen,2021-04-04
    """,
    "posts.csv": "id,user_id,text,date\n1,7,private,2021-03-01\n2,8,public,2021-03-02",
    "users.csv": "id,protected\n7,t",
  ]
  for _ in 0..<2 { #expect(try bench.run(files: files).texts == ["private", "public", "nice", "thanks"]) }
}

@Test func aBanAndALockEndApart() throws {
  let bench = Bench()
  func changes(_ values: String) throws -> [EventType] {
    _ = try bench.run("id,is_private,banned\n7,\(values)", as: "users.csv")
    bench.store(bench.log)
    return bench.log.types.filter { $0 != .profile }
  }
  #expect(try changes("t,t") == [.lock, .suspend])
  #expect(try changes("t,f") == [.lock, .unsuspend])
  #expect(try changes("f,f") == [.unlock])
}

@Test(arguments: ["is_private", "banned"]) func anOlderFilePublishesNobody(_ column: String) throws {
  let bench = Bench()
  bench.modified = 2000
  bench.store(try bench.run("id,\(column)\n7,t", as: "users.csv"))
  bench.modified = 1000
  #expect(try bench.run("id,\(column)\n7,f", as: "users.csv").allSatisfy { $0.type == .profile })
  #expect(bench.plan.notes.contains { $0.contains("a newer file") })
  bench.modified = 3000
  #expect(try bench.run("id,\(column)\n7,f", as: "users.csv").types.contains(column == "banned" ? .unsuspend : .unlock))
}

@Test(arguments: ["is_private", "banned"]) func thePlatformReplacesALostLedger(_ column: String) throws {
  let first = try Bench().run("id,\(column)\n7,t", as: "users.csv")
  let bench = Bench()
  bench.store(first)
  #expect(try bench.run(onePost).types == (column == "banned" ? [] : [.post]))
  _ = try bench.run("id,protected,suspended\n7,f,f", as: "users.csv")
  #expect(bench.log.allSatisfy { $0.type == .profile }, "another column ends nothing")
  #expect(try bench.run("id,\(column)\n7,f", as: "users.csv").types.contains(column == "banned" ? .unsuspend : .unlock))
}

@Test func aLostLedgerDoesNotRepeatABanThatAModeratorMayHaveLifted() throws {
  let bench = Bench()
  bench.store(try Bench().run("id,banned\n7,t", as: "users.csv"))
  bench.options.now += 1000
  #expect(try bench.run("id,banned\n7,t", as: "users.csv").types == [.profile])
}

@Test func whatAnInterruptedImportHasNotWrittenComesFirstInTheNext() throws {
  let bench = Bench()
  _ = try bench.run("id,is_private,banned\n7,t,f\n8,f,t", as: "users.csv")
  _ = try bench.run(onePost)
  #expect(bench.log.types == [.lock, .suspend, .post])
}

@Test func usersWhomOnlyAnOlderLedgerHidesReachTheLog() throws {
  let bench = Bench()
  let older = try LedgerFile(path: bench.path, isCopy: false)
  try older.run("INSERT INTO hidden_user VALUES ('7', 'isprivate'), ('8', 'banned')")
  try older.run("INSERT INTO fact VALUES ('imported')")
  _ = try bench.run(onePost)
  #expect(bench.log.types == [.lock, .suspend, .post] && bench.log.map(\.user) == [7, 8, 7])
}

@Test func anUnknownValueSuspendsOnlyUsersWhomNobodySeesYet() throws {
  let bench = Bench()
  _ = try bench.run(onePost)
  bench.options.platform.isActive = { $0 == 8 }
  let events = try bench.run("id,handle,visibility\n7,,2\n8,,2\n9,nine,2", as: "users.csv")
  #expect(events.types == [.profile, .suspend] && events.map(\.user) == [9, 9])
}
