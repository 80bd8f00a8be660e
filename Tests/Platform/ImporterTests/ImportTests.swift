import Social
import Testing

@testable import Importer

private let clean = """
  id,user_id,text,created_at
  1,ada,"Café, ""bon""
  appétit",2021-03-05T14:04:05Z
  2,7,second,2021-03-25T00:00:00Z

  """

@Test func aRowBecomesAnEventWithItsOwnTimeAndID() throws {
  let events = try Bench().run(clean)
  #expect(events.map(\.action) == [.post(text: "Café, \"bon\"\nappétit"), .post(text: "second")])
  #expect(events.map(\.id.milliseconds) == [1_614_953_045_000, 1_616_630_400_000])
  #expect(
    events.map(\.appID) == ["1", "2"] && events.map(\.user) == [UserID("ada"), 7] && events.allSatisfy(\.isImported))
}

@Test func savedFormsOfAFileGiveTheSameEvents() throws {
  let text = #""Café, \"bon\"\nappétit""#
  let objects = [
    #"{"id":1,"user":{"name":"A"},"userId":"ada","content":\#(text),"createdAt":1614953045}"#,
    #"{"_id":{"$oid":"2"},"user_id":7,"text":"second","created_at":{"$date":1616630400000},"deleted_at":null}"#,
  ]
  let texts = [
    "\u{feff}" + clean.replacing("\n", with: "\r\n"), clean.replacing("\n", with: "\r"),
    clean + "\n,,,\n" + "\u{feff}id,user_id,text,created_at",
    "Posts, March\n\nsep=;\nID;Author ID;Likes;Content;Date;Time;\n1; ada ;3;\"Café, \"\"bon\"\"\nappétit\";3/5/2021;2:04:05 PM;\n2.0;7;;second;3/25/2021;;\n",
    "id\tuser_id\ttext\tcreated_at\tparent_id\n1\tada\t\"Café, \"\"bon\"\"\nappétit\"\t05.03.2021 14:04:05\t\\N\n2\t7\tsecond\t44280\tNULL",
    clean.replacing(",", with: ", ").replacing(",  ", with: ", "), objects.joined(separator: "\n\n"),
    "[\n" + objects.joined(separator: ",\n").replacing(",\"", with: ",\n  \"") + "\n]",
  ]
  let padded = "\u{feff}" + String(repeating: " ", count: 4080) + "\n" + clean
  let files = (texts + [padded]).map { Array($0.utf8) }
  let wanted = try Bench().run(clean)
  for (number, file) in files.enumerated() {
    let bench = Bench()
    #expect(
      try bench.run([("posts.txt", file)], pieceBytes: 7) == wanted && bench.rejections == [],
      "\(number): \(bench.rejections)")
  }
}

@Test func rowsMayBeCutAnywhereBetweenPieces() throws {
  let rows = (1...300).map { "\($0),ada,\"a \"\"🌧\"\"\r\nb\",2021-03-05\r\n" }
  let file = Array(("id,user_id,text,created_at\r\n" + rows.joined()).utf8)
  for size in [1, 3, 4097] {
    let events = try Bench().run([("posts.csv", file)], pieceBytes: size)
    // Posts of one time are in the order of their numbers.
    #expect(
      events.map(\.appID) == (1...300).map { "\($0)" } && events.allSatisfy { $0.action == .post(text: "a \"🌧\"\nb") })
  }
}

