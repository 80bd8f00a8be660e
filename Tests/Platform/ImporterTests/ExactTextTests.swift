import Foundation
import Social
import Testing

@testable import Importer

private let databaseExports: [(String, FileFormat?, String?)] = [
  ("postgresql.csv", .csv, ""), ("postgresql-null.csv", .csv, #"\N"#), ("postgresql-csv-tabs.tsv", .csv, ""),
  ("postgresql-text.tsv", .text, ""), ("postgresql-text-commas.txt", .text, ""), ("postgresql-copy.jsonl", .text, nil),
  ("mariadb-batch.tsv", .text, "NULL"), ("mariadb-outfile.tsv", .text, ""), ("mariadb-outfile.csv", .mysql, nil),
  ("mariadb-outfile-crlf.csv", .mysql, nil), ("mariadb-outfile-commas.txt", .text, ""),
]

@Test(arguments: databaseExports)
func textsArriveAsTheDatabaseHadThem(_ name: String, _ format: FileFormat?, _ null: String?) throws {
  var texts = try JSONDecoder().decode([String].self, from: export("texts.json"))
  // This format writes the word like a missing value, so its row is rejected.
  if null == "NULL" { texts.removeAll { $0 == "NULL" } }
  let bench = try Bench()
  let bytes = Array(try export(name))
  #expect(try bench.run([("posts", bytes)]).isEmpty && bench.answers.contains { $0.hasPrefix("--format") })
  bench.options.formats.all = format
  bench.options.nulls.all = null
  #expect(try bench.run([("posts", bytes)]).texts == texts, "\(bench.questions)")
}

@Test func aFileWithoutAHeaderCanBeGivenOne() throws {
  let bench = try Bench()
  bench.options.headers.all = ["id", "user_id", "created_at", "text"]
  bench.options.formats.all = .text
  #expect(try bench.run("1\t7\t2021-04-01\tone\r\\\ntwo\n2\t7\t2021-04-02\tthree\n").texts == ["one\r\ntwo", "three"])
}

@Test(arguments: [(#"C:\new"#, #"C:\new"#), (#""a, \\b""#, #"a, \\b"#), (#""C:\""#, #"C:\"#), (#""NULL""#, "NULL")])
func textsInOrdinaryCSVStay(_ field: String, _ text: String) throws {
  #expect(try Bench().run("id,user_id,text,created_at\n1,7,\(field),2021-04-01").texts == [text])
}

@Test func quotesInAPlainFileJoinNoRows() throws {
  let bench = try Bench()
  let file = "id\tuser_id\ttext\tcreated_at\n1\tann\t\"open\t2021-03-05\n2\tbob\ta \"5\" \\n\t2021-03-06\n"
  #expect(try bench.run(file).isEmpty && bench.answers.first == "--format posts.csv=plain")
  bench.options.formats.all = .plain
  #expect(try bench.run(file).texts == ["\"open", "a \"5\" \\n"])
}

@Test func jsonThatCopyMayHaveWrittenIsNotGuessed() throws {
  let bench = try Bench()
  let file = #"{"id":1,"user_id":7,"text":"one\\ntwo","date":"2021-04-01"}"#
  #expect(try bench.run(file).isEmpty && bench.answers == ["--format posts.csv=json", "--format posts.csv=text"])
  bench.options.formats.all = .json
  #expect(try bench.run(file).texts == [#"one\ntwo"#])
}
