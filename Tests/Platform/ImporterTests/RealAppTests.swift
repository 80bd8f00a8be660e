import Social
import Testing

@testable import Importer

@Test func mastodonKeepsSharesAndRepliesAmongItsStatuses() throws {
  let bench = try Bench(
    mapping: """
      statuses.csv,*,post,,,
      ,account_id,user_id,,,
      ,reblog_of_id,shared_id,,,
      ,in_reply_to_id,parent_id,,,
      ,visibility,hidden,"0,1","2,3",
      """)
  let statuses = """
    id,account_id,text,reblog_of_id,in_reply_to_id,created_at,visibility
    2,8,,1,,2021-04-02,0
    1,7,a,,,2021-04-01,0
    4,9,so true,1,,2021-04-04,1
    5,9,reply,,1,2021-04-05,0
    6,9,direct,,1,2021-04-06,3

    """
  let events = try bench.run(files: ["likes.csv": "account_id,post_id\n9,2\n", "statuses.csv": statuses])
  let post = try #require(events.first { $0.type == .post }).postID
  let wanted: [Event.Action] = [
    .like(post), .post(text: "a"), .share(post), .post(text: "so true"), .comment(post, text: "reply"),
  ]
  #expect(events.map(\.action) == wanted)
}

@Test func lemmyHasTitlesPathsAndDownvotes() throws {
  let bench = try Bench(
    mapping: """
      ,creator_id,user_id,,,
      ,published,created_at,,,
      posts.csv,name,title,,,
      comments.csv,path,parent_path,,,
      likes.csv,score,hidden,1,-1,
      """)
  let events = try bench.run(files: [
    "likes.csv": "creator_id,post_id,score,published\n8,1,1,2021-06-01\n9,1,-1,2021-06-01\n",
    "comments.csv": "id,creator_id,post_id,content,published,path\n2,8,1,b,2021-05-02,0.1.2\n1,8,1,a,2021-05-01,0.1\n",
    "posts.csv": "id,creator_id,name,body,published\n1,7,Figs,Any tips?,2021-04-01\n",
  ])
  #expect(events.texts == ["Figs\n\nAny tips?", "a", "b"] && events.types.last == .like)
  #expect(events.compactMap(\.about) == [0, 1, 0].map { events[$0].postID })
}

@Test func anAuthorMayBeAnObject() throws {
  let mapping = ",_id.$oid,id,,,\n,author.id,user_id,,,\n,author.protected,user_is_private,,,\n,meta,ignore,,,"
  let bench = try Bench(isAllPublic: false, mapping: mapping)
  let rows = [(580, false), (581, true)].map { user, isPrivate in
    #"{"_id":{"$oid":"a\#(user)"},"author":{"id":\#(user),"protected":\#(isPrivate)},"text":"a","date":1617321600,"#
      + #""meta":{"\#(user)":1},"attachments":{"w":1}}"#
  }
  try bench.run(rows.joined(separator: "\n"), as: "posts.jsonl")
  #expect(bench.log.map(\.user) == [581, 580, 581] && bench.log.types == [.lock, .post, .post])
  #expect(bench.log.last?.appID == "a581" && bench.log.last?.attachments == Array(#"{"w":1}"#.utf8))
}

/// Posts and comments have the same ids here, as if from two tables.
@Test func rowsFindTheirPostsInAnyOrderAndInLaterImports() throws {
  let bench = try Bench()
  bench.isInterrupted = true
  let files: KeyValuePairs = [
    "likes.csv": "user_id,post_id,comment_id\nbob,1,\nbob,1,1",
    "comments.csv": "comment_id,post_id,parent_id,user_id,body,date\n2,1,1,7,re,2021-05-02\n1,1,,eve,yes,2021-05-01",
    "posts.csv": onePost, "users.csv": "id,username,display_name\n7,@ada_l,Ada",
    "follows.csv": "follower_id,followee_id\nbob,7",
  ]
  let events = try bench.run(files: files)
  let writings = events.filter { $0.writing != nil }
  #expect(events.count == 7 && writings.compactMap(\.about) == writings.dropLast().map(\.postID))
  #expect(Set(events.filter { $0.type == .like }.map(\.about)) == [writings[0].postID, writings[1].postID])
  #expect(events.contains { $0.action == .profile([.name: "Ada", .handle: "ada_l"]) })
  #expect(try bench.run(files: files) == events)
  #expect(try bench.run(#"{"type":"like","user_id":5,"post_id":1}"#, as: "-").map(\.about) == [writings[0].postID])
  #expect(try bench.run("user_id,post_id\n5,2\n", as: "likes.csv").isEmpty, "only a comment has this id")
}

@Test func aHandleMeansItsOwnerInTheNewestExport() throws {
  let bench = try Bench()
  func authors(_ users: String, _ names: [String]) throws -> [UserID] {
    let rows = names.map { "\(users.count)\($0),\($0),a,2021-04-01\n" }.joined()
    try bench.run(files: ["users.csv": "id,handle\n" + users, "posts.csv": "id,user_handle,text,date\n" + rows])
    return bench.log.filter { $0.type == .post }.map(\.user)
  }
  #expect(try authors("1,Sam\n", ["sam", "@Sam", "nobody"]) == [1, 1] && bench.rejections.count == 1)
  #expect(try authors("1,samuel\n2,sam\n", ["Sam"]) == [2])
  #expect(try authors("1,sam\n2,sam\n", ["sam"]).isEmpty && bench.rejections[0].contains("several users"))
  #expect(try bench.run("user_handle,target_handle\nsamuel,@SAM\n", as: "blocks.csv").map(\.action) == [.block(2)])
}

@Test func postsWithoutIDsKeepTheirOrderAndAreNeverDoubled() throws {
  func file(_ words: [String]) -> String { "user_id,text,date" + words.map { "\n7,\($0),2021-04-01" }.joined() }
  let bench = try Bench()
  let words = ["one", "two", "three", "four", "five", "six"]
  let first = try bench.run(file(words))
  #expect(first.texts == words)
  #expect(
    try bench.run(file(["changed"] + words.dropFirst())).count == 5 && bench.rejections[0].contains("another text"))
  #expect(try Array(bench.run(file(["new"] + words)).dropLast()) == first)
  bench.options.times.zone = "Asia/Tokyo"
  #expect(try bench.run(file(words)).isEmpty && bench.rejections[0].contains("--time-zone"))
}

@Test func aFollowBeyondTheLimitIsReported() throws {
  let bench = try Bench()
  let rows = (0...Bond.maximumFollows).map { "7,\(100 + $0)\n" }
  #expect(try bench.run("user_id,target_id\n" + rows.joined(), as: "follows.csv").count == Bond.maximumFollows)
  #expect(bench.rejections.count == 1 && bench.rejections[0].contains("which is the limit"))
}
