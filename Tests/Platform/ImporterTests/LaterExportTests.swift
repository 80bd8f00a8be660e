import Foundation
import Social
import Testing

@testable import Importer

// MARK: - The order of exports

@Test func theSameExportAgainWritesNothingUnlessItWasInterrupted() throws {
  let bench = try Bench()
  bench.options.asOf = nil
  bench.isInterrupted = true
  let first = try bench.run(onePost)
  bench.isInterrupted = false
  #expect(try bench.run(onePost) == first)
  #expect(try bench.run(onePost, as: "copy/posts.csv").isEmpty && bench.plan.isAlreadyStored)
  for time in ["now", "2020-01-01"] {
    bench.options.asOf = time
    #expect(try bench.run(onePost).isEmpty && bench.plan.isAlreadyStored && bench.questions.isEmpty)
  }
}

@Test func anUnchangedExportStillMovesTheTimeOn() throws {
  let bench = try Bench()
  for time in ["2024-05-01", "2024-07-01"] {
    bench.options.asOf = time
    try bench.run(onePost)
  }
  bench.options.asOf = "2024-06-01"
  #expect(try bench.run(posts("deleted", ["t"])).isEmpty && bench.questions.first?.contains("2024-07-01") == true)
}

@Test func anotherExportStatesItsTimeAndAnOlderOneIsRefused() throws {
  let bench = try Bench()
  bench.options.asOf = "2024-05-02 10:00"
  try bench.run(posts("deleted", ["f"]))
  for (time, words) in [(nil, "State when"), ("2024-05-02T11:00+02:00", "2024-05-02 10:00:00 UTC")] {
    bench.options.asOf = time
    #expect(try bench.run(posts("deleted", ["t"])).isEmpty && bench.questions.first?.contains(words) == true)
  }
  bench.options.asOf = "2099-01-01"
  #expect(throws: ImportFailure.self) { try bench.run(onePost) }
  bench.options.asOf = "2024-05-02 10:00"
  #expect(try bench.run(posts("deleted", ["t"])).types == [.delete])
}

@Test func aDryRunKnowsEarlierImportsAndLeavesNoTrace() throws {
  let bench = try Bench()
  try bench.run(posts("deleted", ["f"]))
  bench.options.isDryRun = true
  #expect(try bench.run(posts("deleted", ["t", "f"])).types == [.post, .delete])
  bench.options.isDryRun = false
  #expect(try bench.run("user_id,post_id\n8,1\n9,2\n", as: "likes.csv").map(\.user) == [8])
}

// MARK: - Deletions

@Test(arguments: [false, true]) func onlyAColumnThatIsMappedAsADeletionDeletes(_ losesLedger: Bool) throws {
  let first = try Bench(mapping: ",review,hidden,0,2,")
  let bench = try losesLedger ? Bench(mapping: ",review,hidden,0,2,") : first
  let stored = try first.run(posts("review", ["0", "0", "0"]))
  bench.store(stored)
  #expect(try bench.run(posts("review", ["", "", ""])).isEmpty)
  #expect(try bench.run(posts("review", ["0", "2", "2", "2"])).isEmpty)
  #expect(bench.questions.first?.hasPrefix("posts.csv: line 3: “review”") == true)
  #expect(bench.questions.first?.contains("comments and shares: 2.") == true)
  #expect(try bench.run(posts("review", ["0"])).types == [.post], "a missing row changes nothing")
  try bench.map(",review,deleted,0,2,")
  try bench.run(posts("review", ["0", "2"]))
  #expect(bench.log.map(\.action) == [.delete(stored[1].postID), .post(text: "p1")])
  #expect(try bench.run(posts("review", ["0", "0"])).texts == ["p1"], "a deleted post stays deleted")
}

@Test func aRowThatWasDeletedStaysOutButADraftMayBePublished() throws {
  let bench = try Bench()
  try bench.run(posts("deleted_at,hidden", ["2021-05-01,f", ",t"]))
  let files: KeyValuePairs = [
    "posts.csv": posts("deleted_at,hidden", [",f", ",f"]), "likes.csv": "user_id,post_id\n8,1\n",
  ]
  #expect(try bench.run(files: files).map(\.action) == [.post(text: "p2")] && bench.hidden == 2)
}

