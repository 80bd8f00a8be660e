extension String {
  /// The same for all spellings of a column's name, such as `Created At`, `createdAt` and `created_at`.
  var columnKey: String {
    let key = lowercased().filter { $0.isLetter || $0.isNumber }
    return key.isEmpty ? self : key
  }

  /// For a message.
  var quoted: String { "“\(prefix(60))\(dropFirst(60).isEmpty ? "" : "…")”" }

  var lastPathStep: String { split(separator: "/").last.map(String.init) ?? self }

  /// Other control characters stay, so that an id with one is rejected and not changed.
  var trimmed: String {
    func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0d).contains(byte) }
    guard utf8.first.map(isBlank) == true || utf8.last.map(isBlank) == true else { return self }
    var bytes = utf8.drop(while: isBlank)
    while bytes.last.map(isBlank) == true { bytes = bytes.dropLast() }
    return String(Substring(bytes))
  }

  /// Spreadsheets and pandas write 12 as `12.0` or `12,00`.
  var withoutZeroFraction: String {
    let digits = utf8.prefix(while: \.isDigit)
    let rest = utf8[digits.endIndex...]
    guard !digits.isEmpty, let point = rest.first, ".,".utf8.contains(point) else { return self }
    return ["0", "00"].contains(Substring(rest.dropFirst())) ? String(Substring(digits)) : self
  }
}

extension UInt8 {
  var isDigit: Bool { (48...57).contains(self) }
}