@Test(arguments: [
  "2021-03-05 14:04:05", "2021-03-05T15:04:05+01:00", "2021-03-05 09:04:05.000000-05", "2021/03/05 14:04:05 UTC",
  "Fri, 05 Mar 2021 14:04:05 GMT", "Fri Mar 05 14:04:05 +0000 2021", "March 5th, 2021 at 2:04:05 pm",
  "5-Mar-21 14:04:05",
  "Fri Mar 05 2021 19:34:05 GMT+0530 (India Standard Time)", "2021年3月5日 14:04:05", "20210305T140405Z", "20210305140405",
  "1614953045", "1614953045000000", "44260.5861689815", "2021-03-05 오후 2:04:05", "2021/3/5 下午2:04:05",
  "2021-03-05 15:04:05 +0100 CET", "2021-03-05T15:04:05+01:00[Europe/Berlin]", "March 5, 2021, 2:04:05\u{202f}p.m.",
  "2021年3月5日 14時04分05秒", "2021년 3월 5일 오후 2시 4분 5초", "637505498450000000", "2021-03-05T09:04:05−05:00",
  "05.03.21 - 14:04:05", "2021-03-05 14:04:05 (UTC)", "[2021-03-05 14:04:05]", "05.03.2021 г. 14:04:05",
  "Fri, 05 Mar 2021 09:04:05 EST", "Fri Mar  5 15:04:05 CET 2021", "05-MAR-21 02.04.05.000000 PM",
])
func spellingsOfATimeAreRead(_ text: String) throws {
  var reader = try #require(TimeReader(zone: "UTC", order: nil))
  #expect(try reader.milliseconds(text) == 1_614_953_045_000)
}

@Test(arguments: [
  "2021-02-30", "yesterday", "2021-03-05 25:00", "2021-03-05 14:04 CST", "1.6E+09", "13/13/2021", "2021",
  "9" + String(repeating: "9", count: 30), "21年3月5日 14時04分", "2021-03-05 02:04:05 +01:00 PM",
  "2021/3/5 晚上8:04", "2021-03-05 15:04 МСК",
  "2021-03-05 15:04:05 (PST)", "2021/3/5(金) 15:04", "2021-03-05+01:00", "5 brumaire 2021",
])
func otherTextsAreNoTimes(_ text: String) throws {
  var reader = try #require(TimeReader(zone: "UTC", order: nil))
  #expect(throws: TimeReader.Fault.unreadable) { try reader.milliseconds(text) }
}

@Test(arguments: [("2 p.m.", 14), ("noon", 12), ("midnight", 0)]) func aFullHourNeedsNoMinutes(
  _ text: String, _ hour: Int64
) throws {
  var reader = try #require(TimeReader(zone: "UTC", order: nil))
  #expect(try reader.milliseconds("March 5, 2021, " + text) == 1_614_902_400_000 + hour * 3_600_000)
}

@Test func datesAreNotGuessed() throws {
  let bench = Bench()
  let file = "id,user_id,text,created_at\n1,7,a,03/07/2021 12:00"
  #expect(try bench.run(file) == [] && bench.rejections.first?.contains("--dates dmy") == true)
  #expect(try bench.run("id,user_id,text,created_at\n1,7,a,21-03-05") == [] && bench.rejections.count == 1)
  (bench.options.dateOrder, bench.options.zone) = (.dayFirst, "Europe/Berlin")
  #expect(try bench.run(file).map(\.id.milliseconds) == [1_625_306_400_000])
  bench.options.zone = "Europe/Nowhere"
  #expect(throws: HistoryImport.Failure.self) { try bench.run(file) }
}

/// Posts and comments have the same ids here, as if from two tables.
@Test func rowsFindTheirPostsInAnyOrderAndInLaterImports() throws {
  let bench = Bench()
  let files = [
    ("post_likes.csv", "user_id,post_id,comment_id\nbob,1,\nbob,1,1"),
    ("comments.csv", "comment_id,post_id,user_id,body,created_at\n1,1,eve,yes,2021-03-06"), ("posts.csv", clean),
    ("users.csv", "id,username,display_name,email\nada,@ada_l,Ada,x"),
    ("follows.csv", "follower_id,followee_id\nbob,ada"),
  ].map { ($0.0, Array($0.1.utf8)) }
  let events = try bench.run(files)
  let (post, comment) = (
    try #require(events.first { $0.type == .post }), try #require(events.first { $0.type == .comment })
  )
  #expect(events.count == 7 && comment.about == post.postID)
  #expect(Set(events.filter { $0.type == .like }.map(\.about)) == [post.postID, comment.postID])
  #expect(events.contains { $0.action == .profile([.name: "Ada", .handle: "ada_l"]) })
  #expect(bench.plan.notes == ["users.csv: these fields are not imported: “email”"])
  #expect(try bench.run(files) == events)
  #expect(try bench.run(#"{"type":"like","user_id":5,"post_id":1}"#, as: "-").map(\.about) == [post.postID])
}