@Test func aFilterThatHidesPublishedUsersStopsTheImport() throws {
  let bench = try Bench(mapping: ",confirmed_at,hidden,*,NULL,")
  try bench.run("id,banned,confirmed_at\n1,f,2021\n2,f,2021\n3,f,\n4,f,2021\n", as: "users.csv")
  let emptied = "id,banned,confirmed_at\n3,f,\n1,f,\n2,f,\n4,t,\n5,f,\n"
  #expect(try bench.run(emptied, as: "users.csv").isEmpty)
  #expect(bench.questions.first?.hasPrefix("users.csv: line 3: “confirmed_at”") == true)
  #expect(bench.questions.first?.contains("published: 2.") == true)
  try bench.map(",confirmed_at,banned,*,NULL,")
  #expect(try bench.run(emptied, as: "users.csv").types.count { $0 == .suspend } == 5)
}

@Test func aDeletedLikeIsTakenBackUnlessAnotherRowHasIt() throws {
  let bench = try Bench(mapping: ",kind,hidden,Post,Comment,like")
  let likes = "user_id,post_id,kind,deleted\n8,1,Post,f\n8,1,Post,t\n9,1,Post,t\n6,1,Comment,t\n"
  try bench.run(files: ["posts.csv": onePost, "likes.csv": likes])
  #expect(bench.log.types == [.post, .like])
  try bench.run(likes, as: "likes.csv")
  #expect(bench.log.types == [.like, .unlike] && bench.log.map(\.user) == [8, 9])
}

@Test func aDeletedShareOfOnesOwnPostLeavesThePost() throws {
  let bench = try Bench()
  let file = "id,user_id,text,shared_id,created_at,deleted\n1,7,a,,2021-04-01,f\n2,7,,1,2021-04-02,"
  let share = try #require(try bench.run(file + "f").last).postID
  #expect(try bench.run("id,deleted\n2,t\n").isEmpty && bench.questions.count == 1)
  #expect(try bench.run(file + "t").map(\.action) == [.post(text: "a"), .delete(share)])
}

@Test func onlyAnImportedAccountIsDeleted() throws {
  let bench = try Bench()
  try bench.run(onePost)
  try bench.run("id,handle,deleted\n7,leaver,t\n9,stranger,t\n", as: "users.csv")
  #expect(bench.log.types == [.accountDeleted, .suspend] && bench.log.map(\.user) == [7, 9])
  #expect(try !LedgerFile(path: bench.path, isCopy: false).has("SELECT 1 FROM user WHERE handle NOT LIKE '~%'"))
}

@Test func whatWasDeletedOnThePlatformDoesNotComeBack() throws {
  let bench = try Bench()
  let posts = "id,user_id,text,date,hidden\n1,7,a,2021-04-01,\n2,7,b,2021-04-02,\n3,8,c,2021-04-03,\n"
  let deleted = try #require(try bench.run(posts).first).postID
  bench.options.platform.eachDeletion = { take in [Bond.Target.post(deleted), .user(8)].forEach(take) }
  #expect(
    try bench.run(files: ["users.csv": "id,handle\n8,leaver\n", "posts.csv": posts]).map(\.action) == [.post(text: "b")]
  )
  #expect(try bench.run(posts.replacing("01,", with: "01,t")).texts == ["b"], "a filter may hide a deleted post")
}

@Test func erasureLeavesOnlyTheHashOfAHandle() throws {
  let bench = try Bench()
  try bench.run("id,handle\n8,leaver\n", as: "users.csv")
  try ImportErasure.run(ledger: bench.path) { $0(8) }
  #expect(try Array(Data(contentsOf: URL(filePath: bench.path))).firstRange(of: Array("leaver".utf8)) == nil)
  #expect(try bench.run("user_handle,target_id\nleaver,9\n", as: "blocks.csv").map(\.user) == [8])
}

