import Social

/// A column of one file, or a member of its objects.
final class FileColumn {
  let index: Int
  let name: String
  /// The same for all spellings of the name.
  let key: String
  fileprivate(set) var place: (column: Column, rank: Int)?
  /// Whether it is a member of a nested object, such as `author.locked`.
  let isInner: Bool
  let isIgnored: Bool
  let isTimeOfPublication: Bool
  /// Whether it is an unknown column such as `visible_from`, in which a time in the future hides a post.
  let schedules: Bool
  let rules: [ImportOptions.PublicValues]
  /// The types of the rows in which a column with `rules` was seen, and whether one of them had a public value.
  var ruledTypes: Set<EventType> = []
  private(set) var hadPublicValue = false
  /// Its first values that hid nothing, as `--public` names them.
  private(set) var shownValues: [String] = []
  /// Whether a column such as `published` has given a row its time.
  fileprivate(set) var hasGivenTime = false
  /// For a member of an object that is a user: the column that then has this user's id.
  fileprivate(set) var person: Column?
  /// Its meaning in a user's row, where `name` is no title, and `creator_id` is somebody else.
  private let placeForUsers: (column: Column, rank: Int)?
  private let options: ImportOptions
  private lazy var times = TimeReader(zone: options.zone, order: options.dateOrder)

  init(_ name: String, index: Int, place: (column: Column, rank: Int)?, isInner: Bool, _ options: ImportOptions) {
    let key = ColumnNames.plain(name)
    let rules = options.publicValues.filter { $0.column == key }
    self.name = name
    self.index = index
    self.key = key
    self.isInner = isInner
    self.rules = rules
    self.place = place?.column == .type && !rules.isEmpty ? nil : place
    self.options = options
    isIgnored = options.names.isIgnored(name)
    isTimeOfPublication = place.map { $0.column.names[$0.rank] == "published_at" } ?? false
    schedules = place == nil && !isInner && !isIgnored && ColumnName(name).schedules
    let isOther = place.map { ["creator_id", "person_id"].contains($0.column.names[$0.rank]) } ?? false
    placeForUsers = place?.column == .title ? ColumnNames.usual[name] : isOther ? nil : self.place
  }

  var isWellKnown: Bool { isTimeOfPublication || place?.column.isMark == true }
  var canMark: Bool { !rules.isEmpty || isWellKnown }

  /// Whether an option has given it a meaning such as `is_private`, in which any value that is not false may hide a row.
  var isDeclaredFlag: Bool {
    ColumnNames.usual[name] == nil && [.isPrivate, .withdrawn, .deleted].contains(place?.column)
  }

  fileprivate func noteShown(_ field: Field) {
    hadPublicValue = true
    guard rules.isEmpty, !field.isNested, shownValues.count < 8 else { return }
    let value = Row.trimmed(field.value)
    let written = value.isEmpty ? "NULL" : place?.column == .isPublic && Mark.isTime(value) ? "*" : value
    if !shownValues.contains(written) { shownValues.append(written) }
  }

  func isInTheFuture(_ time: String) -> Bool {
    // Most times begin with a year that is over, and need not be read.
    let earlierYears = 1900..<1970 + options.now / (366 * 86_400_000)
    if Int64(time.prefix(4)).map(earlierYears.contains) == true, Int64(time) == nil { return false }
    return (try? times?.milliseconds(time)).map { $0 > options.now + 5 * 60_000 } ?? false
  }

  /// Whether it is a time at which nothing can have been hidden. Apps write the start of an epoch or a distant future
  /// for “never”, in any format and zone.
  func isPlaceholderTime(_ text: String) -> Bool {
    guard text.count(where: \.isNumber) >= 6, isWellKnown || Vocabulary.looksLikeTime(text) else { return false }
    if text.hasPrefix("-") || text.hasPrefix("9999") { return true }
    guard let time = try? times?.milliseconds(text) else {
      let year = text.split { !$0.isNumber }.prefix(3).first { $0.count == 4 }.flatMap { Int($0) }
      return year.map { !(1971..<2099).contains($0) } ?? false
    }
    let day: Int64 = 86_400_000
    // A column such as `banned_until` has real times in the future.
    let isAboutThePast = place?.column == .deleted || place?.column == .withdrawn && key.hasSuffix("edat")
    return time < 2 * day || isAboutThePast && time > options.now + day
  }

