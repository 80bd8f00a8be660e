import JSON
import Social

/// Turns the records of one file into rows, and collects what the mapping leaves open.
final class RowMapper {
  /// The columns that rows of one type have had. In JSON, later rows may add some.
  final class Shape {
    let type: EventType
    fileprivate(set) var fields: Set<Field> = []
    fileprivate(set) var marks: [(column: Column, rule: MarkRule)] = []
    fileprivate var uses: [Column.Use?] = []
    fileprivate var hasRows = false

    init(_ type: EventType) { self.type = type }
  }

  let columns: Columns
  private(set) var shapes: [Shape] = []
  /// At most one for each column.
  private(set) var questions: [Question] = []
  /// Whether a mark's column first appeared after other rows, for which it is then `NULL`.
  var hasLateMark = false
  private let settings: FileSettings
  private let isAllPublic: Bool
  private let isPastTime: (String) -> Bool
  private var unlisted: [String: [String]] = [:]
  private var typesByValue: [String: EventType?] = [:]

  init(_ file: String, _ options: ImportOptions, _ times: TimeReader) {
    columns = Columns(file, options.mapping.lines)
    settings = options.settings(of: file)
    isAllPublic = options.mapping.isAllPublic
    // Apps write the start of an epoch or a distant future for “never”.
    let day: Int64 = 86_400_000
    let plausible = 2 * day...options.now + day
    isPastTime = { text in
      TimeSettings.Order.allCases.contains { order in
        var reader = times
        reader.order = order
        return if case .time(let time, _) = reader.read(text) { plausible.contains(time) } else { false }
      }
    }
  }

  /// Nil if the mapping leaves out rows of its type, or has a question about that.
  func row(_ record: Record) throws(Mistake) -> Row? {
    let cells = try record.cells.get()
    guard let type = type(of: cells, line: record.line) else { return nil }
    let shape = shape(of: type)
    var row = Row(type, line: record.line)
    for cell in cells {
      let use = use(of: cell.column, in: shape)
      if !use.isMapped { askForMeaning(of: cell, type: type) }
      for field in use.fields { try set(field, to: cell, in: &row) }
    }
    for (column, rule) in shape.marks {
      let value = cells.first { $0.column === column }.map { text(of: $0, for: rule.field, line: record.line) }
      apply(rule, of: column, to: value, in: &row)
    }
    shape.hasRows = true
    return row
  }

  /// What the last cell of a record means.
  func use(ofLastCellIn record: Record, _ row: Row) -> (use: Column.Use, value: String)? {
    guard let cell = try? record.cells.get().last else { return nil }
    return (use(of: cell.column, in: shape(of: row.type)), cell.value.trimmed)
  }

  private func shape(of type: EventType) -> Shape {
    if let known = shapes.first(where: { $0.type == type }) { return known }
    shapes.append(Shape(type))
    return shape(of: type)
  }

  private func use(of column: Column, in shape: Shape) -> Column.Use {
    while shape.uses.count <= column.index { shape.uses.append(nil) }
    if let known = shape.uses[column.index] { return known }
    let use = column.use(in: shape.type, isAllPublic: isAllPublic)
    shape.uses[column.index] = use
    shape.fields.formUnion(use.fields + use.marks.map(\.field))
    shape.marks += use.marks.map { (column, $0) }
    if shape.hasRows, !use.marks.isEmpty { hasLateMark = true }
    return use
  }

  // MARK: - Types

  private func type(of cells: [Cell], line: Int) -> EventType? {
    guard let cell = cells.first(where: { $0.column.isType && !$0.value.isEmpty }) else {
      if settings.type == nil {
        let answer = Question.Answer("type", "\(columns.file)=post", if: "its rows are posts")
        ask(nil, line: line, "nothing says what type its rows have, such as user, post or follow", [answer])
      }
      return settings.type
    }
    if let known = typesByValue[cell.value] { return known }
    let value = MarkRule.plain(cell.value.trimmed)
    let lines = cell.column.lines
    if lines.flatMap(\.hiddenValues).map(MarkRule.plain).contains(value) { return nil }
    let listing = lines.first { $0.publicValues.map(MarkRule.plain).contains(value) }
    guard let type = listing.flatMap({ $0.type ?? settings.type }) ?? EventType(rowName: value) else {
      let name = cell.column.name
      let answers: [Question.Answer] = [
        .init("public", "post:\(name)=\(cell.value)", if: "such rows are posts"),
        .init("hidden", "\(name)=\(cell.value)", if: "such rows hide nothing, and are to be left out"),
      ]
      ask(cell.column, line: line, "\(cell.value.quoted) is no type of row that can be imported", answers)
      return nil
    }
    typesByValue[cell.value] = type
    return type
  }

  // MARK: - Values

