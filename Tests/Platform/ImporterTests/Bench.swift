import Foundation
import ProjectFiles
import Social

@testable import Importer

/// Imports with a ledger of their own. Each is a second later than the one before.
final class Bench {
  let path = FileManager.default.temporaryDirectory.appending(path: "ledger-\(UUID().uuidString)").path
  var options = ImportOptions(now: 1_750_000_000_000)
  var isAllPublic: Bool
  /// Whether the imports end before the log has confirmed their events.
  var isInterrupted = false
  private(set) var rejections: [String] = []
  private(set) var hidden = 0
  /// The texts that the last import has made visible to strangers.
  private(set) var shown: [String] = []
  private(set) var plan = ImportPlan()
  /// The last import's events in the order of the log.
  private(set) var log: [Event] = []

  /// `mapping` has the lines below the header.
  init(isAllPublic: Bool = true, mapping: String = "") throws {
    self.isAllPublic = isAllPublic
    options.asOf = "now"
    try map(mapping)
  }

  deinit { for end in ["", "-wal", "-shm"] { try? FileManager.default.removeItem(atPath: path + end) } }

  var questions: [String] { plan.questions.map(\.description) }
  var answers: [String] { plan.questions.flatMap(\.answers).map { "--\($0.option) \($0.value)".trimmed } }

  func map(_ lines: String) throws {
    options.mapping = try lines.isEmpty ? Mapping() : mapping("file,column,meaning,public,hidden,type\n" + lines)
  }

  @discardableResult
  func run(_ files: [(name: String, bytes: [UInt8])], pieceBytes: Int = 1 << 16) throws -> [Event] {
    options.now += 1000
    var stated = options
    if isAllPublic { stated.mapping.stateAllPublic() }
    let sources = files.map { name, bytes in ImportSource(name: name) { Array(bytes[$0...].prefix(pieceBytes)) } }
    let history = try HistoryImport(sources, ledger: path, stated)
    var outputs: [HistoryImport.Output] = []
    while let output = try history.next() { outputs.append(output) }
    if !outputs.isEmpty, !isInterrupted { try history.noteStored() }
    rejections = outputs.flatMap(\.rejections).sorted { $0.line < $1.line }.map { "\($0.line): \($0.reason)" }
    hidden = outputs.map(\.hidden).reduce(0, +)
    shown = outputs.flatMap(\.events).filter { !$0.isHidden }.map(\.event).texts
    plan = history.plan
    log = try outputs.flatMap(\.events).map { try Event(json: $0.value) }
    return log.sorted { $0.id < $1.id }
  }

  @discardableResult
  func run(_ text: String, as name: String = "posts.csv") throws -> [Event] { try run([(name, Array(text.utf8))]) }

  @discardableResult
  func run(files: KeyValuePairs<String, String>) throws -> [Event] { try run(files.map { ($0, Array($1.utf8)) }) }

  /// Lets the platform have these events of earlier imports.
  func store(_ events: [Event]) {
    let posts = events.filter { $0.type == .post || $0.type == .comment }
    options.platform.eachRuling = { take in events.filter { $0.ruling != nil }.forEach(take) }
    options.platform.eachAcceptance = { take in events.filter { $0.type == .acceptFollower }.forEach(take) }
    options.platform.eachImportedPost = { take in posts.map(\.postID).forEach(take) }
    options.platform.eachLock = { take in
      for event in events where event.type == .lock { take((event.user, event.id)) }
    }
    options.platform.contents = { wanted in
      var found: [PostID: PlatformState.Content] = [:]
      for post in posts where wanted.contains(post.postID) { found[post.postID] = (post.writing?.text ?? "", nil, nil) }
      return found
    }
  }
}

extension [Event] {
  var types: [EventType] { map(\.type) }
  var texts: [String] { compactMap { $0.writing?.text } }
}

func source(_ text: String, as name: String) -> ImportSource {
  ImportSource(name: name) { Array(text.utf8.dropFirst($0)) }
}

func mapping(_ table: String) throws -> Mapping { try Mapping(table: source(table, as: "columns.csv")) }

func export(_ name: String) throws -> Data { try Data(contentsOf: projectFile("Tests/Vectors/exports/" + name)) }

/// Posts of user 7 with the texts `p1`, `p2` and so on, and one more column.
func posts(_ column: String, _ values: [String]) -> String {
  "id,user_id,text,created_at,\(column)\n" + zip(1..., values).map { "\($0),7,p\($0),2021-04-01,\($1)\n" }.joined()
}

let onePost = "id,user_id,text,created_at\n1,7,p1,2021-04-01\n"
