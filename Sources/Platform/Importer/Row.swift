import Social

/// The reason why one line is not imported.
struct Mistake: Error, Equatable {
  var reason: String
  /// Whether the app had hidden the row, so that there is nothing to correct.
  var isHidden = false

  static let hidden = Mistake("", isHidden: true)

  init(_ reason: String, isHidden: Bool = false) {
    self.reason = reason
    self.isHidden = isHidden
  }
}

/// One line of a file, by the meaning of its values. Empty values are missing.
struct Row {
  let type: EventType
  let line: Int
  /// The column that keeps the row out, and the one that deletes it. A user's row has `account` instead.
  private(set) var hiddenBy: Column?
  private(set) var deletedBy: Column?
  /// What it says about its user.
  private(set) var account: Standing = []
  private(set) var lockedBy: Column?
  private(set) var suspendedBy: Column?
  private var values = [String?](repeating: nil, count: Field.valueCount)
  /// A bit for each field that the line has, even if it is empty.
  private var present: UInt32 = 0

  init(_ type: EventType, line: Int) {
    self.type = type
    self.line = line
  }

  subscript(field: Field) -> String? { values[field.rawValue] }

  var isMarked: Bool { hiddenBy != nil || deletedBy != nil }

  /// The row's time as it is written.
  var writtenTime: String? { self[.time].map { date in self[.timeOfDay].map { "\(date) \($0)" } ?? date } }

  func has(_ field: Field) -> Bool { present & 1 << field.rawValue != 0 }

  mutating func set(_ field: Field, to value: String) {
    present |= 1 << field.rawValue
    if !value.isEmpty { values[field.rawValue] = value }
  }

  mutating func note(_ mark: Field, isSet: Bool, by column: Column) {
    guard type == .profile || mark == .userIsPrivate || mark == .userBanned else {
      if isSet, mark.deletes { deletedBy = column }
      if isSet, !mark.deletes { hiddenBy = column }
      return
    }
    if mark == .isPrivate || mark == .userIsPrivate {
      account.insert(isSet ? [.hasMarks, .statesPrivacy, .isPrivate] : [.hasMarks, .statesPrivacy])
      if isSet { lockedBy = column }
    } else {
      let fact: Standing = mark.deletes ? .isDeleted : mark == .hidden ? .isFiltered : .isBanned
      account.insert(isSet ? [.hasMarks, fact] : .hasMarks)
      if isSet { suspendedBy = column }
    }
  }

  // MARK: - On disk

  /// For an unmarked row that must wait. No UTF-8 has the byte 0xff.
  var bytes: [UInt8] { Array(values.map { Array(($0 ?? "").utf8) }.joined(separator: [0xff])) }

  init(_ type: EventType, line: Int, bytes: UnsafeRawBufferPointer) {
    self.init(type, line: line)
    for (field, value) in zip(Field.allCases, bytes.split(separator: 0xff, omittingEmptySubsequences: false)) {
      set(field, to: String(decoding: value, as: UTF8.self))
    }
  }
}
