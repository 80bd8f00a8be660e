import JSON
import Social

/// Reads JSON lines, or objects that are spread over lines, also in one array.
struct JSONRows: RowSplitter {
  /// With one object in each line, a mistake in one cannot affect the next.
  private let isByLine: Bool
  private let columns: FileColumns
  private var line = 1
  /// Whether the rest of a line is skipped, because it is too long.
  private var isSkipping = false
  private(set) var evidence = Dialect.Evidence()
  /// PostgreSQL's `COPY` doubles each backslash, also in JSON.
  private let hasEscapes: Bool

  /// Nil if the text does not begin like JSON.
  init?(ifItFits start: [UInt8], _ columns: FileColumns, hasEscapes: Bool) {
    self.columns = columns
    self.hasEscapes = hasEscapes
    evidence.isJSON = true
    let lines = start.prefix(4096).split(separator: 0x0a).map { $0.filter { $0 > 0x20 } }.filter { !$0.isEmpty }
    guard let first = lines.first else { return nil }
    let isArray = first == Array("[".utf8) || first.starts(with: "[{".utf8) || first == Array("[]".utf8)
    isByLine = !isArray && first != Array("{".utf8)
    guard !isByLine || lines.prefix(5).contains(where: { $0.first == UInt8(ascii: "{") }) else { return nil }
  }

  mutating func split(
    _ text: UnsafeBufferPointer<UInt8>, isEnd: Bool, _ take: (Int, Result<[Field], Mistake>) -> Void
  ) throws(Mistake) -> Int {
    var start = 0
    while start < text.count {
      if isSkipping && text[start] != 0x0a || text[start] <= 0x20 || !isByLine && "[],".utf8.contains(text[start]) {
        if text[start] == 0x0a { (line, isSkipping) = (line + 1, false) }
        if !isByLine, "[]".utf8.contains(text[start]) { evidence.hasOpenArray = text[start] == UInt8(ascii: "[") }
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
      take(line, hasEscapes ? Self.halvingBackslashes(bytes).withUnsafeBufferPointer { fields($0) } : fields(bytes))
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

  private static func halvingBackslashes(_ bytes: UnsafeBufferPointer<UInt8>) -> [UInt8] {
    var isFirst = false
    return bytes.filter { byte in
      isFirst = byte == UInt8(ascii: "\\") && !isFirst
      return !isFirst
    }
  }

  private func fields(_ bytes: UnsafeBufferPointer<UInt8>) -> Result<[Field], Mistake> {
    var fields: [Field] = []
    fields.reserveCapacity(8)
    do throws(EventError) {
      try JSONMembers.each(in: bytes) { name, value, isString in
        fields.append(Self.field(columns.named(name), value, isString: isString))
      }
    } catch {
      var mistake = Mistake(error.description)
      mistake.typeName = fields.first { $0.column.place?.column == .type }?.value
      return .failure(mistake)
    }
    return .success(fields)
  }

  static func field(_ column: FileColumn, _ value: String, isString: Bool) -> Field {
    guard isString || value != "null" else { return Field(column: column, value: "") }
    if column.place?.column == .attachments {
      return Field(column: column, value: isString ? value.json.text() : value)
    }
    guard !isString, value.hasPrefix("{") || value.hasPrefix("[") else { return Field(column: column, value: value) }
    if value == "[]" { return Field(column: column, value: "") }
    let inner = value.utf8.count < 200 ? (try? JSON(parsing: value)).flatMap(unwrapped) : nil
    return Field(column: column, value: inner ?? value, isNested: inner == nil)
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
}
