/// How a file is written.
struct Layout {
  var dialect = Dialect.csv
  var returns = SavedFile.Returns.stay
  /// The names of the columns, if the file has none.
  var header: [String]?
  private(set) var endsWithLineBreak = true
  /// The spellings of missing values outside of texts.
  var nulls: Set<CSVRecord.Null> = []
  /// Whether the file is read only to see how well the dialect fits.
  var isOnTrial = false
  /// Other dialects that fit as well, but give other texts.
  var rivals: [Dialect] = []

  /// A dialect with so many more faults than another is not tried to the end.
  private static let hopelessFaults = 100

  /// Nil if the file is empty.
  init?(of source: ImportSource, _ options: ImportOptions) throws {
    var file = SavedFile(source, returns: .stay)
    var signs = Signs()
    while !file.isAtEnd {
      try file.advance()
      signs.add(file.text)
      file.text = []
    }
    guard signs.hasContent else { return nil }
    endsWithLineBreak = signs.endsWithLineBreak
    header = options.headers[source.name]
    returns = signs.returns(hasHeader: header == nil)
    if let given = options.dialects[source.name] {
      dialect = given
    } else if signs.hasEscape || signs.hasQuote {
      try chooseDialect(source, FileColumns(source.name, options), signs)
    }
  }

  private mutating func chooseDialect(_ source: ImportSource, _ columns: FileColumns, _ signs: Signs) throws {
    var trial = self
    trial.isOnTrial = true
    let start = RowReader(source, columns, trial)
    _ = try start.next()
    var dialects: [Dialect] = start.evidence.hasTabs ? Dialect.allCases : signs.hasEscape ? [.csv, .text, .mysql] : []
    if start.evidence.isJSON { dialects = signs.hasEscape && !signs.hasSingleBackslash ? [.csv, .text] : [] }
    var readers = dialects.map { dialect in
      trial.dialect = dialect
      return RowReader(source, columns, trial)
    }
    while readers.count > 1, try !readers.compactMap({ try $0.next() }).isEmpty {
      let fewest = readers.map(\.evidence.faults).min() ?? 0
      readers.removeAll { $0.evidence.faults > 2 * fewest + Self.hopelessFaults }
    }
    let fitting = Dialect.fitting(readers.map { ($0.layout.dialect, $0.evidence) })
    dialect = fitting.first ?? .csv
    rivals = Array(fitting.dropFirst())
    // It is valid JSON both as it is and with half of its backslashes.
    if start.evidence.isJSON, readers.count(where: { $0.evidence.faults == 0 }) == 2 {
      dialect = .csv
      rivals = [.text]
    }
  }
}

/// The characters in a file that dialects disagree on. Without them, no dialect has to be tried.
private struct Signs {
  var hasContent = false
  var hasQuote = false
  /// A backslash that is not part of `\N`.
  var hasEscape = false
  var hasSingleBackslash = false
  private var hasLineFeed = false
  private var hasBareLineFeed = false
  private var beginsWithBareReturn = false
  private var isAfterBackslash = false
  private var previous: UInt8 = 0

  var endsWithLineBreak: Bool { previous == 0x0a || previous == 0x0d }

  /// Without a header, the first carriage return may be in a text.
  func returns(hasHeader: Bool) -> SavedFile.Returns {
    beginsWithBareReturn && (hasHeader || !hasLineFeed) ? .endLines : hasBareLineFeed ? .stay : .goBeforeLineFeeds
  }

  mutating func add(_ text: [UInt8]) {
    for byte in text {
      if isAfterBackslash, byte != UInt8(ascii: "N") { hasEscape = true }
      if isAfterBackslash, byte != CSVRecord.backslash { hasSingleBackslash = true }
      isAfterBackslash = byte == CSVRecord.backslash && !isAfterBackslash
      if byte == 0x0a { (hasLineFeed, hasBareLineFeed) = (true, hasBareLineFeed || previous != 0x0d) }
      if previous == 0x0d, !hasLineFeed { beginsWithBareReturn = true }
      if byte == CSVRecord.quote { hasQuote = true }
      if byte > 0x20 { hasContent = true }
      previous = byte
    }
  }
}
