import CommandLineTool
import Importer
import JSON
import Primitives
import Social

/// Counts the events and rejections of an import, and tells people about them.
final class ImportReport {
  /// The JSON output has only the first rejections. Standard error has all.
  private static let listedCount = 1000
  private static let samplesOfEachType = 3
  private static let namedAccounts = 10

  private var types: [EventType: Int] = [:]
  private(set) var events = 0
  private(set) var rejected = 0
  private var hidden = 0
  private var outdated = 0
  private var listed: [HistoryImport.Rejection] = []
  /// The first posts and comments that everybody may read.
  private var samples: [HistoryImport.Item] = []
  /// The first accounts that are locked, suspended or deleted.
  private var restricted: [EventType: [UserID]] = [:]
  private var line = ProgressLine()
  private var printedAt = ContinuousClock.now

  func add(_ output: HistoryImport.Output) {
    for rejection in output.rejections { say("\(rejection.file): line \(rejection.line): \(rejection.reason)") }
    events += output.events.count
    rejected += output.rejections.count
    hidden += output.hidden
    outdated += output.outdated
    listed += output.rejections.prefix(Self.listedCount - listed.count)
    for item in output.events {
      let type = item.event.type
      types[type, default: 0] += 1
      switch type {
      case .post, .comment:
        guard samples.count < 2 * Self.samplesOfEachType, !item.isHidden else { break }
        if samples.count(where: { $0.event.type == type }) < Self.samplesOfEachType { samples.append(item) }
      case .lock, .suspend, .accountDeleted:
        if types[type, default: 0] <= Self.namedAccounts { restricted[type, default: []].append(item.event.user) }
      default: break
      }
    }
  }

  /// Outside a terminal, progress is a line every few seconds.
  func show(_ text: String) {
    line.show(text)
    guard !Terminal.errorIsTerminal, ContinuousClock.now - printedAt >= .seconds(2) else { return }
    printedAt = .now
    say(text)
  }

  func say(_ text: String) {
    line.clear()
    Terminal.printError(ControlCharacters.escaped(text, keepsLayout: false))
  }

  func clearProgress() { line.clear() }

  // MARK: - Results

  private var countsByType: [(String, Int)] {
    EventType.allCases.compactMap { type in types[type].map { (type.rawValue, $0) } }
  }

  /// `7 (post: 3, like: 4)`.
  var eventCounts: String {
    let parts = countsByType.map { "\($0): \(Text.grouped($1))" }.joined(separator: ", ")
    return Text.grouped(events) + (parts.isEmpty ? "" : " (\(parts))")
  }

  var rejectionLines: [String] {
    var lines: [String] = []
    if hidden > 0 { lines.append("Lines left out, because the app hides them: \(Text.grouped(hidden)).") }
    if outdated > 0 {
      lines.append(
        "Events left out, because their account or post was deleted on the platform: \(Text.grouped(outdated)).")
    }
    if rejected > 0 {
      lines.append("Lines rejected: \(Text.grouped(rejected)). Correct them and import again; nothing counts twice.")
    }
    return lines
  }

  /// What a dry run shows of the result.
  var previewLines: [String] {
    var lines = ["Accounts that become private: \(accounts(.lock))"]
    if types[.suspend] != nil { lines.append("Accounts that are suspended: \(accounts(.suspend))") }
    if types[.accountDeleted] != nil { lines.append("Accounts that are deleted: \(accounts(.accountDeleted))") }
    if let count = types[.delete] { lines.append("Posts that are deleted: \(Text.grouped(count))") }
    if !samples.isEmpty {
      lines.append("A stranger would see these, among others. Check the times, which a later import cannot change:")
    }
    for sample in samples {
      let text = sample.event.writing?.text ?? ""
      let shown = (String(text.prefix(100)) + (text.count > 100 ? "…" : "")).json.text()
      lines.append("  \(sample.timeInUTC)  \(sample.event.type.rawValue) by \(sample.event.user): \(shown)")
    }
    return lines + [""]
  }

  /// `2 (ids: 7, 9)`.
  private func accounts(_ type: EventType) -> String {
    guard let count = types[type], let users = restricted[type] else { return "none" }
    let names = users.map(\.description) + (count > users.count ? ["…"] : [])
    return "\(Text.grouped(count)) (ids: \(names.joined(separator: ", ")))"
  }

  /// `run` is nil if nothing was stored.
  func json(_ plan: ImportPlan, _ run: ImportRun?) -> JSON {
    let rejections: [JSON] = listed.map { ["file": $0.file.json, "line": $0.line.json, "reason": $0.reason.json] }
    let shown: [JSON] = samples.map(\.event).map { event in
      let text = event.writing?.text ?? ""
      return [
        "type": event.type.rawValue.json, "user_id": event.user.json, "time": event.id.milliseconds.json,
        "text": text.json,
      ]
    }
    let (stored, isSearchable, lack) = (run == nil ? 0 : events, run?.isSearchable ?? false, run?.timelinesLack)
    return [
      "stored": stored.json, "types": .object(countsByType.map { ($0, $1.json) }), "searchable": isSearchable.json,
      "timelines_lack": lack.json, "rejected": rejected.json, "hidden": hidden.json, "rejections": .array(rejections),
      "files": .array(plan.files.map(\.json)), "questions": .array(plan.questions.map(\.json)),
      "notes": plan.notes.json, "already_deleted": outdated.json, "kept_hidden": plan.keptHidden.json,
      "samples": .array(shown), "private_accounts": .array((restricted[.lock] ?? []).map(\.json)),
      "already_stored": plan.isAlreadyStored.json,
    ]
  }
}
