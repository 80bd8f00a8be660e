import Social

/// Learns from all rows of a file what its columns are used for, and what the user must explain.
struct FileSurvey {
  /// The rows of one type.
  private final class Table {
    var rows = 0
    var publicRows = 0
    /// By the index of the column.
    var unused: [Int: ColumnValues] = [:]
    /// By the index of the column: the public rows in which it makes an account private. They need no explanation.
    var locks: [Int: Int] = [:]
  }

  private let name: String
  private let columns: FileColumns
  private var tables: [EventType: Table] = [:]
  /// By the index of the column: whether a value of it was used, and whether one was dropped.
  private var fates: [(isUsed: Bool, isDropped: Bool)] = []
  private var reliesOnName = false
  private var hasRowsWithoutType = false
  /// In a file of users, the first value of `type` that is none of ours.
  private var unknownKindOfUser: String?
  /// Whether a user's row has a column that can hide it, or is broken.
  private var mayHideUsers = false
  /// A column such as `account_id`, if a user has another value in it than the row's id.
  private(set) var secondUserID: FileColumn?
  private var firstBroken: (line: Int, reason: String)?
  private var firstBrokenProtection: (line: Int, reason: String)?
  /// Whether a row of an unknown or wrong type may be a hidden user or a block.
  private var mayLoseProtection = false
  private var contradiction: Mark?

  init(_ name: String, _ columns: FileColumns) { (self.name, self.columns) = (name, columns) }

  mutating func add(_ row: Row, _ fields: [Field], line: Int) {
    if firstBrokenProtection == nil, let type = row[.type], isUnsupportedProtection(type, in: row) {
      let advice = "Use block, unfollow or delete, or mark the row of the user or post with is_private or hidden"
      firstBrokenProtection = (line, "type: \(Mistake.quoted(type)) cannot be imported. " + advice)
    }
    if row.mark?.contradictsRule == true { contradiction = contradiction ?? row.mark }
    if !mayLoseProtection { mayLoseProtection = isMistyped(row, fields) }
    guard let type = row.type else {
      hasRowsWithoutType = hasRowsWithoutType || row[.type] == nil
      if columns.usualType == .profile { unknownKindOfUser = unknownKindOfUser ?? row[.type] }
      return
    }
    let table = tables[type] ?? Table()
    if table.rows == 0 { tables[type] = table }
    table.rows += 1
    if row.mark == nil { table.publicRows += 1 }
    if row[.type] == nil { reliesOnName = true }
    if type == .profile, !mayHideUsers { mayHideUsers = fields.contains(where: \.column.canMark) }
    while fates.count < columns.all.count { fates.append((false, false)) }
    for field in fields {
      let column = field.column
      let isRuled = !column.rules.isEmpty && column.publicValues(for: type) != nil
      let isUsed = isRuled || row.mark?.column === column || isUsed(field, in: row, type)
      if type == .profile, isSecondID(field, in: row) { secondUserID = column }
      if isUsed { fates[column.index].isUsed = true }
      if !isUsed, !field.value.isEmpty { fates[column.index].isDropped = true }
      // One value of these says too little: an empty `published`, or a user's `status`.
      let meaning = column.place?.column
      let needsAll =
        meaning == .isPublic || meaning == .state && type == .profile || meaning == .type && columns.givenType != nil
      guard !isUsed || needsAll, !isRuled, row.mark == nil, type.publishes, !column.isIgnored else { continue }
      if field.isNested, column.place != nil { continue }
      if row.locks.contains(where: { $0.column === column }) {
        table.locks[column.index, default: 0] += 1
        continue
      }
      table.unused[column.index, default: ColumnValues()].add(Row.trimmed(field.value))
    }
  }

  /// Notes a line of which not even the user can be read.
  mutating func addBroken(line: Int, _ mistake: Mistake) {
    if let type = columns.type(named: mistake.typeName), type.protects, type != .profile {
      firstBrokenProtection = firstBrokenProtection ?? (line, mistake.reason)
    }
    if let type = mistake.typeName.flatMap(Draft.type) {
      guard type == .profile else { return }
      mayHideUsers = true
    }
    firstBroken = firstBroken ?? (line, mistake.reason)
  }

  /// Whether a type such as `lock` or `post_removed` may hide other rows.
  private func isUnsupportedProtection(_ type: String, in row: Row) -> Bool {
    guard Draft.type(named: type) == nil else { return false }
    // Other questions cover the kinds of users, and the values that `--type` overrides.
    guard row.type == nil && columns.usualType != .profile || EventType(rawValue: type) != nil else { return false }
    if columns.usualType == .block { return true }
    let words = Vocabulary.words(in: type)
    return Vocabulary.protecting.hasAny(of: words + [words.joined()]) || row[.text] == nil && words.last == "private"
  }