  func place(for type: EventType?) -> (column: Column, rank: Int)? { type == .profile ? placeForUsers : place }

  func publicValues(for type: EventType) -> ImportOptions.PublicValues? {
    rules.first { $0.type == type } ?? rules.first { $0.type == nil }
  }
}

/// The columns of one file. It makes rows of their fields.
final class FileColumns {
  /// Objects may have ids as names. Further unknown names count as one column.
  private static let mostColumns = 5000
  private static let deepest = 4

  let options: ImportOptions
  /// The type that the options name for this file.
  let givenType: EventType?
  /// The type of rows that name none.
  let usualType: EventType?
  private(set) var all: [FileColumn] = []
  private var byName: [String: FileColumn] = [:]
  /// Those that `--public` names.
  private(set) var ruled: [FileColumn] = []

  init(_ file: String, _ options: ImportOptions) {
    self.options = options
    givenType = options.types[file]
    usualType = givenType ?? FileName(file).type
  }

  /// The column that says best whose a row is.
  var ofUser: FileColumn? {
    all.filter { $0.place?.column == .user }.min { $0.place?.rank ?? 0 < $1.place?.rank ?? 0 }
  }

  func named(_ name: String) -> FileColumn { byName[name] ?? add(name, options.names[name], isInner: false) }

  private func add(_ name: String, _ place: (column: Column, rank: Int)?, isInner: Bool) -> FileColumn {
    let name = all.count < Self.mostColumns || place != nil ? name : "further fields"
    if let column = byName[name] { return column }
    let column = FileColumn(name, index: all.count, place: place, isInner: isInner, options)
    all.append(column)
    byName[name] = column
    // Lemmy has a post's title in `name`. Other apps have the author's name there.
    if usualType == .post, byName["creator_id"] != nil, let title = byName["name"], title.place?.column == .name {
      title.place = (.title, 1)
    }
    if !column.rules.isEmpty { ruled.append(column) }
    return column
  }

  /// A type that we do not know may be a private message, so a file's name is not enough to make it a post.
  func type(named name: String?) -> EventType? {
    guard let name else { return usualType }
    return Draft.type(named: name) ?? givenType
  }

  /// For a column such as `likeable_type`: the column `likeable_id`, and what the import takes its values for.
  func reference(describedBy column: FileColumn, _ type: EventType) -> (FileColumn, EventType)? {
    guard type != .profile, type != .post,
      let end = ["type", "typeid", "model", "class", "kind", "table"].first(where: column.key.hasSuffix)
    else { return nil }
    // Django has `content_type` beside `object_id`.
    let stem = column.key.dropLast(end.count)
    guard let id = all.first(where: { $0.key == stem + "id" || stem == "content" && $0.key == "objectid" }) else {
      return nil
    }
    return switch id.place?.column {
    case .post, .shared: (id, .post)
    case .comment where type != .comment, .parent: (id, .comment)
    case .target: (id, .profile)
    default: nil
    }
  }