@Test func reactionsToAMissingPostReachACommentOnlyIfBothHaveTheSameSeriesOfIDs() throws {
  func likes(posts: String) throws -> Int {
    let files = [
      ("posts.csv", "id,user_id,text,created_at\n1,7,a,2021-04-01\n" + posts),
      ("comments.csv", "id,post_id,user_id,text,created_at\n2,1,8,b,2021-04-02"), ("likes.csv", "user_id,post_id\n9,2"),
    ]
    return try Bench().run(files.map { ($0, Array($1.utf8)) }).count { $0.type == .like }
  }
  #expect(try likes(posts: "") == 1 && likes(posts: "2,7,rejected,never") == 0)
}

@Test func otherNamesOfColumnsCanBeExplained() throws {
  let bench = Bench()
  let areKnown = [("Poster", "user_id"), ("blurb", "text"), ("x", "y")].map { bench.options.names.add($0, meaning: $1) }
  #expect(areKnown == [true, true, false])
  #expect(try bench.run(clean.replacing("user_id,text", with: "poster,blurb")) == Bench().run(clean))
}

@Test func eachRejectedLineIsNamedWithItsReason() throws {
  let bench = Bench()
  let events = try bench.run(
    """
    type,id,user_id,post_id,text,created_at,visibility,is_deleted
    post,1,7,,"two
    lines",2021-03-05,public,false
    post,2,7,,secret,2021-03-05,private,false
    like,,8,2,,,,
    post,1,8,,copy,2021-03-05,,
    post,3,1.23457E+17,,a,2021-03-05,,
    post,4,7,,a, b,2021-03-05,,x
    post,5,7,,"open,2021-03-05,,
    post,6,7,,"later",2091-03-05,,
    dance,7,7,,a,2021-03-05,,
    post,8,7,,,2021-03-05,,
    post,9,7,,a,,,
    post,10,7,,gone,2021-03-05,,true
    post,11,7,,\(String(repeating: "a", count: 3 << 20)),2021-03-05,,
    post,12,7,,last,2021-03-05,,
    """, as: "posts.csv")
  #expect(events.map(\.appID) == ["1", "12"])
  let starts = [
    "4: visibility", "5: post_id: no post “2”", "6: id: “1” was imported before", "7: user_id: “1.23457E+17”",
    "8: it has 9 fields",
    "9: its quotes", "10: created_at: is in the future", "11: type: “dance”", "12: text: must not",
    "13: created_at: is missing",
    "14: it is marked", "15: it has more than 1 MiB",
  ]
  #expect(bench.rejections.count == starts.count)
  for (rejection, start) in zip(bench.rejections, starts) { #expect(rejection.hasPrefix(start), "\(rejection)") }
}

@Test(arguments: [
  ("text,created_at\n", "no column for the author"), ("a,b\n1,2", "header"), ("PK\u{3}\u{4}", "workbook"),
  ("id,text,Text\n", "twice"),
])
func aWrongFileNamesTheCause(_ text: String, _ cause: String) throws {
  let bench = Bench()
  #expect(try bench.run(text).isEmpty && bench.plan.questions.first?.text.contains(cause) == true)
}

@Test func aParentIsAPostIfTheFileNamesNoOtherPosts() throws {
  let bench = Bench()
  let post = try #require(try bench.run(clean).first).postID
  let flat = "id,parent_id,user_id,text,created_at\n1,1,7,a,2021-04-01\n2,1,7,b,2021-04-02"
  #expect(try bench.run(flat, as: "comments.csv").map(\.about) == [post, post])
  let nested = "id,post_id,parent_id,user_id,text,created_at\n4,,2,7,d,2021-04-04\n3,1,,7,c,2021-04-03"
  #expect(try bench.run(nested, as: "comments.csv").map(\.about?.author) == [post.author, 7])
}

@Test func rowsAboutUsersEraseAndPublishNothing() throws {
  let bench = Bench()
  #expect(try bench.run("user_id,bio\n7,rain", as: "profiles.csv").map(\.action) == [.profile([.bio: "rain"])])
  #expect(try bench.run(clean, as: "user.csv").isEmpty && bench.rejections.count == 2)
  let files = [("users.csv", "id,name,banned\n7,Seven,true"), ("posts.csv", clean)]
  #expect(try Bench().run(files.map { ($0, Array($1.utf8)) }).compactMap(\.appID) == ["1"])
}

@Test func onlyBlanksAreTrimmed() throws {
  let bench = Bench()
  let events = try bench.run("id,name\n\t7 ,\u{1b}[1mAda\n\u{1b}8,Bob\n", as: "users.csv")
  #expect(events.map(\.user) == [7] && events.map(\.action) == [.profile([.name: "\u{1b}[1mAda"])])
  #expect(bench.rejections.count == 1)
}

@Test func aFilesNameSaysWhatItsRowsAre() throws {
  let names = ["post_likes.csv", "a/comments_on_posts.csv", "Posts by user.csv", "export of users.csv", "data.csv"]
  #expect(names.map { FileName($0).type } == [.like, .comment, .post, .profile, nil])
  let bench = Bench()
  #expect(
    try bench.run("id,post_id,user_id,text,created_at\n2,1,7,a,2021-04-01").isEmpty && bench.rejections.count == 1)
}

