/// One value as the file has it. A missing value is empty.
struct Cell {
  enum Form {
    /// A table's cell without quotes, which may be a word for a missing value.
    case bare
    case quoted
    case jsonString
    /// The text of any other JSON value.
    case json
  }

  let column: Column
  let value: String
  let form: Form
}

/// A row of a table or a JSON object, before the mapping has given it a meaning.
struct Record {
  /// Longer records are refused without being held in memory.
  static let maximumBytes = 1 << 20

  /// The first of its lines.
  let line: Int
  let cells: Result<[Cell], Mistake>
  /// Whether the file ends in its last cell, which may then be cut short.
  var isUnterminated = false
}

/// Finds the records in a text that arrives in pieces. Throws a `Question` if the whole file cannot be read.
protocol RecordSplitter: AnyObject {
  func split(_ piece: [UInt8], isLast: Bool) throws -> [Record]
}

/// Reads a file once, from its start to its end.
final class RecordReader {
  private let columns: Columns
  private let settings: FileSettings
  private var file: TextFile
  private var splitter: (any RecordSplitter)?

  init(_ source: ImportSource, _ settings: FileSettings, _ columns: Columns) {
    self.columns = columns
    self.settings = settings
    file = TextFile(source)
  }

  var isJSON: Bool { splitter is JSONSplitter }

  /// A hash of the bytes so far.
  var digest: UInt64 { file.digest.value }

  /// The records of the next piece. Nil after the last.
  func next() throws -> [Record]? {
    guard !file.isAtEnd else { return nil }
    let piece = try file.next()
    if splitter == nil {
      splitter = JSONSplitter(ifItBegins: piece, settings.format, columns)
    }
    if splitter == nil {
      splitter = try TableSplitter(TableHeader(in: piece, names: settings.header, columns), settings, columns)
    }
    return try splitter?.split(piece, isLast: file.isAtEnd)
  }

  func eachRecord(_ body: (Record) throws -> Void) throws {
    while let records = try next() { try records.forEach(body) }
  }
}
