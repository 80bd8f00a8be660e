import Primitives
import Social
import Testing

@testable import Importer

private typealias Export = [(name: String, text: String)]

/// The ids 1, 12 and 13 become each other when they are cut.
private let tables: Export = [
  ("users.csv", "id,handle,is_private,banned\n1,ann,false,\n12,bo,true,\n13,cy,false,true"),
  (
    "posts.csv",
    """
    id,user_id,text,date,room,deleted_at
    1,1,open,2021-04-01,1,
    2,12,private,2021-04-01,1,
    3,13,banned,2021-04-01,1,
    12,1,closed,2021-04-01,12,
    13,1,deleted,2021-04-01,1,05.05.2021
    """
  ),
  (
    "comments.csv",
    """
    id,user_id,post_id,parent_id,text,date,removed
    2,1,1,,fine,2021-04-02,
    5,1,1,,removed,2021-04-02,1
    6,1,1,5,reply,2021-04-02,
    7,1,2,,guest,2021-04-02,
    """
  ),
]

private let roomRule = """
  file,column,meaning,public,hidden
  posts.csv,room,hidden,1,12
  comments.csv,removed,hidden,,
  """

/// The same export with its rows and columns in another order. JSON leaves out empty members.
private func shuffled(asJSON: Bool, _ random: inout RandomSource) -> Export {
  tables.shuffled(using: &random).map { name, text in
    let lines = text.split(separator: "\n").map { $0.split(separator: ",", omittingEmptySubsequences: false) }
    let header = lines[0]
    let order = header.indices.shuffled(using: &random)
    let rows = lines.dropFirst().shuffled(using: &random)
    func line(_ row: [Substring]) -> String {
      guard asJSON else { return order.map { row[$0] }.joined(separator: ",") + "\n" }
      let members = order.filter { !row[$0].isEmpty }.map { "\"\(header[$0])\":\"\(row[$0])\"" }
      return "{\(members.joined(separator: ","))}\n"
    }
    return (name, (asJSON ? rows : [header] + rows).map(line).joined())
  }
}

/// The app's ids of the posts and comments that a stranger could read at any point of the log.
private func published(_ export: Export, columns: String = roomRule, on given: Bench? = nil) throws -> Set<String> {
  guard let table = try? mapping(columns) else { return [] }
  let bench = try given ?? Bench(isAllPublic: false)
  bench.options.isDryRun = true
  bench.options.mapping = table
  try bench.run(export.map { ($0.name, Array($0.text.utf8)) })
  var hidden: Set<UserID> = []
  var visible: [PostID: String] = [:]
  for event in bench.log {
    if event.type == .lock || event.type == .suspend { hidden.insert(event.user) }
    guard event.writing != nil, event.about.map({ visible[$0] != nil }) ?? !hidden.contains(event.user) else {
      continue
    }
    visible[event.postID] = "\(event.type.rawValue) \(event.appID ?? "without an id")"
  }
  return Set(visible.values)
}

@Test(arguments: UInt64(0)..<4) func noDamagedExportPublishesWhatTheCompleteOneHides(_ seed: UInt64) throws {
  var random = RandomSource(seed: seed)
  let isJSON = seed % 4 == 3
  let complete = shuffled(asJSON: isJSON, &random)
  let reordered = shuffled(asJSON: isJSON, &random)
  let allowed: Set = ["post 1", "comment 2"]
  #expect(try published(complete) == allowed)
  #expect(try published(complete + reordered) == allowed)
  for (index, (name, text)) in complete.enumerated() {
    var damaged: Export = (0..<text.count).map { (name, String(text.prefix($0))) }
    damaged += ["members.csv", "user_likes.csv", "2024_" + name].map { ($0, text) }
    damaged += ["is_private", "banned", "room", "deleted_at", "removed"].map { (name, text.replacing($0, with: "xq")) }
    damaged += (complete + reordered).filter { $0.name == name }.map { (name, text + $0.text) }
    #expect(try published(complete.filter { $0.name != name }).subtracting(allowed) == [], "without \(name)")
    for file in damaged {
      var export = complete
      export[index] = file
      #expect(try published(export).subtracting(allowed) == [], "\(file)")
    }
  }
}

private func dropping(_ column: Substring, from table: String) -> String {
  let lines = table.split(separator: "\n").map { $0.split(separator: ",", omittingEmptySubsequences: false) }
  return lines.map { zip(lines[0], $0).filter { $0.0 != column }.map(\.1).joined(separator: ",") + "\n" }.joined()
}

@Test(arguments: UInt64(0)..<2) func noLaterExportPublishesByLosingItsUsersOrAColumn(_ seed: UInt64) throws {
  var random = RandomSource(seed: seed)
  let bench = try Bench(isAllPublic: false)
  try bench.run(files: [
    "posts.csv": "id,user_id,text,date,deleted_at\n90,1,old,2021-01-01,\n", "users.csv": "id,is_private,banned\n1,f,\n",
  ])
  let complete = shuffled(asJSON: false, &random)
  #expect(try published(complete, on: bench) == ["post 1", "comment 2"])
  #expect(try published(complete.filter { $0.name != "users.csv" }, on: bench) == [])
  for column: Substring in ["is_private", "banned", "deleted_at", "room", "removed"] {
    #expect(try published(complete.map { ($0.name, dropping(column, from: $0.text)) }, on: bench) == [], "\(column)")
  }
}

@Test func noTruncatedMappingPublishesWhatTheCompleteOneHides() throws {
  var random = RandomSource(seed: 0)
  let export = shuffled(asJSON: false, &random)
  for end in roomRule.indices {
    #expect(try published(export, columns: String(roomRule[..<end])) == [], "\(roomRule[..<end])")
  }
}