  private func isMistyped(_ row: Row, _ fields: [Field]) -> Bool {
    guard row.type?.protects != true, row[.text] == nil, row[.post] == nil, row[.comment] == nil else { return false }
    guard row.type != nil else { return row[.type] == nil || fields.contains(where: \.column.canMark) }
    // A deleted post may have nothing but its id and its author.
    let isContent = [Column.text, .title, .attachments, .post, .shared, .target, .follower].contains(where: row.has)
    guard !isContent, row[.type] == nil, columns.givenType == nil, let mark = row.mark else { return false }
    return mark.weight != .deleted || row.has(.handle) || row.has(.name)
  }

  private func isSecondID(_ field: Field, in row: Row) -> Bool {
    guard let place = field.column.place, place.column == .user, place.rank > 0, !field.isNested, !field.column.isInner,
      field.column.key.hasSuffix("id"), let id = row[.id], !["", id].contains(Row.trimmed(field.value))
    else { return false }
    return field.column.key == "personid" ? row[.user] == nil : row.hasValue(of: place)
  }

  private func isUsed(_ field: Field, in row: Row, _ type: EventType) -> Bool {
    guard let place = field.column.place(for: type) else { return false }
    if place.column.isMark { return true }
    if place.column == .handle, row[.user] ?? row[.follower] == nil { return true }
    // Beside a post's own id, `status_id` is a code.
    if place.column == .post, type == .post, let id = row[.id], row[.post] ?? id != id { return false }
    if place.column == .type, columns.givenType != nil, row[.type].flatMap(Draft.type) == nil { return false }
    return place.column.isUsed(by: type) && (row[place.column] == nil || row.hasValue(of: place))
  }

  // MARK: - Results

  private var sortedTables: [(type: EventType, table: Table)] {
    EventType.allCases.compactMap { type in tables[type].map { (type, $0) } }
  }

  func summary(format: String) -> ImportPlan.File {
    let uses = zip(columns.all, fates).filter { !$0.isInner || $1.isUsed }.map { column, fate -> (String, String?) in
      guard fate.isUsed else { return (column.name, nil) }
      if column.hasGivenTime { return (column.name, "created_at, and hides rows") }
      let meaning = column.place(for: columns.usualType)?.column
      if meaning == .isPrivate, column.rules.isEmpty, column.person != nil || columns.usualType == .profile {
        return (column.name, "makes accounts private")
      }
      return (column.name, meaning?.isMark ?? true ? "hides rows" : meaning == .text ? "text" : meaning?.names[0])
    }
    return ImportPlan.File(name: name, format: format, rows: sortedTables.map { ($0.rowName, $1.rows) }, columns: uses)
  }

  var notes: [String] {
    let outer = zip(columns.all, fates).filter { !$0.0.isInner }
    let groups = [
      ("these fields are not imported: ", outer.filter { !$1.isUsed }),
      ("these fields are imported only from some rows: ", outer.filter { $1.isUsed && $1.isDropped }),
    ]
    var notes = groups.filter { !$1.isEmpty }.map { words, members in
      words + members.map { Mistake.quoted($0.0.name) }.joined(separator: ", ")
    }
    for column in columns.all where ["name", "subject"].contains(column.key) {
      guard let values = tables[.post]?.unused[column.index], values.filled > 0 else { continue }
      notes.append("if \(Mistake.quoted(column.name)) has the titles of posts, add --column \(column.key)=title")
    }
    return notes + [noteOnRowCounts].compactMap(\.self)
  }

  /// No other file refers to a block or a deletion, so only the user can tell that some are missing.
  private var noteOnRowCounts: String? {
    guard tables.count > 1 || tables.keys.contains(where: { $0.protects && $0 != .profile }) else { return nil }
    let counts = sortedTables.map { "\($0.rowName): \($1.rows)" }.joined(separator: ", ")
    return "compare its row counts (\(counts)) with your database. "
      + "If the file was truncated between two lines, what the lost rows hide becomes visible"
  }

  func questions(among others: [FileName]) -> [ImportPlan.Question] {
    let aboutColumns = sortedTables.flatMap { type, table in columns.all.compactMap { question(about: $0, type, table) }
    }
    let aboutFile = [
      questionAboutName(among: others), questionAboutKindOfUser ?? questionAboutType, questionAboutBrokenUser,
      questionAboutBrokenProtection, questionAboutContradiction,
    ]
    return aboutFile.compactMap(\.self) + aboutColumns
  }

  private var questionAboutType: ImportPlan.Question? {
    guard mayLoseProtection, FileName(name).hidingWord == nil else { return nil }
    let hasTarget = columns.all.contains { $0.place?.column == .target }
    let types: [EventType?] = hasTarget ? [.block, .mute, .follow] : [.profile, columns.usualType]
    return ImportPlan.Question(
      file: name, text: "the type of some rows is unclear, and they may hide others",
      answers: types.compactMap { $0?.rowName }.map {
        .init(option: "type", value: "\(name)=\($0)", meaning: "they are \($0)s")
      })
  }

