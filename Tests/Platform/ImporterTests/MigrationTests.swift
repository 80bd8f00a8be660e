import Database
import Foundation
import Social
import Testing

@testable import Importer

@Test(arguments: [false, true]) func whatTheOldestReleaseImportedKeepsItsIDs(_ isDryRun: Bool) throws {
  let bench = try Bench()
  bench.options.isDryRun = isDryRun
  try export("release-0.3/import.db").write(to: URL(filePath: bench.path))
  let stored = try export("release-0.3/events.jsonl").split(separator: 0x0a).map { try Event(json: Array($0)) }
  let like = try bench.run("user_handle,post_id\nada,a1", as: "likes.csv")
  #expect(like.map(\.user) == [7] && like.first?.about == stored.first { $0.appID == "a1" }?.postID)
  let history = [(name: "history.jsonl", bytes: Array(try export("release-0.3/history.jsonl")))]
  #expect(try bench.run(history).map(\.id) == stored.map(\.id).sorted())
  bench.options.asOf = nil
  #expect(try bench.run(history).isEmpty && bench.plan.isAlreadyStored == !isDryRun)
}

@Test func usersWhomAnOlderLedgerLeftOutStayHidden() throws {
  let bench = try Bench()
  try Connection(path: bench.path, .write).execute(
    """
    CREATE TABLE fact(text TEXT PRIMARY KEY); CREATE TABLE hidden_user(id TEXT PRIMARY KEY, cause TEXT NOT NULL);
    INSERT INTO fact VALUES ('imported'); INSERT INTO hidden_user VALUES ('7', 'isprivate'), ('8', 'banned')
    """)
  try bench.run(posts("user_is_private", ["f"]) + "2,8,p2,2021-04-02,f\n")
  #expect(bench.log.types == [.lock, .post] && bench.log.map(\.user) == [7, 7])
  #expect(try bench.run("id,name\n8,Eight\n", as: "users.csv").isEmpty && bench.answers == ["--column banned=ignore"])
}

@Test func theTimeOfTheLastExportAndItsDeletedRowsAreCarriedOver() throws {
  let bench = try Bench(mapping: ",removed,deleted,,,\n,status,hidden,pub,draft,")
  try Connection(path: bench.path, .write).execute(
    """
    CREATE TABLE fact(text TEXT PRIMARY KEY); INSERT INTO fact VALUES ('imported');
    CREATE TABLE marked_post(key TEXT PRIMARY KEY, cause TEXT NOT NULL, exported INTEGER NOT NULL);
    INSERT INTO marked_post VALUES ('0 1', 'removed', 1680000000000), ('0 2', 'status', 1680000000000);
    CREATE TABLE export_file(hash TEXT, types TEXT, exported INTEGER, changed INTEGER);
    INSERT INTO export_file VALUES ('1', 'follow', 1688169600000, NULL)
    """)
  let file = posts("removed,status", [",pub", ",pub"])
  bench.options.asOf = "2023-05-10"
  #expect(try bench.run(file).isEmpty && bench.questions.first?.contains("2023-07-01 00:00:00 UTC") == true)
  bench.options.asOf = "2023-07-02"
  #expect(try bench.run(file).texts == ["p2"])
}

@Test func aLedgerOfANewerReleaseIsRefused() throws {
  let bench = try Bench()
  try Connection(path: bench.path, .write).execute("PRAGMA user_version = 99")
  #expect(throws: ImportFailure.self) { try bench.run(onePost) }
}