@Test func aFollowerOfAPrivateAccountIsRemovedOnlyIfThatIsStated() throws {
  let bench = try Bench()
  func run(_ row: String) throws -> [Event] {
    try bench.run(files: [
      "users.csv": "id,is_private\n7,t\n8,f\n9,f\n",
      "follows.csv": "user_id,target_id,date,hidden,deleted\n9,7,2021-04-01,,\n" + row,
    ])
  }
  let first = try run("8,7,2021-04-02,,\n")
  bench.store(first + [Event(id: EventID(atLeast: bench.options.now), user: 7, .acceptFollower(5))])
  #expect(
    try !run("").types.contains(.removeFollower) && bench.plan.notes.first?.contains("no longer have: 1.") == true)
  #expect(try run("8,7,2021-04-02,t,\n").isEmpty && bench.answers == ["--remove-missing-followers"])
  let deletions = try run("8,7,2021-04-02,,t\n").filter { $0.type == .removeFollower }
  bench.options.removesMissingFollowers = true
  let removals = try run("").filter { $0.type == .removeFollower }
  #expect(removals.map(\.other) == [8] && removals == deletions)
  #expect(first.allSatisfy { $0.id.milliseconds < removals.first?.id.milliseconds ?? 0 }, "no import undoes it")
}

// MARK: - Changes

private func post(_ text: String, _ attachments: String = "") -> String {
  "id,user_id,text,date,attachments\n1,7,\(text),2021-04-01,\(attachments)"
}

@Test func aChangedRowBecomesAnEditOnce() throws {
  let bench = try Bench()
  bench.isInterrupted = true
  let first = try #require(try bench.run(post("door code", "[1]")).first).postID
  try bench.run(post("ring", "[1]"))
  #expect(
    bench.log.last?.action == .edit(first, text: "ring") && bench.log.last?.id.milliseconds == first.id.milliseconds)
  #expect(try bench.run(post("ring", "[1]")).types == [.post])
  try bench.run(post("ring"))
  #expect(bench.log.last?.attachments == Array("null".utf8))
}

@Test(arguments: [false, true]) func thePlatformsTextDecidesWhenTheLedgerIsWrong(_ isEditedThere: Bool) throws {
  let bench = try Bench()
  bench.isInterrupted = true
  let first = try #require(try bench.run(post("ring")).first).postID
  let edited = isEditedThere ? first.id.milliseconds + 1 : nil
  bench.options.platform.contents = { _ in [first: ("door code", nil, edited)] }
  #expect(try bench.run(post("ring")).types.contains(.edit) == !isEditedThere)
}

@Test func anEmptiedFieldIsRemovedUnlessAnotherRowHasIt() throws {
  let bench = try Bench()
  try bench.run("id,name,bio\n7,Ada,rain\n", as: "users.csv")
  try bench.run(files: ["users.csv": "id,name,bio\n7,Ada,\n", "more/users.csv": "id,bio\n7,rain\n"])
  #expect(bench.log.map(\.action) == [.profile([.name: "Ada"]), .profile([.bio: "rain"])])
  #expect(
    try bench.run("id,name,bio\n7,Ada,\n", as: "users.csv").map(\.action) == [.profile([.name: "Ada", .bio: ""])])
  #expect(try bench.run("id,banned\n7,f\n8,f\n", as: "users.csv").map(\.user) == [8], "the name stays")
}

@Test func aColumnThatHidRowsIsDroppedOnlyIfThatIsStated() throws {
  let bench = try Bench()
  try bench.run(posts("hidden", ["t"]))
  #expect(try bench.run(onePost).isEmpty && bench.answers == ["--column hidden=ignore"])
  for mapping in [",hidden,ignore,,,", ""] {
    try bench.map(mapping)
    #expect(try bench.run(onePost).texts == ["p1"])
  }
}

@Test(arguments: ["deleted_at", "Held Back"]) func aLostColumnIsNamedAsItWasWritten(_ column: String) throws {
  let bench = try Bench(mapping: ",\(column),deleted_at,,,")
  try bench.run(posts(column, [""]))
  try bench.map("")
  #expect(try bench.run(onePost).isEmpty && bench.answers == ["--column \(column)=ignore"])
}
