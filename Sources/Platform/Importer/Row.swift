import Social

/// The reason why a line cannot be imported.
struct Mistake: Error, Equatable {
  var reason: String
  /// Whether the app had hidden the row, so that there is nothing to correct.
  var isHidden: Bool
  /// The field `type` of a broken line, if that can be read.
  var typeName: String?
  /// The likely names of the columns, for a file in which no header is understood.
  var header: [String] = []

  init(_ reason: String, isHidden: Bool = false) { (self.reason, self.isHidden) = (reason, isHidden) }

  /// A value for a message.
  static func quoted(_ text: String) -> String { "“\(text.prefix(60))\(text.count > 60 ? "…" : "")”" }
}

/// One line of a file, by the meaning of its fields. Empty fields are missing.
struct Row {
  /// Nil if neither the row nor the options nor the file's name say it.
  var type: EventType?
  /// Why it may not be shown to everybody.
  var mark: Mark?
  /// The marks that make an account private. They keep no row out.
  var locks: [Mark] = []
  private var fields = [String?](repeating: nil, count: Column.visibility.rawValue)
  private var ranks = SIMD32<UInt8>(repeating: .max)
  /// A bit for each column that the line has, even if it is empty.
  private var present: UInt32 = 0

  init() {}

  subscript(column: Column) -> String? { fields[column.rawValue] }

  /// The user whom a member such as `author.protected` describes.
  func user(describedBy column: FileColumn) -> UserID? { column.person.flatMap { self[$0] }.flatMap { UserID($0) } }

  /// `place` is no mark.
  mutating func set(_ place: (column: Column, rank: Int), to value: String) {
    let column = place.column
    let text = place.column == .text ? value : Self.trimmed(value)
    present |= 1 << column.rawValue
    guard !text.isEmpty, place.rank < ranks[column.rawValue] else { return }
    if column == .parent || column == .shared, Vocabulary.isNone(text) { return }
    fields[column.rawValue] = text
    ranks[column.rawValue] = UInt8(clamping: place.rank)
  }

  /// Whether the line has this column, even without a value.
  func has(_ column: Column) -> Bool { present & 1 << column.rawValue != 0 }

  /// Whether the field's value is that of the name with this rank.
  func hasValue(of place: (column: Column, rank: Int)) -> Bool { ranks[place.column.rawValue] == place.rank }

  /// Whether the field came by a name such as `author`, which does not say that it is an id.
  func mayBeHandle(_ column: Column) -> Bool {
    let rank = Int(ranks[column.rawValue])
    return rank != 0 && rank != UInt8.max && !column.names[rank].hasSuffix("_id")
  }

  /// Other control characters stay, so that an id with one is rejected and not changed.
  static func trimmed(_ value: String) -> String {
    func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0d).contains(byte) }
    guard value.utf8.first.map(isBlank) == true || value.utf8.last.map(isBlank) == true else { return value }
    var bytes = value.utf8.drop(while: isBlank)
    while bytes.last.map(isBlank) == true { bytes = bytes.dropLast() }
    return String(Substring(bytes))
  }

  /// For a row that must wait on disk. No UTF-8 has the byte 0xff.
  var bytes: [UInt8] { Array(fields.map { Array(($0 ?? "").utf8) }.joined(separator: [0xff])) }

  init(bytes: UnsafeRawBufferPointer) {
    for (index, field) in bytes.split(separator: 0xff, omittingEmptySubsequences: false).enumerated()
    where !field.isEmpty && index < fields.count {
      fields[index] = String(decoding: field, as: UTF8.self)
    }
  }
}
