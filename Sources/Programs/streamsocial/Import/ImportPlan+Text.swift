import CommandLineTool
import Importer
import JSON
import Primitives

extension ImportPlan {
  /// What the user must do next.
  var closingLines: [String] {
    guard questions.isEmpty else {
      var lines = questions.flatMap(\.lines)
      if questions.contains(where: { $0.answers.contains { $0.option == "column" } }) {
        lines.append("To answer for all columns in one file, draft a mapping with --write-columns columns.csv.")
      }
      return lines + ["Nothing was stored. Settle the points above, and run the command again."]
    }
    guard keptHidden > 0 else { return [] }
    return [
      "Accounts that the files now show as public: \(Text.grouped(keptHidden)). An import ends no lock or suspension. "
        + "To publish an account, send the gateway an unlock or an unsuspend."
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
    return ["\(name) (\(counts.isEmpty ? "no rows" : counts))"] + uses
  }

  var json: JSON {
    [
      "file": name.json, "rows": .object(rows.map { ($0.type, $0.count.json) }),
      "columns": .object(columns.map { ($0.name, $0.use.json) }),
    ]
  }
}

extension Question {
  var lines: [String] {
    [description]
      + answers.map { "  If \($0.meaning), add: --\($0.option)" + ($0.value.isEmpty ? "" : " \($0.pastedValue)") }
  }

  var json: JSON {
    let options: [JSON] = answers.map {
      ["option": "--\($0.option)".json, "value": $0.value.json, "meaning": $0.meaning.json]
    }
    return [
      "file": file.json, "line": line.json, "column": column.json, "question": text.json, "answers": .array(options),
    ]
  }
}

extension Question.Answer {
  fileprivate var pastedValue: String {
    value.split(separator: "=", omittingEmptySubsequences: false).map { Shell.word(String($0)) }.joined(separator: "=")
  }
}