  /// Adds the members of nested objects to `fields`.
  func row(_ fields: inout [Field]) throws(Mistake) -> Row {
    var row = Row()
    var hasNested = false
    for field in fields {
      if field.isNested {
        hasNested = true
      } else if let place = field.column.place, place.column == .type {
        row.set(place, to: field.value)
      }
    }
    if hasNested { fields += fields.flatMap { members(of: $0, depth: 1) } }
    row.type = type(named: row[.type])
    // In a file of follows or blocks, `user` says what the target is.
    if row.type == .profile, usualType?.hasTarget == true,
      fields.contains(where: { !$0.value.isEmpty && [.target, .follower].contains($0.column.place?.column) })
    {
      row.type = usualType
    }
    for field in fields where !field.isNested {
      guard let place = field.column.place(for: row.type) else { continue }
      if place.column == .isPublic, !field.column.isInner, Mark.isTime(field.value) {
        let time = (Column.time, Column.time.names.count - 2)
        row.set(time, to: field.value)
        if row.hasValue(of: time) { field.column.hasGivenTime = true }
      }
      if place.column.isMark || field.column.isTimeOfPublication && Vocabulary.isFalse(field.value) { continue }
      row.set(place, to: field.value)
    }
    if let type = row.type { row.mark = mark(in: fields, of: type, locks: &row.locks) }
    guard hasNested, row.mark == nil else { return row }
    // An object `user` does no harm beside a `user_id`, and a user's `status` may be the last post.
    for field in fields where field.isNested {
      guard let meaning = field.column.place?.column, ![.state, .title, .path].contains(meaning) else { continue }
      guard meaning.isMark || row[meaning] == nil else { continue }
      // A mistake would lose the lock.
      if let lock = row.locks.first {
        if row.type != .profile { row.mark = lock }
        return row
      }
      throw Mistake("\(Mistake.quoted(field.column.name)) must be a string or a number")
    }
    return row
  }

  /// The weightiest of the row's marks. Of a row about another table, only what it says about its author counts.
  private func mark(in fields: [Field], of type: EventType, locks: inout [Mark]) -> Mark? {
    var weightiest: Mark?
    var (ofAnotherTable, ofPerson): (Mark?, Mark?)
    func judge(_ field: Field) {
      guard let mark = Mark(field, of: type) else { return field.column.noteShown(field) }
      if mark.locksAccount(in: type) { return locks.append(mark) }
      if mark.weight == .unlisted, reference(describedBy: mark.column, type) != nil { ofAnotherTable = mark }
      if mark.column.person != nil { ofPerson = mark }
      if weightiest.map({ $0.weight < mark.weight }) ?? true { weightiest = mark }
    }
    for field in fields where field.column.canMark || field.column.schedules { judge(field) }
    for column in ruled {
      if fields.contains(where: { $0.column === column }) {
        column.ruledTypes.insert(type)
      } else if column.ruledTypes.contains(type) {
        judge(Field(column: column, value: ""))
      }
    }
    return ofAnotherTable == nil ? weightiest : ofPerson ?? ofAnotherTable
  }

  /// The APIs of social networks give the whole author with each post. Its id and its marks count for the row.
  private func members(of field: Field, depth: Int) -> [Field] {
    let outer = field.column.place
    guard field.isNested, depth <= Self.deepest, !field.column.isIgnored, outer?.column != .state else { return [] }
    let person =
      field.column.person ?? outer.flatMap { [.user, .follower, .target].contains($0.column) ? $0.column : nil }
    func place(of name: String, _ path: String) -> (column: Column, rank: Int)? {
      guard let outer, [.user, .follower, .target].contains(outer.column), !options.names.isIgnored(path),
        let inner = options.names[name] ?? options.names[path].flatMap({ $0.column.isMark ? $0 : nil })
      else { return nil }
      if inner.column == .id, inner.rank == 0 { return outer }
      return inner.column.isMark && inner.column != .state ? inner : nil
    }
    var found: [Field] = []
    try? Array(field.value.utf8).withUnsafeBufferPointer { bytes in
      try JSONMembers.each(in: bytes) { name, value, isString in
        let path = field.column.name + "." + (name.count(where: \.isNumber) > 2 ? "*" : name)
        let column = byName[path] ?? add(path, place(of: name, path), isInner: true)
        column.person = person
        let member = JSONRows.field(column, value, isString: isString)
        found += [member] + members(of: member, depth: depth + 1)
      }
    }
    return found
  }
}
