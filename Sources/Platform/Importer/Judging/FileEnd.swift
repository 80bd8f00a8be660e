/// What the end of a file says about truncation. A file that was cut between two lines looks complete.
enum FileEnd {
  case complete
  /// The last value is an id, and a shortened one would name another user or post.
  case openID
  /// The missing bytes may have hidden something.
  case open

  /// For a table without a final line break, as some spreadsheets write it. `fields` are those of its last row.
  init(unterminated row: Row, _ fields: [Field], _ columns: FileColumns) {
    self = .complete
    guard let column = columns.all.last(where: { !$0.isInner }) else { return }
    guard let value = fields.last(where: { $0.column === column })?.value else {
      self = .open
      return
    }
    if column.canMark || column.schedules {
      let isMarked = row.mark != nil || row.locks.contains { $0.column === column }
      if !isMarked, !Self.isWhole(Row.trimmed(value), in: column) { self = .open }
    } else if let meaning = column.place?.column {
      if [.id, .user, .follower, .post, .comment, .parent, .shared, .target].contains(meaning) { self = .openID }
    } else if value.isEmpty, !column.isIgnored {
      self = .open
    }
  }

  /// Whether a public value cannot be the start of one that hides, as `0` is of `05.03.2021`, and `f` of `friends`.
  private static func isWhole(_ value: String, in column: FileColumn) -> Bool {
    guard Vocabulary.isFalse(value) || Vocabulary.isShown(value) else { return false }
    let isFlag = [.isPrivate, .withdrawn, .deleted, .isPublic].contains(column.place?.column)
    return value.count > 3 || isFlag && !column.key.hasSuffix("at")
  }
}
