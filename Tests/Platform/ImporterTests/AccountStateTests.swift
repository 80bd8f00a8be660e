import Social
import Testing

@testable import Importer

@Test(arguments: [nil, "id,name\n7,Ada\n", "id,banned\n7,f\n", "id,is_private\n7,\n"])
func everyImportStatesWhoIsPrivate(_ users: String?) throws {
  let bench = try Bench()
  let files = ((users.map { [("users.csv", $0)] } ?? []) + [("posts.csv", onePost)]).map { ($0, Array($1.utf8)) }
  for isAllPublic in [false, true, false] {
    bench.isAllPublic = isAllPublic
    #expect(try bench.run(files).texts == (isAllPublic ? ["p1"] : []) && bench.questions.isEmpty == isAllPublic)
  }
}

@Test(arguments: ["is_private", "banned"]) func aUserWithoutARowIsNotPublished(_ column: String) throws {
  let bench = try Bench()
  try bench.run(files: [
    "users.csv": "id,\(column)\n8,f\n", "posts.csv": onePost, "follows.csv": "user_id,target_id\n8,7\n",
    "blocks.csv": "user_id,target_id\n7,8\n",
  ])
  #expect(bench.log.types == [.profile, .block] && bench.rejections.count == 2)
}

@Test func aPrivateUserIsLockedFirstAndKeepsPostsAndFollowers() throws {
  let bench = try Bench(isAllPublic: false, mapping: "follows.csv,status,hidden,accepted,pending,")
  try bench.run(files: [
    "posts.csv": onePost, "follows.csv": "user_id,target_id,status\n8,7,accepted\n9,7,pending\n7,8,accepted\n",
    "users.csv": "id,handle,is_private\n7,diary,t\n8,,f\n9,,f",
  ])
  let wanted: [Event.Action] = [.lock, .profile([.handle: "diary"]), .post(text: "p1"), .follow(8), .acceptFollower(8)]
  #expect(bench.log.filter { $0.user == 7 }.map(\.action) == wanted)
}

@Test func aPrivateUsersReplyArrivesOnlyInAPrivateThread() throws {
  let bench = try Bench()
  let files: KeyValuePairs = [
    "comments.csv": """
    id,user_id,post_id,parent_id,text,date
    6,7,1,5,thanks,2021-04-03
    5,8,1,,nice,2021-04-02
    8,8,2,7,really?,2021-04-05
    7,7,2,,unseen,2021-04-04
    """,
    "posts.csv": "id,user_id,text,date\n1,7,private,2021-03-01\n2,8,public,2021-03-02",
    "users.csv": "id,is_private\n7,t\n8,f",
  ]
  bench.isInterrupted = true
  for _ in 0..<2 {
    #expect(try bench.run(files: files).texts == ["private", "public", "nice", "thanks"] && bench.hidden == 2)
  }
}

@Test func hiddenUsersAndThreadsStayOutInEveryOrder() throws {
  let rows = [
    #""user","id":1,"username":"shy","banned":true"#, #""user","id":2"#,
    #""post","id":1,"user_handle":"shy","text":"a""#,
    #""post","id":2,"user_id":2,"parent_id":1,"text":"b""#, #""post","id":3,"user_id":2,"parent_id":2,"text":"c""#,
    #""like","user_id":2,"post_id":3"#, #""block","user_id":1,"target_id":2"#,
  ].map { #"{"date":"2021-04-01","type":\#($0)}"# }
  for order in [rows, rows.reversed()] {
    for start in order.indices {
      let bench = try Bench()
      try bench.run((order[start...] + order[..<start]).joined(separator: "\n"), as: "history.jsonl")
      #expect(
        bench.log.map(\.type.rawValue).sorted() == ["block", "profile", "profile", "suspend"] && bench.hidden == 4)
    }
  }
}

@Test(arguments: ["is_private", "banned"], [false, true])
func noImportUnlocksOrUnsuspends(_ column: String, losesLedger: Bool) throws {
  let first = try Bench()
  let bench = try losesLedger ? Bench() : first
  bench.store(try first.run("id,\(column)\n7,t\n", as: "users.csv"))
  #expect(try bench.run(onePost).isEmpty && bench.answers.isEmpty)
  #expect(bench.questions.contains { $0.contains("--all-public does not apply") } == (column == "is_private"))
  let files: KeyValuePairs = [
    "users.csv": "id,name,\(column)\n7,Ada,f\n8,Bo,f\n", "follows.csv": "user_id,target_id\n8,7\n",
  ]
  #expect(try Set(bench.run(files: files).types) == [.profile, .follow] && bench.plan.keptHidden == 1)
}

