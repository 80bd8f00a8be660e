/// Splits the input of `produce` into records. It never decodes or converts the bytes of a key or a value.
package struct RecordInput {
  package enum Form {
    case json(JSONLines)
    /// Each line has a key, this delimiter and a value. A line without it is only a value, as with `kcat -K`.
    case keyed(delimiter: [UInt8])
    case values
    case format(RecordFormat)
  }

  private let form: Form
  /// Whether the input is lines of text, whose byte order mark and line endings belong to no record.
  private let isText: Bool
  private var lines = WholeLines()
  private var lineNumber = 0
  private var endsLinesWithReturn = false
  private var objects = JSONLines(allowsMissingValue: false)
  private var reader: RecordReader?

  /// - Parameter isBinary: whether every byte counts, also in a format of lines.
  package init(_ form: Form, isBinary: Bool) throws(RecordInputError) {
    self.form = form
    var isText = !isBinary
    switch form {
    case .json(let objects): self.objects = objects
    case .keyed(let delimiter):
      guard !delimiter.isEmpty else { throw RecordInputError(reason: "the key delimiter is empty") }
    case .values: break
    case .format(let format):
      isText = isText && format.isLines
      reader = try RecordReader(format, keepsFieldsInRecords: !isBinary)
    }
    self.isText = isText
  }

  /// How many bytes it holds of a record that has not ended.
  package var unfinishedBytes: Int { lines.rest.count + (reader?.unreadBytes ?? 0) }

  /// The records that this chunk completes. An empty chunk ends the input.
  package mutating func records(_ chunk: [UInt8]) throws(RecordInputError) -> [RecordFields] {
    var records: [RecordFields] = []
    if reader != nil, !isText {
      reader?.add(chunk)
    } else {
      if isText, chunk.isEmpty, lineNumber == 0, lines.rest.dropLast().contains(0x0D) {
        throw RecordInputError(
          reason: "its lines end with CR alone. Convert them with tr '\\r' '\\n', or add --binary to send one record")
      }
      for line in lines.add(chunk) {
        lineNumber += 1
        if let record = try record(in: isText ? content(of: line) : line) { records.append(record) }
      }
    }
    if chunk.isEmpty { reader?.end() }
    while let record = try reader?.next() { records.append(record) }
    return records
  }

  /// A carriage return ends a line only if the first line has one, so values that `consume` has printed keep theirs.
  private mutating func content(of line: [UInt8]) -> [UInt8] {
    var line = line
    if lineNumber == 1 {
      if line.starts(with: JSONLines.byteOrderMark) { line.removeFirst(JSONLines.byteOrderMark.count) }
      endsLinesWithReturn = line.last == 0x0D
    }
    if endsLinesWithReturn, line.last == 0x0D { line.removeLast() }
    return line
  }

  /// Nil if the line is skipped, or goes to the reader of a format.
  private mutating func record(in line: [UInt8]) throws(RecordInputError) -> RecordFields? {
    var record = RecordFields()
    switch form {
    case .json: return try objects.record(in: line, number: lineNumber, isText: isText)
    case .values: record.value = line
    case .keyed(let delimiter):
      let place = line.firstIndex(ofBytes: delimiter, from: 0)
      record.key = place.map { Array(line[..<$0]) }
      record.value = place.map { Array(line[($0 + delimiter.count)...]) } ?? line
    case .format:
      reader?.add(line)
      reader?.add([0x0A])
      return nil
    }
    return record
  }
}
