import Social
import Testing

@testable import Importer

@Test(arguments: [
  ("gesperrt", "f", "t"), ("post_type", "1", "4"), ("xq", "0", "2"), ("zapped_on", "", "2022-01-01 10:00"),
  ("approved", "t", "f"), ("approved_at", "2022-01-01", ""), ("reach", "all", "friends"), ("stufe", "offen", "zu"),
  ("recipient_id", "", "812"), ("to_user_id", "", "812"), ("published", "t", ""), ("category", "news", "private"),
  ("comment_type", "1", "4"), ("followers_only", "f", "t"), ("min_role", "0", "2"), ("author_visible", "t", "f"),
  ("last_deleted_at", "", "2022-01-01"), ("secret_key", "", "a8f3e"), ("to_ids", "", #""{4,5}""#),
  ("removed_by_email", "", "mod@example.org"), ("takedown_url", "", "https://example.org/1"), ("email_only", "f", "t"),
  ("password", "", "sesame"), ("available", "t", "f"), ("post_visibility", "1", "0"), ("sichtbar", "t", "f"),
  ("freigabe", "2022-01-01", ""), ("status_key", "live", "held"),
  ("non_public", "f", "t"), ("not_deleted", "1", "0"), ("visible_until", "", "2022-01-01"), ("receiver_id", "", "812"),
  ("last_review_status", "fine", "rejected"), ("status_num", "1", "3"), ("is_premium", "f", "t"),
  ("visible_user_ids", "{}", "{5}"),
  ("hidden_from_non_members", "0", "1"),
  ("meta", #""{""muffled"":false}""#, #""{""muffled"":true}""#),
])
func aColumnThatMayHideRowsStopsTheImportUntilItIsExplained(_ column: String, _ shown: String, _ hidden: String) throws
{
  let (bench, file) = (Bench(), posts(column, [shown, shown, hidden]))
  #expect(try bench.run(files: ["users.csv": "id,name\n7,Ada", "posts.csv": file]).isEmpty)
  bench.acceptOffer()
  #expect(try bench.run(file).texts == ["p1", "p2"], "\(bench.plan.questions)")
}

@Test(arguments: [
  ("like_count", "0", "1"), ("language", "en", "de"), ("updated_at", "", "2022-01-01"), ("gesperrt", "f", "f"),
  ("spam_count", "0", "1"), ("image_url", "", "https://example.org/1"), ("media_key", "", "a8f3e"),
  ("provider_display_name", "", ""), ("last_status_at", "", "2022-01-01"),
  ("community_id", "1", "2"), ("pinned", "f", "t"), ("remark", "a long private remark", ""), ("score", "3", "-1"),
])
func aHarmlessColumnIsNamedAndStopsNothing(_ column: String, _ first: String, _ second: String) throws {
  let bench = Bench()
  #expect(try bench.run(posts(column, [first, first, second])).count == 3)
  #expect(bench.plan.notes == ["posts.csv: these fields are not imported: “\(column)”"])
}

@Test func anUnknownFlagIsOfferedInBothDirections() throws {
  let bench = Bench()
  _ = try bench.run(posts("xq", ["f", "t"]))
  #expect(bench.answers == ["post:xq=f", "post:xq=t", "xq=ignore"])
}

@Test func anUnknownCodeOfAllRowsIsOfferedAsPublic() throws {
  let bench = Bench()
  _ = try bench.run(posts("post_type_id", ["1", "1"]))
  #expect(bench.answers == ["post:post_type_id=1", "post_type_id=ignore"])
}

@Test func aUsersAccountIDCountsOnlyIfOtherRowsUseIt() throws {
  let (bench, users) = (Bench(), "id,account_id,banned\n7,900,t\n8,7,f")
  #expect(try bench.run(files: ["users.csv": users, "posts.csv": posts("lang", ["en"])]).isEmpty)
  #expect(bench.answers == ["account_id=user_id", "account_id=ignore"])
  #expect(try bench.run(files: ["users.csv": users, "posts.csv": posts("account_id", ["5"])]).isEmpty)
  let statuses = "id,account_id,text,date\n1,7,shown,2021-04-01\n2,900,hidden,2021-04-01"
  #expect(try bench.run(files: ["users.csv": users, "statuses.csv": statuses]).texts == ["shown"])
}

@Test func aUserWithTwoIDsStopsTheImport() throws {
  let bench = Bench()
  let files: KeyValuePairs = ["users.csv": "id,person_id,banned\n1,7,t", "posts.csv": posts("lang", ["en"])]
  #expect(try bench.run(files: files).isEmpty && bench.answers == ["person_id=user_id", "person_id=ignore"])
  _ = bench.options.names.add("person_id", meaning: "user_id")
  #expect(try bench.run(files: files).types == [.profile, .suspend] && bench.rejections.count == 1)
}

@Test(arguments: ["published_at", "published", "publish_at", "published_on", "visible_from"])
func aScheduledPostStaysOut(_ column: String) throws {
  #expect(
    try Bench().run(posts(column, ["2021-04-02 10:00", "2025-06-15 14:00", "2025-06-15 18:00", "2099-01-01"])).texts
      == ["p1", "p2"])
}

@Test func aFileThatMayHideRowsOfOthersStopsTheImport() throws {
  let bench = Bench()
  #expect(
    try bench.run(files: ["posts.csv": posts("lang", ["en"]), "bans.csv": "user_id,created_at\n7,2022-01-01"]).isEmpty)
  #expect(bench.plan.questions.map(\.file) == ["bans.csv"])
}

