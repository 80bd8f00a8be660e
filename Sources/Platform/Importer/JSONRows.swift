import JSON
import Social

/// Reads JSON lines, or objects that are spread over lines, also in one array.
struct JSONRows: RowSplitter {
  /// With one object in each line, a mistake in one cannot affect the next.
  private let isByLine: Bool
  private let names: ColumnNames
  private var line = 1
  /// Whether the rest of a line is skipped, because it is too long.
  private var isSkipping = false
  /// Names repeat in every row.
  private var columns: [String: (column: Column, rank: Int)?] = [:]

  var notes: [String] { Self.note(ignoring: columns.filter { $0.value == nil }.keys.sorted().prefix(20)) }

  /// Nil if the text does not begin like JSON.
  init?(ifItFits start: [UInt8], _ names: ColumnNames) {
    self.names = names
    let lines = start.prefix(4096).split(separator: 0x0a).map { $0.filter { $0 > 0x20 } }.filter { !$0.isEmpty }
    guard let first = lines.first else { return nil }
    let isArray = first == Array("[".utf8) || first.starts(with: "[{".utf8) || first == Array("[]".utf8)
    isByLine = !isArray && first != Array("{".utf8)
    guard !isByLine || lines.prefix(5).contains(where: { $0.first == UInt8(ascii: "{") }) else { return nil }
  }

  mutating func split(
    _ text: UnsafeBufferPointer<UInt8>, isEnd: Bool, _ take: (Int, Result<Row, Mistake>) -> Void
  ) throws(Mistake) -> Int {
    var start = 0
    while start < text.count {
      if isSkipping && text[start] != 0x0a || text[start] <= 0x20 || !isByLine && "[],".utf8.contains(text[start]) {
        if text[start] == 0x0a { (line, isSkipping) = (line + 1, false) }
        start += 1
        continue
      }
      guard let end = end(ofRowAt: start, in: text) ?? (isEnd ? text.count : nil) else {
        guard text.count - start > Self.longestRow else { break }
        guard isByLine else { throw Mistake("the object in line \(line) does not end; a bracket or quote is missing") }
        take(line, .failure(Mistake("it has more than 1 MiB")))
        isSkipping = true
        continue
      }
      let bytes = UnsafeBufferPointer(rebasing: text[start..<end])
      take(line, row(bytes))
      if !isByLine { line += bytes.count { $0 == 0x0a } }
      start = end
    }
    return start
  }

  private func end(ofRowAt start: Int, in text: UnsafeBufferPointer<UInt8>) -> Int? {
    guard !isByLine, text[start] == UInt8(ascii: "{") else { return text[start...].firstIndex(of: 0x0a) }
    var brackets = BracketCounter()
    return text[start...].firstIndex { !brackets.isOutside($0) && brackets.depth == 0 }.map { $0 + 1 }
  }

  private mutating func row(_ bytes: UnsafeBufferPointer<UInt8>) -> Result<Row, Mistake> {
    var row = Row()
    var nested: [Column: String] = [:]
    do throws(EventError) {
      try JSONMembers.each(in: bytes) { name, value, isString in
        guard let place = column(name) else { return }
        guard isString || value != "null" else { return row.set(place, to: "") }
        if place.column == .attachments { return row.set(place, to: isString ? value.json.text() : value) }
        let isNested = !isString && (value.hasPrefix("{") || value.hasPrefix("["))
        guard isNested else { return row.set(place, to: value) }
        if value.utf8.count < 200, let inner = (try? JSON(parsing: value)).flatMap(Self.unwrapped) {
          return row.set(place, to: inner)
        }
        if [.user, .follower, .target].contains(place.column), let id = id(ofUser: value) {
          return row.set(place, to: id)
        }
        // A user's `status` may be the last post.
        if place.column != .state, value != "[]" { nested[place.column] = name }
      }
    } catch { return .failure(Mistake(error.description)) }
    // An object `user` does no harm beside a `user_id`. A private user's row must get through, to withhold the others.
    guard row[.withdrawn] == nil, let name = nested.filter({ row[$0.key] == nil }).values.min() else {
      return .success(row)
    }
    return .failure(Mistake("\(Mistake.quoted(name)) must be a string or a number"))
  }

  /// The APIs of social networks give the whole author with each post. One that may be private is not taken.
  private func id(ofUser object: String) -> String? {
    var user = Row()
    try? Array(object.utf8).withUnsafeBufferPointer { bytes in
      try JSONMembers.each(in: bytes) { name, value, _ in
        if let place = names[name], value != "null", !value.hasPrefix("{") { user.set(place, to: value) }
      }
    }
    return user[.withdrawn] ?? user.audience == nil ? user[.id] : nil
  }

  /// MongoDB writes ids and times as `{"$oid": "…"}` and `{"$date": {"$numberLong": "…"}}`, and Firestore times with `_seconds`.
  private static func unwrapped(_ json: JSON) -> String? {
    if let seconds = json["_seconds"]?.integer, (0..<1 << 40).contains(seconds) {
      return "\(seconds * 1000 + (json["_nanoseconds"]?.integer ?? 0) / 1_000_000)"
    }
    guard case .object(let members) = json, members.count == 1, members[0].0.hasPrefix("$") else { return nil }
    let value = members[0].1
    return value.string ?? value.integer.map { "\($0)" } ?? unwrapped(value)
  }

  private mutating func column(_ name: String) -> (column: Column, rank: Int)? {
    if let known = columns[name] { return known }
    let column = names[name]
    if columns.count < 1000 { columns[name] = .some(column) }
    return column
  }
}