@Test(arguments: [
  ("privacy", "friends", "Everyone"), ("privacy", "1", "0"), ("protected", "Y", "N"), ("is_public", "f", "t"),
  ("status", "draft", "published"), ("published", "false", "true"),
  ("is_public", "FALSCH", "WAHR"), ("is_public", "0.0", "1.0"), ("is_deleted", "VRAI", "FAUX"),
  ("is_private", "True", "None"),
  ("deleted_at", "1617321600", "null"), ("deleted_at", "2021-04-02", "0001-01-01 00:00:00"),
  ("published", "0", "2021-04-02"),
  ("published", "no", "5 March 2021"), ("post_status", "inherit", "publish"), ("post_password", "sesame", ""),
  ("deleted_at", "2021-04-02", "0000-00-00 00:00:00"),
])
func whatWasNotPublicStaysOut(_ column: String, _ hidden: String, _ shown: String) throws {
  let posts =
    "id,user_id,text,created_at,parent_id,\(column)\n1,7,a,2021-04-01,0,\(hidden)\n2,7,b,2021-04-01,0,\(shown)"
  #expect(try Bench().run(posts).map(\.action) == [.post(text: "b")])
  let files = [("users.csv", "id,\(column)\n7,\(hidden)"), ("posts.csv", clean)]
  let bench = Bench()
  let ids = try bench.run(files.map { ($0, Array($1.utf8)) }).compactMap(\.appID)
  let isPrivate = ["protected", "is_public", "is_private"].contains(column) || hidden == "friends"
  #expect(bench.log.first?.user == 7 && bench.log.first?.type == (isPrivate ? .lock : .suspend))
  #expect(ids == (isPrivate ? ["1", "2"] : ["1"]))
}

@Test func aUsersLastPostIsNoState() throws {
  let users = #"{"id":7,"is_private":true,"privacy":{"a":0}}\#n{"id":"ada","status":{"text":"hi"},"audience":[]}"#
  let files = [("users.jsonl", users), ("posts.csv", clean)]
  let events = try Bench().run(files.map { ($0, Array($1.utf8)) })
  #expect(events.filter { $0.type == .lock }.map(\.user) == [7] && events.texts.count == 2)
}

