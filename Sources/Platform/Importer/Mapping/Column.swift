import Social

/// A column of one file, or a member of its objects, with what the mapping says about it.
final class Column {
  /// What it means in the rows of one type.
  struct Use {
    var fields: [Field] = []
    var marks: [MarkRule] = []
    /// False if neither the mapping nor the manual says what it means.
    var isMapped = true
  }

  let index: Int
  let name: String
  /// The line in which the file first has it.
  let line: Int
  /// False for an empty cell of the header.
  let hasName: Bool
  let lines: [Mapping.Line]
  /// Whether it says what type a row has.
  let isType: Bool
  /// Whether the members of an object in it are columns of their own.
  let opensObjects: Bool
  var hasMembers: Bool

  init(_ name: String, index: Int, line: Int, hasName: Bool, linesOfFile: [Mapping.Line]) {
    self.name = name
    self.index = index
    self.line = line
    self.hasName = hasName
    lines = linesOfFile.filter { $0.isAbout(column: name) && $0.column != "*" }
    let meanings = Self.decisive(lines, for: name).compactMap(\.meaning)
    let documented = Field(documented: name)
    isType = meanings.isEmpty ? documented == .type : meanings.contains(.field(.type))
    hasMembers = linesOfFile.contains { $0.column.lowercased().hasPrefix(name.lowercased() + ".") }
    opensObjects = hasMembers || meanings.isEmpty && documented != .attachments
  }

  /// Options win over the mapping file, and a line that names more wins over one that names less.
  private static func decisive(_ lines: [Mapping.Line], for name: String) -> [Mapping.Line] {
    func rank(_ line: Mapping.Line) -> Int {
      [line.number == nil, line.column == name, !line.file.isEmpty, line.type != nil].reduce(0) {
        2 * $0 + ($1 ? 1 : 0)
      }
    }
    let stated = lines.filter { $0.meaning != nil }
    let highest = stated.map(rank).max()
    return stated.filter { rank($0) == highest }
  }

  func use(in type: EventType, isAllPublic: Bool) -> Use {
    if isType { return Use() }
    let applying = lines.filter { $0.type == nil || $0.type == type }
    var stated = Self.decisive(applying, for: name)
    if stated.isEmpty, let field = Field(documented: name) { stated = [.init(column: name, meaning: .field(field))] }
    // Values without a meaning belong to the column's marks. If it has none, they filter its rows.
    let lists = applying.filter { $0.meaning == nil && $0.listsValues }
    if !lists.isEmpty, !stated.contains(where: { $0.meaning?.takesValues == true }) {
      stated.append(.init(column: name, meaning: .field(.hidden)))
    }
    var use = Use(isMapped: !stated.isEmpty)
    for line in stated {
      guard let field = line.meaning?.field else { continue }
      if field.isMark {
        use.marks.append(MarkRule(field, column: name, [line] + lists, in: type, isAllPublic: isAllPublic))
      } else {
        use.fields.append(field)
      }
    }
    return use
  }
}

/// The columns that a file has shown so far.
final class Columns {
  private static let maximumCount = 2000

  let file: String
  private(set) var all: [Column] = []
  private let lines: [Mapping.Line]
  private var byName: [String: Column] = [:]

  init(_ file: String, _ lines: [Mapping.Line]) {
    self.file = file
    self.lines = lines.filter { $0.isAbout(file: file) }
  }

  func isKnown(_ name: String) -> Bool { Field(documented: name) != nil || lines.contains { $0.isAbout(column: name) } }

  func named(_ name: String, line: Int, hasName: Bool = true) throws -> Column {
    if let column = byName[name] { return column }
    guard all.count < Self.maximumCount else {
      throw Question(
        file, line: line,
        "it has more than \(Self.maximumCount) columns, such as \(name.quoted). "
          + "If an object has ids as its names, map that object to ignore")
    }
    let column = Column(name, index: all.count, line: line, hasName: hasName, linesOfFile: lines)
    all.append(column)
    byName[name] = column
    return column
  }
}
