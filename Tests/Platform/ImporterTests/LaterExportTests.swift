import Social
import Testing

@testable import Importer

@Test func anEmptiedFieldRemovesOnlyWhatAnEarlierImportStored() throws {
  let bench = Bench()
  func run(_ files: KeyValuePairs<String, String>) throws -> [Event.Action] {
    _ = try bench.run(files: files)
    return bench.log.map(\.action)
  }
  for _ in 0..<2 {
    #expect(
      try run(["users.csv": "id,name,bio,picture\n7,Ada,rain,", "profiles.csv": "id,handle,bio\n7,ada,"])
        == [.profile([.name: "Ada", .bio: "rain"]), .profile([.handle: "ada"])])
  }
  #expect(try run(["profiles.csv": "id,handle,bio\n7,ada,"]) == [.profile([.handle: "ada"])])
  for _ in 0..<2 {
    #expect(try run(["users.csv": "id,name,bio,picture\n7,Ada,,"]) == [.profile([.name: "Ada", .bio: ""])])
  }
}

@Test func aRowWithoutAProfileLeavesTheName() throws {
  let bench = Bench()
  _ = try bench.run("id,name\n7,Ada", as: "users.csv")
  #expect(try bench.run("id,banned\n7,f\n8,f", as: "users.csv").map(\.user) == [8])
}

@Test func withoutItsLedgerAnImportStillTakesBackPostsAndTheirAuthors() throws {
  let stored = try Bench().run(posts("removed", ["f", "f", "f"])).map(\.postID)
  let bench = Bench()
  bench.options.platform.eachImportedPost = { stored.forEach($0) }
  #expect(try bench.run(posts("removed", ["f", "t"])).map(\.action) == [.post(text: "p1"), .delete(stored[1])])
  #expect(bench.plan.notes.contains { $0.contains("import.db") })
  _ = try bench.run(posts("removed", ["f", "t", "t", "t"]))
  #expect(bench.log.map(\.action) == [.delete(stored[1]), .delete(stored[2]), .post(text: "p1")])
  #expect(try bench.run("id,banned\n7,f", as: "users.csv").isEmpty, "the name stays")
  #expect(try bench.run("id,banned\n7,t", as: "users.csv").map(\.type) == [.suspend])
}

@Test func withoutItsLedgerAnImportPublishesNoUserThatMayHaveBeenHidden() throws {
  let stored = try Bench().run(files: ["users.csv": "id,banned\n8,t", "posts.csv": posts("lang", ["en"])]).filter {
    $0.type == .post
  }.map(\.postID)
  let (bench, later) = (Bench(), "id,user_id,text,date\n2,7,known,2021-05-01\n3,8,unknown,2021-05-02")
  bench.options.platform.eachImportedPost = { stored.forEach($0) }
  for _ in 0..<2 { #expect(try bench.run(later).texts == ["known"]) }
  #expect(try bench.run(files: ["users.csv": "id,banned\n8,f", "posts.csv": later]).texts == ["known", "unknown"])
}

@Test func withoutItsLedgerAnImportPublishesNoFollowerOfAnUnknownUser() throws {
  let stored = try Bench().run(posts("lang", ["en"])).map(\.postID)
  let (bench, follows) = (Bench(), "user_id,target_id\n7,8")
  bench.options.platform.eachImportedPost = { stored.forEach($0) }
  #expect(try bench.run(files: ["follows.csv": follows, "likes.csv": "user_id,post_id\n7,1"]).isEmpty)
  #expect(bench.rejections.count == 2 && bench.rejections.allSatisfy { $0.contains("import.db") })
  #expect(try bench.run(files: ["users.csv": "id,banned\n8,f", "follows.csv": follows]).map(\.type) == [.follow])
}

@Test func aLikeOfACommentTakesNoLikeOfAPostBack() throws {
  let bench = Bench()
  _ = try bench.run(posts("lang", ["en"]))
  bench.options.takeOnly(["Post"], of: "like:post_type")
  let likes = "user_id,post_type,post_id,deleted\n8,Post,1,f\n9,Comment,1,f\n6,Comment,1,t"
  #expect(try bench.run(likes, as: "likes.csv").map(\.type) == [.like])
}

@Test func aBioThatAnyFileStillHasStays() throws {
  let bench = Bench()
  _ = try bench.run(files: ["users.csv": "id,name,bio\n7,Ada,rain", "profiles.csv": "id,bio\n7,rain"])
  _ = try bench.run(files: ["users.csv": "id,name,bio\n7,Ada,", "profiles.csv": "id,bio\n7,rain"])
  #expect(bench.log.map(\.action) == [.profile([.name: "Ada"]), .profile([.bio: "rain"])])
}

@Test func aFutureTimeInAnUnknownColumnDeletesNothing() throws {
  let bench = Bench()
  _ = try bench.run(posts("lang", ["en"]))
  #expect(try bench.run(posts("show_date", ["2099-01-01"])).isEmpty)
  #expect(bench.rejections.first?.contains("--column show_date=ignore") == true)
}

@Test func aRowAboutAnotherTableStillHidesItsAuthor() throws {
  let bench = Bench()
  bench.options.takeOnly(["Post"], of: "comment:post_type")
  let comment = #"{"id":1,"author":{"id":7,"banned":true},"post_id":1,"post_type":"Photo","date":"2021-04-01"}"#
  #expect(try bench.run(files: ["comments.jsonl": comment, "posts.csv": posts("lang", ["en"])]).types == [.suspend])
  #expect(bench.plan.questions.isEmpty)
}

@Test(arguments: [false, true]) func aLostOrOldLedgerIsNoticedWithoutPostsThatHaveIDs(_ isOld: Bool) throws {
  let bench = Bench()
  if isOld { try LedgerFile(path: bench.path, isCopy: false).run("INSERT INTO fact VALUES ('imported')") }
  bench.options.platform.eachImportedUser = { $0(7) }
  #expect(try bench.run("user_id,text,date\n7,known,2021-05-01\n8,left out,2021-05-02").texts == ["known"])
}
