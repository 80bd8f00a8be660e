import Social
import Testing

@testable import Importer

private func draft(_ files: KeyValuePairs<String, String>, _ bench: Bench) throws -> String {
  try MappingDraft.table(for: files.map { source($1, as: $0) }, bench.options).text
}

@Test(arguments: ["language", "visibility", "protected", "account_id"])
func aColumnThatIsNotDocumentedStopsTheImport(_ column: String) throws {
  let bench = try Bench()
  #expect(try bench.run("Posts\n" + posts(column, [""])).isEmpty)
  #expect(bench.questions == ["posts.csv: line 2: “\(column)”: the column is not mapped"])
  try bench.map(",\(column),ignore,,,")
  #expect(try bench.run(posts(column, [""])).texts == ["p1"])
}

@Test(arguments: [("target_id", "8"), ("banned", "t"), ("name", "Ada")])
func aColumnOfAnotherTypeStopsTheImport(_ column: String, _ value: String) throws {
  let bench = try Bench()
  #expect(try bench.run(posts(column, ["", value])).isEmpty)
  #expect(bench.answers == ["--column post:\(column)=ignore"] && bench.plan.questions.first?.line == 3)
}

@Test(arguments: [
  "posts.csv,review,hidden,0,2,", ",review,,0,2,", "users.csv,banned,banned,,,", "p*.csv,words,title,,,",
])
func aMappedColumnThatIsMissingStopsTheImport(_ line: String) throws {
  let bench = try Bench(mapping: line)
  #expect(try bench.run(onePost).isEmpty && bench.questions.first?.contains("line 2 of columns.csv") == true)
}

@Test(arguments: ["", "1", "f", "#N/A"]) func aValueThatIsNotListedStopsTheImport(_ value: String) throws {
  let bench = try Bench(mapping: "posts.csv,review,hidden,0,2,")
  #expect(try bench.run(posts("review", ["0", "2", value])).isEmpty)
  #expect(bench.questions.first?.hasPrefix("posts.csv: line 4: “review”: “\(value.isEmpty ? "NULL" : value)”") == true)
  bench.options.mapping.list(value.isEmpty ? "NULL" : value, of: "Review", arePublic: true)
  #expect(try bench.run(posts("review", ["0.0", "2E+00", value])).texts == ["p1", "p3"] && bench.hidden == 1)
}

