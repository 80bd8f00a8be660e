import Foundation
import ProjectFiles
import Social
import Testing

@testable import Importer

private func export(_ name: String) throws -> Data {
  try Data(contentsOf: projectFile("Tests/Vectors/exports/" + name))
}

@Test(arguments: [
  "postgresql.csv", "postgresql-null.csv", "postgresql-csv-tabs.tsv", "postgresql-text.tsv",
  "postgresql-text-commas.txt",
  "postgresql-copy.jsonl", "mariadb-batch.tsv", "mariadb-outfile.tsv", "mariadb-outfile.csv",
  "mariadb-outfile-crlf.csv",
  "mariadb-outfile-commas.txt",
])
func textsArriveAsTheDatabaseHadThem(_ name: String) throws {
  var texts = try JSONDecoder().decode([String].self, from: export("texts.json"))
  // This format writes the word like a missing value, so its row is rejected.
  if name == "mariadb-batch.tsv" { texts.removeAll { $0 == "NULL" } }
  let (bench, bytes) = (Bench(), Array(try export(name)))
  // Two of its texts have quotes that fit together, so it can also be read as CSV.
  if name == "postgresql-text-commas.txt" {
    #expect(try bench.run([("posts", bytes)]).isEmpty && bench.answers == ["posts=csv", "posts=text"])
    bench.options.dialects.all = .text
  }
  #expect(try bench.run([("posts", bytes)]).texts == texts)
  let padded = [UInt8](repeating: 0x20, count: name.hasSuffix("jsonl") ? 0 : 4096) + [0x0a] + bytes
  #expect(try bench.run([("posts", padded)], pieceBytes: 1).texts == texts)
}

@Test func aFileWithoutAHeaderCanBeGivenOne() throws {
  let (bench, bytes) = (Bench(), Array(try export("postgresql-text.tsv")))
  bench.options.headers.all = ["id", "user_id", "text", "created_at", "deleted_at"]
  #expect(try bench.run([("posts", Array(bytes.drop { $0 != 0x0a }.dropFirst()))]) == Bench().run([("posts", bytes)]))
}

@Test func backslashesInOrdinaryCSVStay() throws {
  for (field, text) in [(#"C:\new"#, #"C:\new"#), (#""a, \\b""#, #"a, \\b"#), (#""C:\""#, #"C:\"#)] {
    #expect(try Bench().run("id,user_id,text,created_at\n1,7,\(field),2021-04-01").texts == [text])
  }
}

@Test func theWordNullIsATextBesideADatabasesOwnSign() throws {
  let file = "id\tuser_id\ttitle\ttext\tdate\n1\t7\t\\N\tNULL\t2021-04-01\n"
  #expect(try Bench().run(file).texts == ["NULL"])
}

@Test func aTitleIsThePostsFirstParagraph() throws {
  for header in ["id,user_id,title,text,date", "id,creator_id,name,body,published"] {
    #expect(
      try Bench().run(header + "\n1,7,Figs,Any tips?,2021-04-01\n2,7,Plums,,2021-04-02").texts == [
        "Figs\n\nAny tips?", "Plums",
      ])
  }
}

@Test(arguments: [("parent_id", ["2", "1", ""]), ("path", ["0.1.2.3", "0.1.2", "0.1"])])
func aReplyStandsBelowItsParent(_ column: String, _ values: [String]) throws {
  let rows = zip([3, 2, 1], values).map { "\n\($0),8,1,c,2021-05-0\($0),\($1)" }.joined()
  let events = try Bench().run(files: [
    "comments.csv": "id,user_id,post_id,text,date," + column + rows, "posts.csv": posts("lang", ["en"]),
  ])
  #expect(events.count == 4 && events.compactMap(\.about) == events.dropLast().map(\.postID))
}

@Test func postsWithoutIDsKeepTheirOrderAndAreNeverDoubled() throws {
  func file(_ words: [String]) -> String { "user_id,text,date" + words.map { "\n7,\($0),2021-04-01" }.joined() }
  let (bench, words) = (Bench(), ["one", "two", "three", "four", "five", "six"])
  let first = try bench.run(file(words))
  #expect(first.texts == words)
  #expect(try Array(bench.run(file(["new"] + words)).dropLast()) == first)
  bench.options.zone = "Asia/Tokyo"
  #expect(try bench.run(file(words)).isEmpty && bench.rejections[0].contains("--time-zone"))
}

@Test func whatAnEarlierReleaseImportedKeepsItsIDs() throws {
  let bench = Bench()
  try export("release-0.3/import.db").write(to: URL(filePath: bench.path))
  let stored = try export("release-0.3/events.jsonl").split(separator: 0x0a).map { try Event(json: Array($0)) }
  let like = try bench.run("author,post_id\nada,a1", as: "likes.csv")
  #expect(like.map(\.user) == [7] && like.first?.about == stored.first { $0.appID == "a1" }?.postID)
  #expect(
    try bench.run([("history.jsonl", Array(export("release-0.3/history.jsonl")))]).map(\.id)
      == stored.map(\.id).sorted())
}

@Test func aCarriageReturnInTheFirstTextEndsNoLine() throws {
  let bench = Bench()
  (bench.options.headers.all, bench.options.dialects.all) = (["id", "user_id", "created_at", "text"], .text)
  #expect(try bench.run("1\t7\t2021-04-01\tone\r\\\ntwo\n2\t7\t2021-04-02\tthree\n").texts == ["one\r\ntwo", "three"])
}

@Test func jsonThatCopyMayHaveWrittenIsNotGuessed() throws {
  let (bench, file) = (Bench(), #"{"id":1,"user_id":7,"text":"one\\ntwo","date":"2021-04-01"}"#)
  #expect(try bench.run(file, as: "posts.json").isEmpty && bench.answers == ["posts.json=csv", "posts.json=text"])
  bench.options.dialects.all = .text
  #expect(try bench.run(file, as: "posts.json").texts == ["one\ntwo"])
}
