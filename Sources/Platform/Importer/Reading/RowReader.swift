/// A file that can be read several times.
public struct ImportSource {
  public var name: String
  /// Some bytes from an offset on. None at the end.
  public var read: (Int) throws -> [UInt8]
  /// When the file was last changed, in Unix milliseconds. Without it, the file counts as new.
  package var modified: Int64?

  public init(name: String, read: @escaping (Int) throws -> [UInt8]) { (self.name, self.read) = (name, read) }
}

/// One value of a row as the file has it. A missing value is empty.
struct Field {
  let column: FileColumn
  let value: String
  /// Whether the value is a JSON object or array.
  var isNested = false
}

/// Finds the rows in a file's text, which arrives in pieces.
protocol RowSplitter {
  /// Calls `take` with each complete row at the start of `text`, and the number of its first line. Returns how many
  /// bytes it has used. Throws if the whole file is wrong.
  mutating func split(
    _ text: UnsafeBufferPointer<UInt8>, isEnd: Bool, _ take: (Int, Result<[Field], Mistake>) -> Void
  ) throws(Mistake) -> Int
  var evidence: Dialect.Evidence { get }
}

extension RowSplitter {
  /// Longer rows are rejected without being held in memory.
  static var longestRow: Int { 1 << 20 }
}

/// Reads a file once, from its start to its end.
final class RowReader {
  let layout: Layout
  private let columns: FileColumns
  private var file: SavedFile
  private var splitter: (any RowSplitter)?
  private var brokenRows = 0

  init(_ source: ImportSource, _ columns: FileColumns, _ layout: Layout) {
    self.columns = columns
    self.layout = layout
    file = SavedFile(source, returns: layout.returns)
  }

  var evidence: Dialect.Evidence {
    var evidence = splitter?.evidence ?? Dialect.Evidence()
    evidence.faults += brokenRows
    return evidence
  }

  /// The rows of the next piece. Nil after the last.
  func next() throws -> [(line: Int, fields: Result<[Field], Mistake>)]? {
    guard !file.isAtEnd else { return nil }
    try file.advance()
    if splitter == nil {
      let json = JSONRows(ifItFits: file.text, columns, hasEscapes: layout.dialect == .text)
      splitter = json ?? CSVRows(columns, layout) as any RowSplitter
    }
    var rows: [(line: Int, fields: Result<[Field], Mistake>)] = []
    let isEnd = file.isAtEnd
    let used = try file.text.withUnsafeBufferPointer { bytes throws(Mistake) in
      try splitter?.split(bytes, isEnd: isEnd) { rows.append(($0, $1)) }
    }
    file.text.removeFirst(used ?? 0)
    for case (_, .failure) in rows { brokenRows += 1 }
    return rows
  }
}
