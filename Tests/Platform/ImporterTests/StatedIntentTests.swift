import Social
import Testing

@testable import Importer

private let publicUser = "id,is_private\n7,f\n"

extension Bench {
  fileprivate var askedOptions: [String] { plan.questions.flatMap(\.answers).map(\.option) }
}

@Test(arguments: [nil, "id,name\n7,Ada\n", "id,banned\n7,f\n"])
func anImportStopsUnlessSomebodySaysWhoIsPrivate(_ users: String?) throws {
  let bench = Bench(isStrict: true)
  bench.options.isAllPublic = false
  let files = (users.map { [("users.csv", $0)] } ?? []) + [("posts.csv", posts("lang", ["en"]))]
  #expect(try bench.run(files.map { ($0, Array($1.utf8)) }).isEmpty && bench.askedOptions == ["all-public"])
  bench.options.isAllPublic = true
  #expect(try bench.run(files.map { ($0, Array($1.utf8)) }).texts == ["p1"])
}

@Test func onlyNewUsersNeedTheStatement() throws {
  let bench = Bench(isStrict: true)
  _ = try bench.run(posts("lang", ["en"]))
  bench.options.isAllPublic = false
  #expect(try bench.run(posts("lang", ["en", "en"])).texts == ["p1", "p2"])
  #expect(try bench.run("id,user_id,text,date\n9,8,new,2021-05-01\n").isEmpty && bench.askedOptions == ["all-public"])
}

@Test func aFaultyExportDeletesNothing() throws {
  let bench = Bench(isStrict: true)
  bench.options.takeOnly(["0"], of: "review")
  func run(_ reviews: [String]) throws -> [EventType] {
    try bench.run(files: ["users.csv": publicUser, "posts.csv": posts("review", reviews)]).types.filter {
      $0 != .profile
    }
  }
  #expect(try run(["0", "0"]) == [.post, .post])
  #expect(try run(["", ""]).isEmpty && bench.askedOptions == ["allow-deletions"])
  #expect(bench.plan.questions.first?.text.contains("comments to delete: 2. Accounts to delete: 0") == true)
  #expect(try run(["0", "0"]) == [.post, .post])
  bench.options.allowsDeletions = true
  #expect(try run(["0", "2"]) == [.post, .delete])
  bench.options.allowsDeletions = false
  #expect(try run(["0", "2"]) == [.post, .delete], "a repetition deletes nothing new")
}

@Test func anAccountIsDeletedOnlyIfThatIsAllowed() throws {
  let bench = Bench(isStrict: true)
  _ = try bench.run("id,name,is_private,deleted\n7,Ada,f,f\n", as: "users.csv")
  #expect(try bench.run("id,name,is_private,deleted\n7,Ada,f,t\n", as: "users.csv").isEmpty)
  #expect(bench.plan.questions.first?.text.contains("Accounts to delete: 1") == true)
}

@Test(arguments: ["=1+1", "+x", "-x", "@x", "'=x"]) func aColumnNameIsNoFormulaInTheTable(_ name: String) throws {
  let bench = Bench()
  _ = try bench.run(posts(name, ["en"]))
  let table = bench.plan.meanings.table
  #expect(table.contains("posts.csv,'\(name),"))
  #expect(try meanings(table).entries.last?.column == name)
}

@Test func aFollowBeyondTheLimitIsReported() throws {
  let bench = Bench()
  let rows = (0...Bond.maximumFollows).map { "7,\(100 + $0)\n" }
  #expect(try bench.run("user_id,target_id\n" + rows.joined(), as: "follows.csv").count == Bond.maximumFollows)
  #expect(bench.rejections.count == 1 && bench.rejections[0].contains("which is the limit"))
}

@Test func aFileThatIsNotUTF8StopsTheImportAtItsLine() throws {
  let bench = Bench()
  let latin1 = posts("lang", ["en", "français"]).unicodeScalars.map { UInt8($0.value) }
  #expect(try bench.run([("posts.csv", latin1)]).isEmpty)
  #expect(bench.plan.questions.first?.text.hasPrefix("line 3 is not UTF-8") == true)
}
