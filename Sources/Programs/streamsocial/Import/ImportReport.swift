import CommandLineTool
import Importer
import JSON
import Libc
import Primitives
import Social

/// Counts the events and rejections of an import, and tells people about them.
final class ImportReport {
  /// The JSON output has only the first rejections. Standard error has all.
  private static let listedCount = 1000
  private static let samplesOfEachType = 3

  private var types: [EventType: Int] = [:]
  private(set) var events = 0
  private(set) var rejected = 0
  private var hidden = 0
  private var outdated = 0
  private var listed: [HistoryImport.Rejection] = []
  private var samples: [Event] = []
  private var line = ProgressLine()
  private var printedAt = ContinuousClock.now

  func add(_ output: HistoryImport.Output) {
    for rejection in output.rejections { say("\(rejection.file): line \(rejection.line): \(rejection.reason)") }
    for note in output.notes { say(note) }
    events += output.events.count
    rejected += output.rejections.count
    hidden += output.rejections.count(where: \.isHidden)
    outdated += output.outdated
    listed += output.rejections.prefix(Self.listedCount - listed.count)
    for (event, _) in output.events {
      types[event.type, default: 0] += 1
      if event.writing != nil, types[event.type, default: 0] <= Self.samplesOfEachType { samples.append(event) }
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
    if rejected > hidden {
      lines.append(
        "Lines rejected: \(Text.grouped(rejected - hidden)). Correct them and import again; nothing counts twice.")
    }
    return lines
  }

  var sampleLines: [String] {
    samples.map { event in
      let text = event.writing?.text ?? ""
      let shown = (String(text.prefix(100)) + (text.count > 100 ? "…" : "")).json.text()
      return "  \(Self.inUTC(event.id.milliseconds))  \(event.type.rawValue) by \(event.user): \(shown)"
    }
  }

  private static func inUTC(_ milliseconds: Int64) -> String {
    var (seconds, parts) = (time_t(milliseconds / 1000), tm())
    var text = [CChar](repeating: 0, count: 32)
    gmtime_r(&seconds, &parts)
    strftime(&text, text.count, "%Y-%m-%d %H:%M:%S UTC", &parts)
    return String(nullTerminated: text)
  }

  /// `run` is nil if nothing was stored.
  func json(_ plan: ImportPlan, _ run: ImportRun?) -> JSON {
    let rejections: [JSON] = listed.map { ["file": $0.file.json, "line": $0.line.json, "reason": $0.reason.json] }
    let shown: [JSON] = samples.map { event in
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
      "samples": .array(shown),
    ]
  }
}

extension ImportPlan.File {
  var lines: [String] {
    let counts = rows.map { "\($0.type): \(Text.grouped($0.count))" }.joined(separator: ", ")
    let width = min(40, columns.map(\.name.count).max() ?? 0)
    let uses = columns.map { name, use in
      "  \(name)\(String(repeating: " ", count: max(0, width - name.count)))  \(use ?? "not imported")"
    }
    return ["\(name), read as \(format) (\(counts.isEmpty ? "no rows of a known type" : counts))"] + uses
  }

  var json: JSON {
    [
      "file": name.json, "format": format.json, "rows": .object(rows.map { ($0.type, $0.count.json) }),
      "columns": .object(columns.map { ($0.name, $0.use.json) }),
    ]
  }
}

extension ImportPlan.Question {
  var lines: [String] {
    ["\(file): \(text)"]
      + answers.map { "  If \($0.meaning), add: --\($0.option)" + ($0.value.isEmpty ? "" : " \($0.pastedValue)") }
  }

  var json: JSON {
    let options: [JSON] = answers.map {
      ["option": "--\($0.option)".json, "value": $0.value.json, "meaning": $0.meaning.json]
    }
    return ["file": file.json, "question": text.json, "answers": .array(options)]
  }
}

extension ImportPlan.Answer {
  fileprivate var pastedValue: String {
    value.split(separator: "=", omittingEmptySubsequences: false).map { Shell.word(String($0)) }.joined(separator: "=")
  }
}