@Test func rowsMayNameTheirUsersInOtherWays() throws {
  let bench = Bench()
  _ = try bench.run("id,username\n7001,zed", as: "users.csv")
  let posts = try bench.run("id,username,text,created_at\n1,zed,a,2021-04-01\n2,ada,b,2021-04-02")
  #expect(posts.map(\.user) == [7001, UserID("ada")])
  let follows = try bench.run("user_id,follower_id\n7,8\n9,8", as: "followers.csv")
  #expect(follows.map(\.user) == [8, 8] && Set(follows.map(\.other)) == [7, 9])
  #expect(try bench.run("follower,followee\nada,zed", as: "user_to_user_follows.csv").map(\.action) == [.follow(7001)])
  #expect(try bench.run("user_id,target_id\n8,zed\n", as: "blocks.csv").isEmpty)
  #expect(bench.plan.questions.first?.text.contains("is a handle") == true)
  // This row waits for its post.
  let files = [("likes.csv", "author,post_id\nzed,3"), ("posts.csv", "id,user_id,text,created_at\n3,8,c,2021-04-03")]
  #expect(try bench.run(files.map { ($0, Array($1.utf8)) }).map(\.user) == [7001, 8])
}

@Test func quotesInAFileWithTabsDoNotJoinRows() throws {
  let bench = Bench()
  let file = "id\tuser_id\ttext\tcreated_at\n1\tann\t\"open\t2021-03-05\n2\tbob\ta\\n5\"\t2021-03-06\n"
  #expect(try bench.run(file).isEmpty && bench.answers == ["posts.csv=plain", "posts.csv=text"])
  bench.options.dialects.all = .plain
  #expect(try bench.run(file).map(\.action) == [.post(text: "\"open"), .post(text: "a\\n5\"")])
}

@Test func sharesMayStandAmongThePosts() throws {
  let file = """
    id,account_id,text,reblog_of_id,created_at
    1,7,a,,2021-04-01
    2,8,,1,2021-04-02
    4,9,so true,1,2021-04-04
    """
  let events = try Bench().run(file, as: "statuses.csv")
  let post = try #require(events.first).postID
  #expect(events.map(\.action) == [.post(text: "a"), .share(post), .post(text: "so true")])
}

@Test func aReactionToAShareAmongThePostsReachesItsPost() throws {
  let posts = "id,account_id,text,reblog_of_id,created_at\n2,8,,1,2021-04-02\n1,7,a,,2021-04-01\n"
  let events = try Bench().run([("likes.csv", Array("user_id,post_id\n9,2\n".utf8)), ("posts.csv", Array(posts.utf8))])
  let post = try #require(events.first { $0.type == .post }).postID
  #expect(events.map(\.action) == [.like(post), .post(text: "a"), .share(post)])
}

@Test func aWrongTypeDoesNotSpoilLaterImports() throws {
  let bench = Bench()
  #expect(try bench.run(clean, as: "comments.csv").isEmpty)
  _ = try bench.run(clean)
  let comment = try bench.run("id,post_id,user_id,text,created_at\n3,1,7,c,2021-04-03", as: "comments.csv")
  #expect(try bench.run("user_id,post_id\n8,3", as: "likes.csv").map(\.action) == comment.map { .like($0.postID) })
}

@Test(arguments: [
  "5. März 2021 14:04", "5 mars 2021 à 14:04", "5 de marzo de 2021 14:04", "5 марта 2021 г., 14:04", "05-mrt-21 14:04",
  "5. maaliskuuta 2021 klo 14:04", "5 Mart 2021 14:04", "5. Mär. 2021 um 14:04 Uhr",
])
func monthsMayHaveOtherLanguages(_ time: String) throws {
  var reader = try #require(TimeReader(zone: "UTC", order: nil))
  #expect(try reader.milliseconds(time) == 1_614_953_040_000)
  #expect(try reader.milliseconds("5. marraskuuta 2021") == reader.milliseconds("2021-11-05"))
  #expect(throws: TimeReader.Fault.unreadable) { try reader.milliseconds("5 jui 2021") }
}