@Test func aStatusBesideAPostsOwnIDIsACode() throws {
  let bench = Bench()
  bench.options.types.all = .post
  #expect(try bench.run(posts("status_id", ["9", "9", "4"])).isEmpty && bench.answers.first == "post:status_id=9")
}

@Test func aMissingMemberIsAMissingValue() throws {
  let rows = ["", #","approved":true"#].enumerated().map {
    #"{"id":\#($0),"user_id":7,"text":"p\#($0)","date":"2021-04-01"\#($1)}"#
  }
  let (bench, file) = (Bench(), rows.joined(separator: "\n"))
  #expect(try bench.run(file).isEmpty)
  bench.acceptOffer()
  #expect(try bench.run(file).texts == ["p1"])
}

@Test(arguments: ["draft_posts.csv", "PostRevisions.csv", "shelved-posts.csv", "drafts/posts.csv"])
func aFileWhoseNameMayMeanHiddenNeedsAType(_ name: String) throws {
  let (bench, file) = (Bench(), posts("lang", ["en"]))
  #expect(try bench.run(file, as: name).isEmpty && bench.answers == ["\(name)=post"])
  #expect(try bench.run(file, as: "myapp_posts_export_2021-03.csv").count == 1)
  bench.options.types.single[name] = .post
  #expect(try bench.run(file, as: name).count == 1)
}

@Test(arguments: [
  ("score", "1", "-1"), ("is_upvote", "t", "f"), ("emoji", "👍", "👎"), ("richtung", "1", "-1"),
  ("down_vote", "f", "t"), ("name", "thumbsup", "thumbsdown"), ("post_model", "Post", "Comment"),
  ("reaction_id", "1", "6"), ("reaction_key", "heart", "angry"), ("vote_flag", "t", "f"),
  ("post_type", "Post", "Comment"),
])
func aDownvoteIsNoLike(_ column: String, _ up: String, _ down: String) throws {
  let bench = Bench()
  let files: KeyValuePairs = [
    "posts.csv": posts("score", ["12"]), "Person_likes_Post.csv": "post_id,user_id,\(column)\n1,8,\(up)\n1,9,\(down)",
  ]
  #expect(try bench.run(files: files).isEmpty)
  bench.acceptOffer()
  #expect(try bench.run(files: files).map(\.user) == [8, 7])
}