@Test(arguments: ["banned", "deleted"]) func aSuspendedAccountIsNotShownToStrangers(_ column: String) throws {
  let bench = try Bench()
  try bench.run("id,\(column)\n7,t\n", as: "users.csv")
  for text in ["open", "edited"] {
    let posts = onePost + "2,8,\(text),2021-04-02\n"
    let comments = "id,user_id,post_id,text,date\n1,8,1,reply,2021-04-03\n"
    try bench.run(files: ["users.csv": "id,\(column)\n7,f\n8,f\n", "posts.csv": posts, "comments.csv": comments])
    #expect(bench.log.texts.contains("p1") && Set(bench.shown) == [text])
  }
}

@Test func aRepeatedBanUndoesNoModeratorsDecision() throws {
  let bench = try Bench()
  bench.store(try Bench().run("id,name,banned\n7,Ada,t\n", as: "users.csv"))
  bench.options.now += 5000
  #expect(try bench.run("id,name,banned\n7,Ada,t\n", as: "users.csv").types == [.profile])
}

@Test func whatAnInterruptedImportHasNotWrittenComesFirstInTheNext() throws {
  let bench = try Bench()
  try bench.run("id,is_private,banned\n7,t,f\n8,f,t\n", as: "users.csv")
  try bench.run(posts("user_is_private", ["f"]))
  #expect(bench.log.types == [.lock, .suspend, .post])
}

@Test func anOwnersUnlockPublishesNothingThatIsImportedLater() throws {
  let bench = try Bench()
  let first = try bench.run(files: ["users.csv": "id,is_private\n7,t\n", "posts.csv": onePost])
  bench.store(first.filter { $0.type != .lock })
  bench.options.platform.isUnlockedByOwner = { $0 == 7 }
  let more = onePost + "2,7,p2,2021-04-02\n"
  #expect(try bench.run(files: ["users.csv": "id,is_private\n7,t\n", "posts.csv": more]).texts == ["p1"])
  #expect(try bench.run(files: ["users.csv": "id,is_private\n7,f\n", "posts.csv": more]).texts == ["p1", "p2"])
  #expect(bench.plan.keptHidden == 0 && !bench.log.types.contains(.lock))
}

@Test(arguments: [
  ("users.csv", ""), ("users.json", "[]"), ("users.csv", "id,name,banned\n7,a,b,t\n"), ("users.csv", "id,banned\n7,"),
  ("blocks.csv", "\n"), ("blocks.csv", "user_id,target_id\n7,\n"), ("blocks.csv", "user_id,target_handle\n7,nobody\n"),
  ("past.csv", "type,user_id,post_id\ndelete,9,1\n"), ("past.csv", "type,id\naccount_deleted,7\n"),
  ("past.csv", "type,user_id,target_id,date\nunfollow,8,7,yesterday\n"),
  ("past.csv", "type,user_id,post_id,text,date,hidden\nedit,7,1,p1,2021-04-02,t\n"),
  ("past.csv", "type,id,handle,user_id,target_id\nuser,8,bob,,\nblock,,,7,bob\n"),
  ("past.jsonl", #"{"type":"user","id":7,"banned":true,"bio":"a "b""}"#),
])
func aLineThatMayHideSomethingIsNeverJustRejected(_ name: String, _ text: String) throws {
  let bench = try Bench()
  #expect(try bench.run(files: [name: text, "posts.csv": onePost]).isEmpty)
  #expect(bench.plan.questions.first?.file == name)
}

@Test(arguments: [
  ("likes.csv", ""), ("likes.csv", "user_id,post_id\n7,1"), ("follows.csv", "user_id,target_id\n8,7"),
  ("mutes.csv", "user_id,target_id\n"),
])
func aGapThatCanHideNothingStopsNothing(_ name: String, _ text: String) throws {
  let files: KeyValuePairs = [name: text, "users.csv": "id,is_private\n8,TRUE\n7,FALSE", "posts.csv": onePost]
  #expect(try Bench().run(files: files).texts == ["p1"])
}