@Test(arguments: [
  ("is_private", "", "FALSE", "TRUE"), ("hidden", "", "", "1"), ("deleted", "", "FALSCH", "WAHR"),
  ("deleted_at", "", "0000-00-00 00:00:00", "04/05/2021"), ("deleted_at", "", "NULL", "1617321600"),
  ("removed", "hidden,,", "f", "t"), ("approved", "hidden,t,f", "t", "f"), ("approved_at", "hidden,*,NULL", "2021", ""),
  ("password", "hidden,NULL,*", "", "sesame"), ("status", #"hidden,"live,sticky",*"#, "Sticky", "draft"),
])
func whatWasNotPublicStaysOut(_ column: String, _ rule: String, _ shown: String, _ hidden: String) throws {
  let bench = try Bench(mapping: rule.isEmpty ? "" : "posts.csv,\(column),\(rule),")
  #expect(try bench.run(posts(column, [hidden, shown])).texts == ["p2"], "\(bench.questions)")
}

@Test(arguments: ["0001-01-01 00:00:00", "1900-01-01", "1969-12-31 19:00", "2999-12-31", "t"])
func aPlaceholderIsNoTimeOfDeletion(_ value: String) throws {
  let bench = try Bench()
  #expect(try bench.run(posts("deleted_at", [value])).isEmpty && bench.answers.first == "--public deleted_at=\(value)")
}

@Test func publicValuesDoNotCancelADocumentedMark() throws {
  let bench = try Bench(mapping: #",is_private,,"t,f",,"#)
  #expect(try bench.run("id,is_private\n7,t\n", as: "users.csv").types.contains(.lock))
}

@Test func anEmptyPrivacyOfAPostIsStatedUnlessTheMemberIsAbsent() throws {
  let bench = try Bench()
  #expect(try bench.run(posts("is_private", ["f", ""])).isEmpty && bench.plan.questions.first?.line == 3)
  #expect(bench.answers.first == "--public post:is_private=NULL")
  let rows = ["", #","is_private":true"#, #","is_private":null"#].enumerated().map {
    #"{"id":\#($0),"user_id":7,"text":"p\#($0)","date":"2021-04-01"\#($1)}\#n"#
  }
  #expect(try bench.run(rows.joined()).isEmpty && bench.plan.questions.first?.line == 3)
  #expect(try bench.run(rows.dropLast().joined()).texts == ["p0"])
  bench.options.mapping.list("NULL", of: "post:is_private", arePublic: true)
  #expect(try bench.run(posts("is_private", ["t", ""])).texts == ["p2"])
}

@Test(arguments: [("status", ",status,,f,t,"), ("status", "posts.csv,status,hidden,f,t,"), ("is_private", "")])
func everyFileOfATypeNeedsTheColumnsThatHide(_ column: String, _ line: String) throws {
  let lines = "more.csv,*,post,,,\n\(line)\n"
  let bench = try Bench(mapping: lines)
  let files: KeyValuePairs = [
    "posts.csv": posts(column, ["f"]), "more.csv": onePost.replacing("1,7,p1", with: "2,7,p2"),
  ]
  #expect(try bench.run(files: files).isEmpty && bench.questions.count == 1)
  #expect(bench.questions.first?.hasPrefix("more.csv: line 1: “\(column)”") == true)
  try bench.map(lines + "more.csv,\(column),ignore,,,")
  #expect(try bench.run(files: files).texts == ["p1", "p2"])
}

@Test func aMissingMemberIsAMissingValue() throws {
  let rows = ["", #","approved":true"#].enumerated().map {
    #"{"id":\#($0),"user_id":7,"text":"p\#($0)","date":"2021-04-01"\#($1)}"#
  }
  let bench = try Bench(mapping: ",approved,hidden,true,,")
  #expect(try bench.run(rows.joined(separator: "\n")).isEmpty && bench.plan.questions.first?.line == 1)
  bench.options.mapping.list("NULL", of: "approved", arePublic: false)
  #expect(try bench.run(rows.joined(separator: "\n")).texts == ["p1"])
}

@Test(arguments: ["draft_posts.csv", "posts_2021.csv", "data.csv"])
func onlyTheExactNameOfATypeStatesIt(_ name: String) throws {
  let bench = try Bench()
  #expect(try bench.run(onePost, as: name).isEmpty && bench.answers == ["--type \(name)=post"])
  try bench.map("\(name.prefix(2))*.csv,*,post,,,")
  #expect(try bench.run(onePost, as: "march/" + name).texts == ["p1"])
}

@Test func aTypeThatCannotBeImportedIsStated() throws {
  let file = "type,id,user_id,text,date\ntweet,1,7,a,2021-04-01\nlock,,7,,\n"
  let bench = try Bench(mapping: ",type,type,tweet,,post")
  #expect(try bench.run(file, as: "history.csv").isEmpty && bench.answers.last == "--hidden type=lock")
  bench.options.mapping.list("lock", of: "type", arePublic: false)
  #expect(try bench.run(file, as: "history.csv").texts == ["a"] && bench.hidden == 1)
}

@Test func twoColumnsForOneMeaningStopTheImport() throws {
  let bench = try Bench()
  #expect(try bench.run("user_id,follower_id,target_id\n7,8,9\n", as: "follows.csv").isEmpty)
  #expect(try bench.run("id,user_id,banned\n1,7,t\n", as: "users.csv").isEmpty && bench.questions.count == 1)
}

// MARK: - The file

@Test func aDraftImportsNothingUntilItIsAnswered() throws {
  let bench = try Bench(isAllPublic: false)
  let files: KeyValuePairs = [
    "a/accounts.csv": "id,screen_name,locked\n7,ada,t\n",
    "a/posts.csv": "id,account_id,text,created_at,zu\n1,7,p1,2021-04-01,0\n2,7,p2,2021-04-01,2\n",
  ]
  var table = try draft(files, bench)
  #expect(table.contains("posts.csv,account_id,user_id,,,,Guessed") && table.contains("zu,?,,,,Values: 0 | 2"))
  for (open, answer) in [
    ("accounts.csv,*,?", "accounts.csv,*,user"), ("locked,?", "locked,is_private"), ("zu,?,,", "zu,hidden,0,2"),
  ] {
    bench.options.mapping = try mapping(table)
    #expect(try bench.run(files: files).isEmpty && !bench.questions.isEmpty)
    table.replace(open, with: answer)
  }
  bench.options.mapping = try mapping(table)
  bench.isInterrupted = true
  let events = try bench.run(files: files)
  #expect(events.texts == ["p1"] && bench.log.first?.type == .lock)
  bench.options.mapping = try mapping(draft(files, bench))
  #expect(try bench.run(files: files).texts == ["p1"], "the next draft has the answers")
}

@Test(arguments: ["Stand:;01.06.2023;;\n", "Date:;01.06.2023;;\n;;;\n", ""])
func aTitleAboveUnknownNamesIsNotDrafted(_ title: String) throws {
  let table = try draft(["posts.csv": "Beiträge;;;\n\(title)Nr;Autor;Inhalt;Datum\n1;1;a;04.05.2023\n"], Bench())
  #expect(table.contains("posts.csv,Nr,?") && table.contains("posts.csv,Datum,?"))
}

@Test func aMappingCanStateThatEverythingIsPublic() throws {
  let bench = try Bench(isAllPublic: false)
  bench.options.mapping = try mapping(draft(["posts.csv": onePost], bench).replacing(",*,?", with: ",*,all_public"))
  #expect(try bench.run(onePost).texts == ["p1"])
}

@Test func aSpreadsheetMaySaveTheMapping() throws {
  let bench = try Bench()
  bench.options.mapping = try mapping(
    "\u{feff}Columns;;\r\nColumn;File;Public;Hidden;Meaning\r\n;;;;\r\nxq;Posts.csv;FALSE;TRUE;Hidden\r\n")
  #expect(try bench.run(posts("xq", ["false", "true"])).texts == ["p1"])
}

@Test(arguments: [
  (",xq,privat,", "line 2: meaning: “privat”"), (",xq,ignore,0", "takes no values"), (",approved,hidden", "cut off"),
  (",xq,,0,1", "Put quotes"),
  ("posts.csv,*,all_public,", "without a file"), ("posts.csv,,text,", "column: is empty"), ("", "no lines"),
])
func aMistakeInTheMappingIsNamed(_ lines: String, _ words: String) {
  let question = #expect(throws: Question.self) { try mapping("file,column,meaning,public\n" + lines) }
  #expect(question?.description.contains(words) == true)
}

@Test(arguments: ["=1+1", "+x", "-x", "@x", "'=x"]) func aColumnNameIsNoFormulaInTheDraft(_ name: String) throws {
  let table = try draft(["posts.csv": posts(name, ["=2"])], Bench())
  #expect(table.contains("posts.csv,'\(name),?,,,,Values: =2"))
  #expect(try mapping(table).lines.contains { $0.column == name })
}
