import Foundation
import Social

@testable import Importer

/// Imports with a ledger of their own.
final class Bench {
  let path = FileManager.default.temporaryDirectory.appending(path: "ledger-\(UUID().uuidString)").path
  var options = ImportOptions(now: 1_750_000_000_000)
  /// The time of the next files.
  var modified: Int64?
  private(set) var rejections: [String] = []
  private(set) var plan = ImportPlan()
  /// The last import's events in the order of the log.
  private(set) var log: [Event] = []

  /// Most tests have only the rows that they are about, and may undo their own earlier imports. With `isStrict`, the
  /// options are the command's defaults and `--all-public`.
  init(isStrict: Bool = false) {
    options.isAllPublic = true
    options.allowsPartial = !isStrict
    options.allowsPublishing = !isStrict
    options.allowsDeletions = !isStrict
  }

  deinit { for end in ["", "-wal", "-shm"] { try? FileManager.default.removeItem(atPath: path + end) } }

  var answers: [String] { plan.questions.flatMap(\.answers).map(\.value) }

  func run(_ files: [(name: String, bytes: [UInt8])], pieceBytes: Int = 1 << 16) throws -> [Event] {
    var sources = files.map { name, bytes in ImportSource(name: name) { Array(bytes[$0...].prefix(pieceBytes)) } }
    for place in sources.indices { sources[place].modified = modified }
    let history = try HistoryImport(sources, ledger: path, options)
    var outputs: [HistoryImport.Output] = []
    while let output = try history.next() { outputs.append(output) }
    rejections = outputs.flatMap(\.rejections).sorted { $0.line < $1.line }.map { "\($0.line): \($0.reason)" }
    plan = history.plan
    log = try outputs.flatMap(\.events).map { try Event(json: $0.value) }
    return log.sorted { $0.id < $1.id }
  }

  func run(_ text: String, as name: String = "posts.csv") throws -> [Event] { try run([(name, Array(text.utf8))]) }

  func run(files: KeyValuePairs<String, String>) throws -> [Event] { try run(files.map { ($0, Array($1.utf8)) }) }

  /// Lets the platform have these events of earlier imports.
  func store(_ events: [Event]) {
    options.platform.eachRuling = { take in events.filter { $0.ruling != nil }.forEach(take) }
    options.platform.eachAcceptance = { take in events.filter { $0.type == .acceptFollower }.forEach(take) }
    options.platform.eachLock = { take in
      for event in events where event.type == .lock { take((event.user, event.id)) }
    }
  }

  /// Adds the `--public` that the first question offers.
  func acceptOffer() {
    let parts = (answers.first ?? "no=offer").components(separatedBy: "=")
    options.takeOnly(parts[1].components(separatedBy: ","), of: parts[0])
  }
}

extension [Event] {
  var types: [EventType] { map(\.type) }
  var texts: [String] { compactMap { $0.writing?.text } }
}

/// Posts of user 7 with the texts `p1`, `p2` and so on, and one more column.
func posts(_ column: String, _ values: [String]) -> String {
  "id,user_id,text,created_at,\(column)\n" + zip(1..., values).map { "\($0),7,p\($0),2021-04-01,\($1)\n" }.joined()
}
