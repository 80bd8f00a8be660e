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
  #expect(events.map(\.appID) == ["1", "2"] && events.map(\.user) == [UserID("ada"), 7])
  #expect(events.allSatisfy { $0.isImported })
}

private let quotedText = "\"Café, \"\"bon\"\"\nappétit\""
private let objects = [
  #"{"id":1,"user":{"id":"ada"},"content":"Café, \"bon\"\nappétit","createdAt":1614953045}"#,
  #"{"id":"2","userId":7,"text":"second","created_at":1616630400000,"deleted_at":null}"#,
]
private let savedForms: [String] = [
  "\u{feff}" + clean.replacing("\n", with: "\r\n"), clean.replacing("\n", with: "\r"), String(clean.dropLast()),
  clean + "\n,,,\n   \n" + "\u{feff}id,user_id,text,created_at",
  "Posts, March\n\nsep=;\nID;Author ID;Content;Date;Time of day;\n1; ada ;\(quotedText);3/5/2021;2:04:05 PM;\n"
    + "2.0;7;second;3/25/2021;;\n",
  "id\tuser_id\ttext\tcreated_at\tparent_id\n1\tada\t\(quotedText)\t05.03.2021 14:04:05\t0\n2\t7\tsecond\t44280\tNULL\n",
  clean.replacing(",", with: ", ").replacing(",  ", with: ", "), objects.joined(separator: "\r\n\r\n"),
  "// Posts\n" + objects.joined(separator: "\n"),
  "[\n" + objects.joined(separator: ",\n").replacing(",\"", with: ",\n  \"") + "\n]",
]

@Test(arguments: savedForms) func savedFormsOfAFileGiveTheSameEvents(_ text: String) throws {
  let bench = try Bench()
  #expect(try bench.run(text, as: "Posts.txt") == Bench().run(clean), "\(bench.questions) \(bench.rejections)")
}

@Test(arguments: [3, 4097]) func rowsMayBeCutAnywhereBetweenPieces(_ pieceBytes: Int) throws {
  let rows = (1...2500).map { "\($0),ada,\"a \"\"🌧\"\"\r\nb\",2021-03-05\r\n" }
  let file = Array(("id,user_id,text,created_at\r\n" + rows.joined() + "x,ada,late,never\r\n").utf8)
  let bench = try Bench()
  let events = try bench.run([("posts.csv", file)], pieceBytes: pieceBytes)
  // Posts of one time are in the order of their numbers.
  #expect(events.map(\.appID) == (1...2500).map { "\($0)" } && Set(events.texts) == ["a \"🌧\"\nb"])
  #expect(bench.rejections.first?.hasPrefix("5002: created_at") == true)
}

@Test func eachRejectedLineIsNamedWithItsReason() throws {
  let bench = try Bench()
  let events = try bench.run(
    """
    id,user_id,parent_id,text,created_at
    1,7,,"two
    lines",2021-03-05

    2,7,99,orphan,2021-03-05
    1,8,,copy,2021-03-05
    3,1.23457E+17,,a,2021-03-05
    4,7,,a, b,2021-03-05
    6,7,,later,2091-03-05
    8,7,,,2021-03-05
    9,7,,a,
    12,7,,last,2021-03-05
    """)
  #expect(events.map(\.appID) == ["1", "12"])
  let starts = [
    "5: no post “99”", "6: the post “1” was imported before", "7: user_id: “1.23457E+17”", "8: it has 6 fields",
    "9: created_at: is in the future", "10: text: must not", "11: created_at: is missing",
  ]
  #expect(bench.rejections.count == starts.count)
  for (rejection, start) in zip(bench.rejections, starts) { #expect(rejection.hasPrefix(start), "\(rejection)") }
}

private let wrongFiles: [(String, String)] = [
  ("id,text,created_at\n1,a,2021-04-01\n", "line 1: “user_id”: the column is missing"),
  ("id,user_id,created_at\n1,7,2021-04-01\n", "line 1: “text”: the column is missing"),
  ("id,user_id,text\n1,7,a\n", "line 1: “created_at”: the column is missing"),
  ("a,b\n1,2", "line 1: “a”: the column is not mapped"), ("PK\u{3}\u{4}", "it is a workbook"),
  ("id,text,Text\n", "line 1: the header has “text” twice"),
  (onePost + "2,7,\"open,2021-04-01\n", "line 3: its quotes do not match"),
  (onePost + "user_id,id,text,created_at\n", "line 3: this is a second header"),
  (onePost + "2,7,NULL,2021-04-01\n", "line 3: “text”: “NULL” can be a text"),
  (onePost + "2,7,a,03/07/2021\n", "line 3: created_at: “03/07/2021” could have the day or the month first"),
  (#"[{"id":1,"user_id":7,"text":"a","date":"2021-04-01"},"#, "line 1: the array does not end"),
]

@Test(arguments: wrongFiles) func aWrongFileStopsTheImportAtItsLine(_ text: String, _ start: String) throws {
  let bench = try Bench()
  #expect(try bench.run(text).isEmpty)
  #expect(bench.questions.first?.hasPrefix("posts.csv: " + start) == true, "\(bench.questions)")
  #expect(bench.plan.notes.isEmpty)
}

@Test(arguments: ["id,user_id,text,date\n1,7,", #"{"text":""#]) func aHugeRowStopsTheImport(_ start: String) throws {
  let bench = try Bench()
  #expect(try bench.run(start + String(repeating: "a", count: 2 << 20)).isEmpty)
  #expect(bench.questions.first?.contains("more than 1 MiB") == true)
}

@Test func aFileThatIsNotUTF8StopsTheImportAtItsLine() throws {
  let bench = try Bench()
  let latin1 = (onePost + "2,7,français,2021-04-01\n").unicodeScalars.map { UInt8($0.value) }
  #expect(try bench.run([("posts.csv", latin1)]).isEmpty)
  #expect(bench.questions.first?.hasPrefix("posts.csv: line 3: it is not UTF-8") == true && bench.plan.notes.isEmpty)
}

@Test func onlyBlanksAreTrimmed() throws {
  let bench = try Bench()
  let events = try bench.run("id,name\n\t7 ,\u{1b}[1mAda\n", as: "users.csv")
  #expect(events.map(\.user) == [7] && events.map(\.action) == [.profile([.name: "\u{1b}[1mAda"])])
  #expect(try bench.run("id,name\n\u{1b}8,Bob\n", as: "users.csv").isEmpty && bench.questions.count == 1)
}
