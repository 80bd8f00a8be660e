import Social

/// A file of an import, with what can be known only from all its rows.
final class ImportFile {
  let source: ImportSource
  let settings: FileSettings
  let mapper: RowMapper
  var times: TimeReader
  var isJSON = false
  var digest: UInt64 = 0
  /// The number of rows of each type, in the order of their first rows.
  var counts: [(type: EventType, count: Int)] = []
  /// The types that have a row which is not hidden.
  var liveTypes: [EventType] = []
  var hasMarkedRows = false
  /// The last row, if the file ends in an id that may be cut short.
  var rowWithOpenID: Row?
  private let now: Int64

  init(_ source: ImportSource, _ options: ImportOptions, _ times: TimeReader) {
    self.source = source
    self.times = times
    settings = options.settings(of: source.name)
    mapper = RowMapper(source.name, options, times)
    now = options.now
  }

  var name: String { source.name }

  func has(_ type: EventType) -> Bool { counts.contains { $0.type == type } }

  func has(_ field: Field) -> Bool { mapper.shapes.contains { $0.fields.contains(field) } }

  /// Whether a row without attachments means that its post has none. JSON leaves empty members out.
  var statesAttachments: Bool { isJSON || has(Field.attachments) }

  func reader() -> RecordReader { RecordReader(source, settings, mapper.columns) }

  /// Reads the well-formed rows again.
  func eachRow(_ body: (Row) throws -> Void) throws {
    try reader().eachRecord { record in
      if let row = try? mapper.row(record) { try body(row) }
    }
  }

  func draft(_ row: Row) throws(Mistake) -> Draft { try Draft(row, isJSON: isJSON) }

  /// Unix milliseconds. Nil if the row has no time.
  func time(of row: Row) throws(Mistake) -> Int64? {
    guard let text = row.writtenTime else { return nil }
    guard case .time(let time, _) = times.read(text) else {
      throw Mistake(
        "created_at: \(text.quoted) is no time that can be read. Write it like 2021-03-05 15:04:05, "
          + "or state its format with --dates and --date-language")
    }
    return max(0, time)
  }

  /// The id of the row's event.
  func id(of draft: Draft) throws(Mistake) -> EventID {
    let time = try time(of: draft.row)
    if time == nil, draft.needsTime { throw Mistake("created_at: is missing") }
    let id = draft.id(at: time)
    if id.milliseconds > now + 5 * 60_000 { throw Mistake("created_at: is in the future. Is --time-zone right?") }
    return id
  }

  var summary: ImportPlan.File {
    let columns = mapper.columns.all.map { column in
      let fields = mapper.shapes.flatMap { shape in
        let use = column.use(in: shape.type, isAllPublic: false)
        return (use.fields + use.marks.map(\.field)).filter { $0.belongs(to: shape.type) }
      }
      let titles = Field.allCases.filter { fields.contains($0) || $0 == .type && column.isType }.map(\.title)
      return (name: column.name, use: titles.isEmpty ? nil : titles.joined(separator: ", "))
    }
    return ImportPlan.File(name: name, rows: counts.map { ($0.type.rowName, $0.count) }, columns: columns)
  }
}
