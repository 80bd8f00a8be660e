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
  try bench.run(onePost + "2,8,p2,2021-04-02\n")
  #expect(bench.log.types == [.lock, .post] && bench.log.map(\.user) == [7, 7])
  #expect(try bench.run("id,name\n8,Eight\n", as: "users.csv").isEmpty && bench.answers == ["--column banned=ignore"])
}

@Test func aLedgerOfANewerReleaseIsRefused() throws {
  let bench = try Bench()
  try Connection(path: bench.path, .write).execute("PRAGMA user_version = 99")
  #expect(throws: ImportFailure.self) { try bench.run(onePost) }
}