  private func set(_ field: Field, to cell: Cell, in row: inout Row) throws(Mistake) {
    var value = text(of: cell, for: field, line: row.line)
    if field == .parent || field == .shared, value.withoutZeroFraction == "0" { value = "" }
    guard field.belongs(to: row.type) else {
      if !value.isEmpty { askAboutStray(field, in: cell.column, row) }
      return
    }
    if field == .attachments, !value.isEmpty {
      let isJSON = cell.form == .json || cell.form != .jsonString && (try? JSON(parsing: value)) != nil
      if !isJSON { value = value.json.text() }
    } else if cell.form == .json, value.hasPrefix("{") || value.hasPrefix("[") {
      throw Mistake("\(cell.column.name.quoted) must be a string or a number")
    }
    if let other = row[field], !value.isEmpty, other != value {
      let text = "another column also means \(field.title), and has another value. Map one of them differently"
      ask(cell.column, line: row.line, text, [.ignoring(cell.column.name, if: "the other one counts")])
    }
    row.set(field, to: value)
  }

  /// Empty for a missing value.
  private func text(of cell: Cell, for field: Field, line: Int) -> String {
    let text = field == .text ? cell.value : cell.value.trimmed
    switch cell.form {
    case .jsonString: return text
    case .json: return field != .attachments && (text == "[]" || text == "{}") ? "" : text
    case .quoted where field.isWords: return text
    case .quoted, .bare: break
    }
    if text == settings.null { return "" }
    guard text.utf8.count <= 4, text == "NULL" || text == "null" || text == #"\N"# else { return text }
    guard field.isWords else { return "" }
    if settings.null == nil, text != "null" {
      let answers: [Question.Answer] = [
        .init("null", "\(columns.file)=\(text)", if: "it is a missing value"),
        .init("null", "\(columns.file)=empty", if: "it is a text"),
      ]
      ask(cell.column, line: line, "\(text.quoted) can be a text or a missing value", answers)
    }
    return text
  }

  private func apply(_ rule: MarkRule, of column: Column, to cell: String?, in row: inout Row) {
    let isSet = rule.isSet(by: cell, isPastTime: isPastTime)
    let value = cell ?? ""
    guard rule.field.belongs(to: row.type) else {
      if isSet != false, !value.isEmpty { askAboutStray(rule.field, in: column, row) }
      return
    }
    if isSet == nil { askAboutUnlisted(value, of: column, rule.field, in: row) }
    row.note(rule.field, isSet: isSet ?? true, by: column)
  }

  // MARK: - Questions

  private func ask(_ column: Column?, line: Int, _ text: String, _ answers: [Question.Answer]) {
    guard !questions.contains(where: { $0.column == column?.name }) else { return }
    questions.append(Question(columns.file, line: line, column: column?.name, text, answers: answers))
  }

  private func askForMeaning(of cell: Cell, type: EventType) {
    let column = cell.column
    // Such a cell belongs to no column, or to one that is mapped for rows of another type.
    let mayBeEmpty = !column.hasName || column.hasMembers || column.lines.contains { $0.type != nil }
    if mayBeEmpty, cell.value.trimmed.isEmpty { return }
    let answer = Question.Answer.ignoring(column.name, if: "it hides no \(type.rowName) and is not needed")
    ask(column, line: column.line, "the column is not mapped", [answer])
  }

  /// The recipient of a post, for example, may make it a private message.
  private func askAboutStray(_ field: Field, in column: Column, _ row: Row) {
    let type = row.type.rowName
    let answer = Question.Answer.ignoring("\(type):\(column.name)", if: "it hides no \(type) and is not needed")
    ask(column, line: row.line, "the type \(type) has no \(field.title). Map the column differently", [answer])
  }

  private func askAboutUnlisted(_ value: String, of column: Column, _ field: Field, in row: Row) {
    let written = value.isEmpty ? "NULL" : value
    guard case let seen = unlisted[column.name] ?? [], seen.count < 8, !seen.contains(written) else { return }
    unlisted[column.name] = seen + [written]
    let first = seen.first ?? written
    let others = (seen + [written]).dropFirst().map(\.quoted).joined(separator: ", ")
    let text = "\(first.quoted) is listed neither as public nor as hidden" + (seen.isEmpty ? "" : ". Nor are \(others)")
    // An answer about posts must not also apply to the users' column of that name.
    let name = field == .isPrivate && row.type != .profile ? "\(row.type.rowName):\(column.name)" : column.name
    let answers: [Question.Answer] = [
      .init("public", "\(name)=\(first)", if: "it means public"),
      .init("hidden", "\(name)=\(first)", if: "it means \(field.title)"),
    ]
    if !seen.isEmpty, let earlier = questions.firstIndex(where: { $0.column == column.name }) {
      questions[earlier].text = text
    }
    ask(column, line: row.line, text, answers)
  }
}
