import Libc
import Social

/// What the user has stated about columns: in the file of `--columns`, and with `--column`, `--public` and `--hidden`.
package struct Mapping: Sendable {
  enum Meaning: Equatable, Sendable {
    case field(Field)
    case ignore
    /// The type of a file's rows.
    case rows(EventType)
    case allPublic

    var field: Field? { if case .field(let field) = self { field } else { nil } }
    var takesValues: Bool { field?.isMark == true || field == .type }
  }

  struct Line: Sendable {
    /// A name or a pattern. Empty for all files.
    var file = ""
    var column: String
    /// Nil if the line only lists values, or is not answered yet.
    var meaning: Meaning?
    /// The rows to which it applies. Nil for all.
    var type: EventType?
    var publicValues: [String] = []
    var hiddenValues: [String] = []
    /// Its line in the mapping file. Nil for an option.
    var number: Int?

    var listsValues: Bool { !publicValues.isEmpty || !hiddenValues.isEmpty }

    /// Whether the import would differ if its column were missing.
    var needsColumn: Bool { meaning?.field != nil || listsValues }

    func isAbout(column name: String) -> Bool { column.columnKey == name.columnKey }

    /// The next export may be in another folder.
    func isAbout(file path: String) -> Bool {
      let pattern = file.lowercased()
      let names = [path.lowercased(), path.lastPathStep.lowercased()]
      return file.isEmpty || names.contains { $0 == pattern || fnmatch(pattern, $0, 0) == 0 }
    }
  }

  /// The name of the mapping file, for messages.
  var name = ""
  var lines: [Line] = []

  package init() {}

  var isAllPublic: Bool { lines.contains { $0.meaning == .allPublic } }

  func type(ofRowsIn file: String) -> EventType? {
    for line in lines where line.isAbout(file: file) {
      if case .rows(let type) = line.meaning { return type }
    }
    return nil
  }

  package mutating func stateAllPublic() { lines.append(Line(column: "*", meaning: .allPublic)) }

  /// Adds a `--column`. False if there is no such meaning.
  package mutating func state(_ column: String, means name: String) -> Bool {
    guard let meaning = Self.meaning(ofColumn: name) else { return false }
    var line = Self.line(forOption: column)
    line.meaning = meaning
    lines.append(line)
    return true
  }

  /// Adds a `--public` or a `--hidden`.
  package mutating func list(_ values: String, of column: String, arePublic: Bool) {
    var line = Self.line(forOption: column)
    line.publicValues = arePublic ? Self.values(in: values) : []
    line.hiddenValues = arePublic ? [] : Self.values(in: values)
    lines.append(line)
  }

  /// `like:score` means only rows of likes.
  private static func line(forOption column: String) -> Line {
    let parts = column.split(separator: ":", maxSplits: 1).map(String.init)
    guard parts.count == 2, let type = EventType(rowName: parts[0]) else { return Line(column: column) }
    return Line(column: parts[1], type: type)
  }

  static func meaning(ofColumn name: String) -> Meaning? {
    name.lowercased() == "ignore" ? .ignore : Field(documented: name).map(Meaning.field)
  }

  static func values(in list: String) -> [String] { list.split(separator: ",").map { String($0).trimmed } }
}