@Test func hiddenUsersAndThreadsStayOutInEveryOrder() throws {
  let rows = [
    #""user","id":1,"username":"shy","banned":true"#, #""post","id":1,"author":"shy","text":"a""#,
    #""post","id":2,"user_id":2,"parent_id":1,"text":"b""#, #""post","id":3,"user_id":3,"parent_id":2,"text":"c""#,
    #""like","user_id":2,"post_id":3"#, #""block","user_id":1,"target_id":2,"private":true"#,
  ].map { #"{"date":"2021-04-01","type":\#($0)}"# }
  for order in [rows, rows.reversed()] {
    for start in order.indices {
      let file = (order[start...] + order[..<start]).joined(separator: "\n")
      #expect(
        try Bench().run(file, as: "history.jsonl").map(\.type.rawValue).sorted() == ["block", "profile", "suspend"])
    }
  }
}

@Test func aUserStaysHiddenUntilTheSameColumnSaysOtherwise() throws {
  let (bench, file) = (Bench(), posts("lang", ["en"]))
  bench.store(try bench.run("id,banned\n7,t", as: "users.csv"))
  #expect(try bench.run(files: ["profiles.csv": "id,bio\n7,rain", "posts.csv": file]).isEmpty)
  #expect(try bench.run(files: ["users.csv": "id,banned\n7,f", "posts.csv": file]).texts == ["p1"])
}

@Test func anUnreadableUserStopsTheImport() throws {
  #expect(try Bench().run(files: ["users.csv": "id,name,banned\n7,a,b,t", "posts.csv": posts("lang", ["en"])]).isEmpty)
}

@Test func aLaterExportTakesBackWhatItHides() throws {
  let bench = Bench()
  let first = try bench.run(files: ["users.csv": "id,name\n7,Ada", "posts.csv": posts("removed", ["f", "f"])])
  let ids = first.filter { $0.type == .post }.map(\.postID)
  for _ in 0..<2 {
    #expect(try bench.run(posts("removed", ["f", "t"])).map(\.action) == [.post(text: "p1"), .delete(ids[1])])
  }
  #expect(try bench.run(posts("removed", ["f", "f"])).texts == ["p1"])
  _ = try bench.run("user_id,post_id,deleted\n8,1,f\n8,1,t\n9,1,t", as: "likes.csv")
  #expect(bench.log.map(\.action) == [.like(ids[0]), .unlike(ids[0])] && bench.log.map(\.user) == [8, 9])
  #expect(try bench.run("id,user_id,deleted\n31,7,t", as: "profiles.csv").isEmpty)
  let banned = try bench.run("id,banned\n7,t", as: "users.csv")
  #expect(banned.map(\.type) == [.suspend] && banned.first?.user == 7)
  #expect(try bench.run("id,banned\n7,t", as: "users.csv") == banned, "a copy undoes no moderator's decision")
  let lifted = try bench.run("id,banned\n7,f", as: "users.csv").filter { $0.ruling != nil }
  #expect(lifted.map(\.type) == [.unsuspend] && lifted[0].id > banned[0].id)
  #expect(try bench.run("id,deleted\n7,t", as: "users.csv").map(\.action).contains(.deleteAccount))
}

@Test(arguments: [nil, "O", "2"]) func aForgottenOrChangedOptionDeletesNothing(_ value: String?) throws {
  let (bench, file) = (Bench(), posts("visibility", ["0", "2"]))
  let plain = bench.options
  bench.options.takeOnly(["0"], of: "visibility")
  #expect(try bench.run(file).texts == ["p1"])
  bench.options = plain
  if let value { bench.options.takeOnly([value], of: "visibility") }
  #expect(try bench.run(file).allSatisfy { $0.type == .post })
}

@Test func aDeletedShareOfOnesOwnPostLeavesThePost() throws {
  let (bench, file) = (
    Bench(), "id,user_id,text,reblog_of_id,created_at,deleted\n1,7,a,,2021-04-01,f\n2,7,,1,2021-04-02,"
  )
  let share = try #require(try bench.run(file + "f").last).postID
  #expect(try bench.run(file + "t").map(\.action) == [.post(text: "a"), .delete(share)])
}

@Test func aDryRunKnowsEarlierImportsAndLeavesNoTrace() throws {
  let bench = Bench()
  _ = try bench.run(posts("removed", ["f"]))
  bench.options.isDryRun = true
  #expect(try bench.run(posts("removed", ["t", "f"])).map(\.type) == [.post, .delete])
  bench.options.isDryRun = false
  #expect(try bench.run("user_id,post_id\n8,1\n9,2", as: "likes.csv").map(\.user) == [8])
}

