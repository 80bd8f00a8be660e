import Social
import Testing

@testable import Importer

func meanings(_ table: String) throws -> ColumnMeanings {
  try ColumnMeanings(table: ImportSource(name: "columns.csv") { Array(table.utf8.dropFirst($0)) })
}

@Test func aCorrectedTableExplainsEachFileApart() throws {
  let bench = Bench()
  let files: KeyValuePairs = ["a/users.csv": "nr,zu\n7,t", "a/posts.csv": posts("zu", ["0", "1", "2"])]
  #expect(try bench.run(files: files).isEmpty)
  var table = bench.plan.meanings.table.replacing("a/", with: "")
  table.replace("nr,?", with: "nr,id")
  table.replace("users.csv,zu,?", with: "users.csv,zu,is_private")
  table.replace("posts.csv,zu,?,", with: #"posts.csv,zu,,"0,1""#)
  bench.options.meanings = try meanings(table)
  bench.options.isDryRun = true
  let events = try bench.run(files: files)
  #expect(events.texts == ["p1", "p2"] && bench.log.first?.type == .lock)
  bench.options.meanings = try meanings(bench.plan.meanings.table)
  #expect(try bench.run(files: files) == events, "the next table has the corrections")
}

@Test func anUncorrectedTableAnswersNoQuestion() throws {
  let bench = Bench()
  _ = try bench.run(posts("xq", ["f", "t"]))
  bench.options.meanings = try meanings(bench.plan.meanings.table)
  #expect(try bench.run(posts("xq", ["f", "t"])).isEmpty && bench.plan.questions.count == 1)
}

@Test func aSpreadsheetMaySaveTheTable() throws {
  let bench = Bench()
  bench.options.meanings = try meanings(
    "\u{feff}Columns;;\r\nColumn;File;Public;Meaning\r\n;;;\r\nxq;posts.csv;FALSE;\r\n")
  #expect(try bench.run(posts("xq", ["f", "t"])).texts == ["p1"])
}

@Test(arguments: [
  (",xq,privat,", "line 2: meaning: “privat”"), (",deleted,,", "write ignore"), (",xq,,0,1", "Put quotes"),
  (",xq,banned,\n,xq,ignore,", "line 3: an earlier line"),
])
func aMistakeInTheTableStopsTheImport(_ lines: String, _ words: String) {
  let failure = #expect(throws: HistoryImport.Failure.self) { try meanings("file,column,meaning,public\n" + lines) }
  #expect(failure?.description.contains(words) == true)
}
