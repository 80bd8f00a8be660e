/// What an import has learned from reading all its files, before it writes anything.
package struct ImportPlan: Sendable {
  package struct File: Sendable {
    package var name: String
    package var rows: [(type: String, count: Int)]
    /// `use` is nil for a column that is not imported.
    package var columns: [(name: String, use: String?)]
  }

  package var files: [File] = []
  package var questions: [Question] = []
  /// What people should know about this import.
  package var notes: [String] = []
  /// The number of accounts that stay locked or suspended, although the files show them as public.
  package var keptHidden = 0
  /// Whether the last import had the same files and options, and has stored all their events.
  package var isAlreadyStored = false
}

/// Something that the user must state or correct before anything is stored.
package struct Question: Error, CustomStringConvertible, Sendable {
  /// An option that would answer it.
  package struct Answer: Sendable {
    package var option: String
    /// Empty for a flag.
    package var value: String
    package var meaning: String

    init(_ option: String, _ value: String = "", if meaning: String) {
      self.option = option
      self.value = value
      self.meaning = meaning
    }

    static func ignoring(_ column: String, if meaning: String) -> Answer {
      Answer("column", "\(column)=ignore", if: meaning)
    }
  }

  /// Nil if it is about the whole import.
  package var file: String?
  package var line: Int?
  package var column: String?
  package var text: String
  package var answers: [Answer]

  init(_ file: String?, line: Int? = nil, column: String? = nil, _ text: String, answers: [Answer] = []) {
    self.file = file
    self.line = line
    self.column = column
    self.text = text
    self.answers = answers
  }

  /// `posts.csv: line 3: “review”: …`.
  package var description: String {
    [file, line.map { "line \($0)" }, column?.quoted, text].compactMap(\.self).joined(separator: ": ")
  }
}

/// A reason why the import cannot go on.
package struct ImportFailure: Error, CustomStringConvertible {
  package var description: String

  init(_ description: String) { self.description = description }
}