@Test func theAdviceForAnUnknownValueDeletesNothing() throws {
  let (bench, file) = (Bench(), posts("status", ["published", "featured", ""]))
  #expect(try bench.run(file).texts == ["p1", "p3"] && bench.rejections[0].hasSuffix("status=published,NULL,featured"))
  bench.options.takeOnly(["featured"], of: "status")
  #expect(try bench.run(file).map(\.action) == [.post(text: "p2")])
}

@Test func aUserOfAnUnknownKindIsJudged() throws {
  let bench = Bench()
  let files: KeyValuePairs = ["users.csv": "id,type,banned\n7,member,t\n8,Admin,f", "posts.csv": posts("lang", ["en"])]
  #expect(try bench.run(files: files).isEmpty && bench.answers == ["users.csv=user"])
  bench.options.types.single["users.csv"] = .profile
  #expect(try bench.run(files: files).filter { $0.type != .profile }.types == [.suspend])
}

@Test(arguments: [("kind", "like", "angry"), ("type", "1", "2"), ("action", "like", "confused")])
func aGivenTypeMakesNoOtherReactionALike(_ column: String, _ like: String, _ other: String) throws {
  let bench = Bench()
  bench.options.types.single["a.csv"] = .like
  let files: KeyValuePairs = [
    "posts.csv": posts("lang", ["en"]), "a.csv": "post_id,user_id,\(column)\n1,8,\(like)\n1,9,\(like)\n1,6,\(other)",
  ]
  #expect(try bench.run(files: files).isEmpty)
  bench.acceptOffer()
  #expect(try bench.run(files: files).map(\.user).sorted() == [7, 8, 9])
}

@Test func anAuthorWhoHasBecomePrivateIsLocked() throws {
  let bench = Bench()
  func run(isPrivate: Bool) throws -> Set<EventType> {
    let post = #"{"id":1,"user":{"id":7,"protected":\#(isPrivate)},"text":"a","date":"2021-04-01"}"#
    return Set(try bench.run(files: ["posts.jsonl": post, "follows.csv": "user_id,target_id\n7,8"]).map(\.type))
  }
  #expect(
    try [false, true, false].map(run) == [[.post, .follow], [.lock, .post, .follow], [.unlock, .post, .follow]])
}

@Test func blocksAreNotTakenForUsers() throws {
  let (bench, file) = (Bench(), "user_id,target_id\n7,8")
  #expect(try bench.run("user_id,target_id,type\n7,8,user", as: "blocks.csv").map(\.action) == [.block(8)])
  #expect(try bench.run(file, as: "blocked_users.csv").isEmpty && bench.answers.first == "blocked_users.csv=block")
  bench.options.types.all = .profile
  #expect(try bench.run(file, as: "blocked_users.csv").isEmpty && bench.rejections.count == 1)
}

@Test func onlyABrokenUserStopsAFileWithSeveralTypes() throws {
  func texts(withBroken type: String) throws -> [String] {
    let post = #"{"type":"post","id":1,"user_id":2,"text":"a","date":"2021-04-01"}"#
    return try Bench().run(#"{"type":"\#(type)","id":2,"banned":true,"bio":"a "b""}\#n"# + post, as: "history.jsonl")
      .texts
  }
  #expect(try texts(withBroken: "user") == [] && texts(withBroken: "post") == ["a"])
}

@Test func aLaterExportDeletesAUserWhoHadNoRow() throws {
  let bench = Bench()
  _ = try bench.run("user_id,target_id\n7,8", as: "follows.csv")
  let users = "id,handle,deleted,created_at\n7,leaver,t,03/04/2021\n9,stranger,t,03/04/2021"
  #expect(
    try bench.run(users, as: "users.csv").types == [.accountDeleted, .suspend] && bench.log.map(\.user) == [7, 9])
  #expect(try !LedgerFile(path: bench.path, isCopy: false).has("SELECT 1 FROM user WHERE handle NOT LIKE '~%'"))
}
