import Social

/// What quotes and backslashes mean in a file.
package enum FileFormat: String, Sendable {
  /// RFC 4180.
  case csv
  case json
  /// Each character stands for itself.
  case plain
  /// PostgreSQL's `COPY`, `mysql --batch`, and `INTO OUTFILE` without `ENCLOSED BY`.
  case text
  /// `INTO OUTFILE` with `ENCLOSED BY '"'`.
  case mysql

  var hasQuotes: Bool { self != .plain && self != .text }

  var explanation: String {
    switch self {
    case .csv: "quotes enclose a field, and a backslash is a backslash"
    case .json: "it is ordinary JSON"
    case .plain: "quotes and backslashes belong to the texts"
    case .text: "it is the text format of PostgreSQL or MySQL, where a backslash begins an escape"
    case .mysql: "MySQL wrote it with ENCLOSED BY, so that a backslash begins an escape"
    }
  }
}

/// What the user has stated about one file.
struct FileSettings {
  /// The type of rows that name none.
  var type: EventType?
  var format: FileFormat?
  /// The names of the columns, if the file has none.
  var header: [String]?
  /// The word for a missing value. Empty if there is none.
  var null: String?
  /// Whether a row may leave out its last cells, as one that people type does.
  var allowsShortRows = false
}

/// What the user has stated about an import.
package struct ImportOptions: Sendable {
  /// A choice for all files, and others for single ones.
  package struct ByFile<Value: Sendable>: Sendable {
    package var all: Value?
    package var single: [String: Value] = [:]

    package init() {}

    package subscript(file: String) -> Value? { single[file] ?? all }
  }

  package var mapping = Mapping()
  package var types = ByFile<EventType>()
  package var formats = ByFile<FileFormat>()
  package var headers = ByFile<[String]>()
  package var nulls = ByFile<String>()
  package var times = TimeSettings()
  /// When the files were exported: a time, or `now`.
  package var asOf: String?
  /// Whether the ledger stays as it is.
  package var isDryRun = false
  /// Unix milliseconds. Later times are rejected.
  package var now: Int64
  /// Whether an imported follower of a private account is removed if the files no longer have the follow.
  package var removesMissingFollowers = false
  /// Whether the app's users may share their ids with simulated users.
  package var allowsSimulatedUsers = false
  package var platform = PlatformState()

  package init(now: Int64) { self.now = now }

  /// A file with exactly the name of a type, such as `posts.csv`, needs no other statement of it.
  func settings(of file: String) -> FileSettings {
    let name = file.lastPathStep
    let stem = String(name[..<(name.lastIndex(of: ".") ?? name.endIndex)])
    let type = types.single[file] ?? mapping.type(ofRowsIn: file) ?? types.all ?? EventType(rowName: stem)
    return FileSettings(type: type, format: formats[file], header: headers[file], null: nulls[file])
  }
}
