import Social

/// Says which values of a column set a mark such as `is_private`, and which do not. Any other value stops the import.
struct MarkRule {
  /// Spreadsheets write these in their users' languages, and MySQL writes a bit as a byte.
  private static let trues: Set = ["true", "t", "1", "yes", "y", "wahr", "vrai", "verdadero", "\u{1}"]
  private static let falses: Set = ["false", "f", "0", "no", "n", "falsch", "faux", "falso", "\0"]

  let field: Field
  private let publicValues: Set<String>
  private let hiddenValues: Set<String>
  /// Whether true and false need no list. A list may reverse them, as for a column `approved`.
  private let readsBooleans: Bool
  /// An empty column must not publish private accounts or posts.
  private let isEmptyPublic: Bool
  /// JSON often has a post's mark only where it is set.
  private let isAbsentPublic: Bool

  init(_ field: Field, column: String, _ lines: [Mapping.Line], in type: EventType, isAllPublic: Bool) {
    self.field = field
    publicValues = Set(lines.flatMap(\.publicValues).map(Self.plain))
    hiddenValues = Set(lines.flatMap(\.hiddenValues).map(Self.plain))
    let listsOnlyNull = hiddenValues.isEmpty && publicValues.isSubset(of: [""])
    readsBooleans = listsOnlyNull || Field(documented: column) == field || field == .deletedAt
    let locksAccount = field == .userIsPrivate || field == .isPrivate && type == .profile
    isAbsentPublic = isAllPublic || !locksAccount
    isEmptyPublic = locksAccount ? isAllPublic : field != .isPrivate
  }

  /// The spelling in which values are compared. `NULL` stands for an empty one, and a spreadsheet's `2E+00` for 2.
  static func plain(_ value: String) -> String {
    let text = value.lowercased()
    let isScientific = text.utf8.contains(UInt8(ascii: "+")) && text.utf8.first?.isDigit == true
    if isScientific, let number = Double(text).flatMap({ Int32(exactly: $0) }) { return "\(number)" }
    return text == "null" ? "" : text.withoutZeroFraction
  }

  /// Nil for a value that is not listed. `cell` is nil for an absent member. `isPastTime` judges `deleted_at`.
  func isSet(by cell: String?, isPastTime: (String) -> Bool) -> Bool? {
    let text = cell ?? ""
    let value = Self.plain(text)
    let isFalse = Self.falses.contains(value) || value.hasPrefix("0000-00-00")
    if hiddenValues.contains(value) { return true }
    if readsBooleans, field != .deletedAt, Self.trues.contains(value) { return true }
    if publicValues.contains(value) { return false }
    if value.isEmpty { return readsBooleans && (cell == nil ? isAbsentPublic : isEmptyPublic) ? false : nil }
    if isFalse { return readsBooleans ? false : nil }
    if hiddenValues.contains("*") || field == .deletedAt && isPastTime(text) { return true }
    return publicValues.contains("*") ? false : nil
  }

  /// Whether a longer value that begins like this one could set the mark.
  func mayBeCut(_ text: String) -> Bool {
    let value = Self.plain(text)
    return value.isEmpty || field == .deletedAt || hiddenValues.contains { $0 == "*" || $0.hasPrefix(value) }
  }
}