@Test func aNumberMeansPublicOnlyIfTheUserSaysSo() throws {
  let (bench, file) = (Bench(), "id,user_id,text,visibility,created_at\n1,7,a,0,2021-04-01\n2,7,b,2,2021-04-01")
  #expect(try bench.run(file).isEmpty && bench.rejections[0].contains("use --public"))
  bench.options.takeOnly(["0"], of: "Visibility")
  #expect(try bench.run(file).map(\.action) == [.post(text: "a")])
}

@Test func aRowThatMayBeHiddenStaysOutUnlessTheUserSaysSo() throws {
  let bench = Bench()
  let file = """
    id,user_id,text,created_at,published_at,status,parent_id
    1,7,draft,2021-04-01,NaT,live,
    2,7,odd,2021-04-01,2021-04-02,unlisted,
    3,null,nobody,2021-04-01,2021-04-02,live,
    4,7,null,2021-04-01,2021-04-02,live,null
    """
  #expect(try bench.run(file).map(\.action) == [.post(text: "null")])
  #expect(bench.rejections[0].hasSuffix("published_at is empty") && bench.rejections[1].contains("“unlisted”"))
  #expect(
    try bench.run("user_id,target_id,status\n7,8,requested\n7,9,accepted", as: "following.csv").map(\.other) == [9])
  #expect(try bench.run("user_id,target_id,status\n7,8,blocked", as: "blocks.csv").map(\.action) == [.block(8)])
  let isKnown = bench.options.names.add("status", meaning: "ignore")
  #expect(try isKnown && bench.run(file).map(\.appID) == ["2", "4"])
}

@Test func anAuthorMayBeAnObjectOrAHandleInAnySpelling() throws {
  let bench = Bench()
  _ = try bench.run("id,username\n580,Carla", as: "users.csv")
  let authors = [
    #""carla""#, #""@Carla""#, #"{"id":580,"name":"C"}"#, #"{"id":581,"protected":true}"#,
    #"{"id":582,"privacy":"friends"}"#,
  ]
  let rows = authors.enumerated().map {
    #"{"id":\#($0),"author":\#($1),"text":"a","createdAt":{"_seconds":1617321600}}"#
  }
  let events = try bench.run(rows.joined(separator: "\n"), as: "posts.jsonl")
  #expect(bench.log.map(\.user) == [581, 582, 580, 580, 580, 581, 582] && bench.log.types.prefix(2) == [.lock, .lock])
  #expect(events.last?.id.milliseconds == 1_617_321_600_000)
}

@Test func whatWasDeletedOnThePlatformDoesNotComeBack() throws {
  let bench = Bench()
  let posts = "id,author,text,created_at\n1,7,regretted,2021-04-01\n2,7,living,2021-04-02\n3,leaver,left,2021-04-03"
  let deleted = try #require(try bench.run(posts).first).postID
  bench.options.platform.eachDeletion = { take in [Bond.Target.post(deleted), .user(8)].forEach(take) }
  let events = try bench.run(files: [
    "users.csv": "id,handle\n8,leaver", "posts.csv": posts.replacing("\n3,", with: "\n4,"),
  ])
  #expect(events.map(\.action) == [.post(text: "living")] && bench.rejections == [])
  #expect(try !LedgerFile(path: bench.path, isCopy: false).has("SELECT 1 FROM user WHERE handle LIKE '%leaver'"))
}

@Test func aMessageNamesTheColumnThatHasTheHiddenRow() throws {
  let bench = Bench()
  _ = try bench.run(clean)
  let comments =
    "id,post_id,parent_id,user_id,text,created_at,removed\n5,1,,7,a,2021-04-01,true\n6,1,5,7,b,2021-04-02,false"
  _ = try bench.run(comments, as: "comments.csv")
  #expect(bench.rejections.last == "3: parent_id: no comment “5” is imported, because it is hidden")
  _ = try bench.run("user_id,comment_id\n7,9", as: "likes.csv")
  #expect(bench.rejections.first?.hasPrefix("2: comment_id: no comment “9” was imported") == true)
}
