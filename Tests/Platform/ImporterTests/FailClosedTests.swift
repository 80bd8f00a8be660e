import Social
import Testing

@testable import Importer

private let onePost = posts("lang", ["en"])

@Test(arguments: [
  ("users.csv", ""), ("users.csv", "id,na"), ("users.json", "[]"), ("users.json", #"[{"id":7},"#),
  ("users.csv", "id,is_private\n8,f\n"), ("users.csv", "id,is_private\n7,"), ("blocks.csv", "\n"),
  ("blocks.csv", "user_id,target_id\n7,\n"), ("table.csv", "user_id,target_id\n7,8\n"),
])
func anIncompleteFileStopsTheImportBeforeItWrites(_ name: String, _ text: String) throws {
  let bench = Bench(isStrict: true)
  #expect(try bench.run(files: [name: text, "posts.csv": onePost]).isEmpty)
  #expect(bench.plan.questions.map(\.file) == [name])
}

@Test(arguments: [
  ("users.csv", "id,is_private\n7,f"), ("users.csv", "id,name\n8,Eight"), ("likes.csv", ""),
  ("follows.csv", "user_id,target_id\n7,8"),
])
func aGapThatCanHideNothingStopsNothing(_ name: String, _ text: String) throws {
  #expect(try Bench(isStrict: true).run(files: [name: text, "posts.csv": onePost]).texts == ["p1"])
}

@Test(arguments: ["posts_05.csv,lang,,de,", "posts.csv,lnag,,de,", ",lang,,de,comment", "users.csv,banned,banned,,"])
func aRuleThatMatchesNothingStopsTheImport(_ line: String) throws {
  let bench = Bench(isStrict: true)
  bench.options.meanings = try meanings("file,column,meaning,public,type\n" + line)
  #expect(try bench.run(onePost).isEmpty && bench.plan.questions.count == 1)
}

@Test(arguments: ["is_private", "banned", "deleted"]) func publicValuesDoNotCancelAMeaning(_ meaning: String) throws {
  let bench = Bench(isStrict: true)
  bench.options.meanings = try meanings("file,column,meaning,public\nusers.csv,xq,\(meaning),\"t,f\"\n,lang,ignore,")
  _ = try bench.run(files: ["users.csv": "id,xq\n7,t\n", "posts.csv": onePost])
  #expect(bench.log.types == (meaning == "is_private" ? [.lock, .profile, .post] : []))
}

@Test(arguments: ["is_private", "banned"], [false, true])
func onlyAFlagPublishesAHiddenAccount(_ column: String, losesLedger: Bool) throws {
  let first = Bench(isStrict: true)
  let bench = losesLedger ? Bench(isStrict: true) : first
  bench.store(try first.run("id,\(column)\n7,t\n", as: "users.csv"))
  #expect(try bench.run("id,\(column)\n7,f\n", as: "users.csv").allSatisfy { $0.type == .profile })
  #expect(bench.plan.keptHidden == 1)
  bench.options.allowsPublishing = true
  #expect(try bench.run("id,\(column)\n7,f\n", as: "users.csv").contains { [.unlock, .unsuspend].contains($0.type) })
}

@Test func anOlderExportDoesNotPublishAPostThatANewerOneHides() throws {
  let bench = Bench(isStrict: true)
  let exports: [(Int64, String, [String])] = [(2, "t", []), (1, "f", []), (3, "f", ["p1"])]
  for (time, isRemoved, texts) in exports {
    bench.modified = time
    #expect(try bench.run(posts("removed", [isRemoved])).texts == texts)
  }
}

@Test func aMissingFollowerOfAPrivateAccountIsRemovedOrStopsTheImport() throws {
  let bench = Bench(isStrict: true)
  func run(_ follows: String) throws -> [Event] {
    try bench.run(files: [
      "users.csv": "id,private\n7,t\n8,f\n9,f\n", "follows.csv": "user_id,target_id,date\n" + follows,
    ])
  }
  let kept = "9,7,2021-04-01\n"
  let first = try run("8,7,2021-04-02\n" + kept)
  let acceptedByOwner = Event(id: EventID(atLeast: bench.options.now), user: 7, .acceptFollower(5))
  bench.store(first + [acceptedByOwner])
  #expect(try run(kept).isEmpty && bench.plan.questions.first?.text.hasSuffix("1, such as “8” of “7”") == true)
  bench.options.removesMissingFollowers = true
  let removals = try run(kept).filter { $0.type == .removeFollower }
  #expect(removals.map(\.other) == [8])
  #expect(first.allSatisfy { $0.id.milliseconds < removals.first?.id.milliseconds ?? 0 }, "no older export undoes it")
}

@Test func aForgottenRuleStopsTheNextImport() throws {
  let bench = Bench(isStrict: true)
  let file = posts("category_id", ["1", "9"])
  let plain = bench.options
  bench.options.takeOnly(["1"], of: "category_id")
  #expect(try bench.run(file).texts == ["p1"])
  bench.options = plain
  #expect(try bench.run(file).isEmpty && bench.answers == ["category_id=ignore"])
  #expect(throws: HistoryImport.Failure.self) { try meanings("file,column,meaning,public\n") }
}

@Test func aForgottenMeaningStopsTheNextImport() throws {
  let bench = Bench(isStrict: true)
  let file = posts("category_id", ["", "1"])
  bench.options.meanings = try meanings("file,column,meaning,public\nposts.csv,category_id,hidden,")
  #expect(try bench.run(file).texts == ["p1"])
  bench.options.meanings = ColumnMeanings()
  #expect(try bench.run(file).isEmpty && bench.answers == ["category_id=ignore"])
}

@Test(arguments: ["id,name\n7,Seven\n8,Eight\n", "id,deleted\n7,f\n8,f\n"], ["is_private", "banned"])
func aLostColumnIsNoticedWithoutTheLedger(_ users: String, _ column: String) throws {
  let bench = Bench(isStrict: true)
  bench.store(try Bench().run("id,\(column)\n8,t\n", as: "users.csv"))
  #expect(try bench.run(files: ["users.csv": users, "posts.csv": onePost]).isEmpty)
  #expect(bench.plan.questions.map(\.file) == ["users"])
}
