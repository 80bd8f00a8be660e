/// What a user's id looks like. An app's ids have one form, so a name of another form may be a handle.
enum IDForm: Hashable {
  case number
  /// Such as a UUID, a ULID or an ObjectId.
  case generated(length: Int)
  /// Such as `usr_17`.
  case numbered(prefix: String)
  /// It cannot be told from a handle.
  case word

  init(_ id: String) {
    let digits: Int = id.utf8.reversed().prefix { (48...57).contains($0) }.count
    if digits == id.utf8.count {
      self = .number
    } else if id.utf8.count >= 20, !id.utf8.contains(where: "@./".utf8.contains) {
      self = .generated(length: id.utf8.count)
    } else if digits > 0, case let prefix = String(id.dropLast(digits)),
      Self.prefixes.contains(ColumnNames.plain(prefix))
    {
      self = .numbered(prefix: prefix)
    } else {
      self = .word
    }
  }

  private static let prefixes: Set<String> = ["u", "uid", "usr", "user", "id"]
}