  private var questionAboutBrokenProtection: ImportPlan.Question? {
    firstBrokenProtection.map { .brokenProtection(in: name, line: $0.line, $0.reason) }
  }

  private var questionAboutContradiction: ImportPlan.Question? {
    contradiction.map { mark in
      ImportPlan.Question(
        file: name,
        text: "\(Mistake.quoted(mark.value)) in \(Mistake.quoted(mark.column.name)) means hidden, but is listed as "
          + "public. Remove it from that list. To publish such rows, give the column the meaning “ignore”")
    }
  }

  private func questionAboutName(among others: [FileName]) -> ImportPlan.Question? {
    let fileName = FileName(name)
    if hasRowsWithoutType, let word = fileName.hidingWord {
      return ImportPlan.Question(
        file: name,
        text:
          "\(Mistake.quoted(word)) in its name may mean that it hides rows of other files, which the import cannot apply. "
          + "Mark those rows in their own files, as with a column “removed”, and leave this one out")
    }
    guard columns.givenType == nil, let type = sortedTables.first(where: { $0.publishes && $1.publicRows > 0 })?.type,
      let word = fileName.hidingWord ?? (reliesOnName ? fileName.qualifier(among: others) : nil)
    else { return nil }
    if type == .profile, let target = columns.all.first(where: { $0.place?.column == .target }) {
      let bonds = ["block", "mute", "follow"].sorted { word.hasPrefix($0) && !word.hasPrefix($1) }
      return ImportPlan.Question(
        file: name, text: "its name means users, but \(Mistake.quoted(target.name)) names a second user in each row",
        answers: (bonds + ["user"]).map {
          .init(option: "type", value: "\(name)=\($0)", meaning: "the rows are \($0)s")
        })
    }
    // Without the file, nothing would say that these users' posts are hidden.
    let advice = type == .profile ? "add a column “hidden” with the value true" : "leave the file out"
    return ImportPlan.Question(
      file: name,
      text: "\(Mistake.quoted(word)) in its name may mean that these are no public \(type.rowName)s. If so, \(advice)",
      answers: [.init(option: "type", value: "\(name)=\(type.rowName)", meaning: "everybody may see them")])
  }

  /// Nothing would judge whether these users are hidden, and their posts would be published.
  private var questionAboutKindOfUser: ImportPlan.Question? {
    unknownKindOfUser.map {
      ImportPlan.Question(
        file: name, text: "its name means users, but a row has the unknown type \(Mistake.quoted($0))",
        answers: [.init(option: "type", value: "\(name)=user", meaning: "these rows are users, too")])
    }
  }

  private var questionAboutBrokenUser: ImportPlan.Question? {
    guard let (line, reason) = firstBroken, columns.usualType == .profile || mayHideUsers,
      columns.all.contains(where: \.canMark)
    else {
      return nil
    }
    return ImportPlan.Question(
      file: name, text: "line \(line) may be a hidden user, so it must be corrected or removed: \(reason)")
  }

  private func question(about column: FileColumn, _ type: EventType, _ table: Table) -> ImportPlan.Question? {
    guard let values = table.unused[column.index] else { return nil }
    // In a table with several types, each leaves the others' columns empty.
    if values.filled == 0, tables.count > 1, type != .post { return nil }
    let rows = table.publicRows - table.locks[column.index, default: 0]
    var offers = values.offers(column, type, rows: rows)
    var danger = type == .like ? "some rows are no likes" : "some \(type.rowName)s are hidden"
    if let (id, meant) = columns.reference(describedBy: column, type), let value = values.table(of: meant) {
      offers = [[value]]
      danger = "\(Mistake.quoted(id.name)) is not always a \(meant.rowName)"
    }
    guard !offers.isEmpty else { return nil }
    var choices = offers.map {
      ImportPlan.Answer(
        option: "public", value: "\(type.rowName):\(column.name)=\($0.joined(separator: ","))",
        meaning: values.count(of: $0, rows: rows) == 0
          ? "none of these rows is to be imported" : "only rows with these values are to be imported")
    }
    if type == .profile || column.person != nil, values.isFlag,
      ColumnName(column.name).sense(of: column, type) != .shows
    {
      choices += [
        .init(option: "column", value: "\(column.name)=is_private", meaning: "it marks private accounts"),
        .init(option: "column", value: "\(column.name)=banned", meaning: "it marks banned users"),
      ]
    }
    return ImportPlan.Question(
      file: name,
      text:
        "\(Mistake.quoted(column.name)) may mean that \(danger). Its values: \(values.summary(rows: rows))",
      answers: choices + [.init(option: "column", value: "\(column.name)=ignore", meaning: "the column hides nothing")],
      column: column.name)
  }
}
