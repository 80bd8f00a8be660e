import Primitives

/// What quotes and backslashes mean in a file. One program wrote the whole file, so one dialect holds for all rows.
public enum Dialect: String, CaseIterable, Sendable {
  /// RFC 4180.
  case csv
  /// Each character stands for itself.
  case plain
  /// PostgreSQL's `COPY`, `mysql --batch`, and `INTO OUTFILE` without `ENCLOSED BY`.
  case text
  /// `INTO OUTFILE` with `ENCLOSED BY '"'`.
  case mysql

  var hasQuotes: Bool { self == .csv || self == .mysql }
  var hasEscapes: Bool { self == .text || self == .mysql }

  var explanation: String {
    switch self {
    case .csv: "quotes enclose a field, and a backslash is a backslash"
    case .plain: "quotes and backslashes belong to the texts"
    case .text: "it is the text format of PostgreSQL or MySQL, where a backslash begins an escape"
    case .mysql: "MySQL wrote it with ENCLOSED BY, so that a backslash begins an escape"
    }
  }

  var explanationForJSON: String {
    self == .text ? "PostgreSQL's COPY wrote it, which doubles each backslash" : "it is ordinary JSON"
  }

  /// What a byte means after a backslash. Nil if the databases never write it there.
  func unescaped(_ byte: UInt8, separator: UInt8) -> UInt8? {
    switch (Unicode.Scalar(byte), self) {
    case ("\\", _), ("\n", _), ("\r", _), ("\"", .mysql): byte
    case ("0", _): 0
    case ("b", .text): 0x08
    case ("t", .text): 0x09
    case ("n", .text): 0x0a
    case ("v", .text): 0x0b
    case ("f", .text): 0x0c
    case ("r", .text): 0x0d
    default: byte == separator && self == .text ? byte : nil
    }
  }

  /// What was seen while a file was read in one dialect.
  struct Evidence {
    var isJSON = false
    var hasTabs = false
    /// Whether a JSON array has begun and not ended.
    var hasOpenArray = false
    var hasQuotedHeader = false
    var nulls: Set<CSVRecord.Null> = []
    /// Weaker than `nulls`, because people may have written these.
    var nullsInWords: Set<CSVRecord.Null> = []
    /// The rows that a program of this dialect would not have written.
    var faults = 0
    fileprivate var escapes: Set<UInt8> = []
    fileprivate var hasNeedlessQuotes = false
    fileprivate var content = ContentHash()

    init() {}

    mutating func add(_ cells: [CSVRecord.Cell], _ dialect: Dialect) {
      for cell in cells {
        content.add(cell.bytes)
        content.add(0xff)
        for byte in cell.escapes { escapes.insert(byte) }
        if cell.null == .backslash { nulls.insert(.backslash) }
        if cell.isQuoted, !hasNeedlessQuotes {
          hasNeedlessQuotes = !cell.bytes.contains(where: ",;|\t\r\n\"".utf8.contains)
        }
      }
      if cells.count > 1, cells.contains(where: { isForeign($0, to: dialect) }) { faults += 1 }
    }

    private func isForeign(_ cell: CSVRecord.Cell, to dialect: Dialect) -> Bool {
      let quote = CSVRecord.quote
      if cell.isIrregular { return cell.null == nil }
      if dialect.hasQuotes { return !cell.isQuoted && (!cell.escapes.isEmpty || hasTabs && cell.bytes.contains(quote)) }
      guard cell.bytes.count > 1, cell.bytes.first == quote, cell.bytes.last == quote else { return false }
      return !hasTabs || cell.bytes.dropFirst().dropLast().firstRange(of: [quote, quote]) != nil
    }

    /// Without tabs, only a database leaves out quotes, and it shows itself by `\N` or by escaped separators.
    fileprivate func allows(_ dialect: Dialect) -> Bool {
      if isJSON || dialect.hasQuotes { return true }
      let isOfDatabase = nulls.contains(.backslash) || !escapes.isDisjoint(with: ",;|\n".utf8)
      return !hasQuotedHeader && (hasTabs || dialect == .text && isOfDatabase)
    }
  }

  /// The dialects that fit a file best. Several remain only if they give different texts, and nothing tells them apart.
  static func fitting(_ trials: [(dialect: Dialect, evidence: Evidence)]) -> [Dialect] {
    let allowed = trials.filter { $0.evidence.allows($0.dialect) }
    let fewest = allowed.map(\.evidence.faults).min()
    let best = allowed.filter { $0.evidence.faults == fewest }
    var contents: Set<UInt64> = []
    let distinct = best.filter { contents.insert($0.evidence.content.value).inserted }
    guard distinct.count > 1, let usual = distinct.first else { return distinct.map(\.dialect) }
    guard fewest == 0 else { return distinct.map(\.dialect) }
    for (dialect, evidence) in best where dialect.hasEscapes {
      // CSV can have `\N`, too. So the file must also have the separator or the quotes that the database prefers.
      let isTypical = dialect == .text ? evidence.hasTabs : evidence.hasNeedlessQuotes
      if isTypical, evidence.nulls.contains(.backslash) || evidence.escapes.count >= 3 { return [dialect] }
    }
    let isOrdinary = !usual.evidence.hasTabs && !usual.evidence.hasNeedlessQuotes && usual.evidence.nulls.isEmpty
    return isOrdinary ? [usual.dialect] : distinct.map(\.dialect)
  }
}
