extension Sequence where Element: CustomStringConvertible {
  /// The first ten, for a sentence of a broker or a command: "a, b, … and 3 more".
  package var listed: String {
    let names = map(\.description)
    return names.prefix(10).joined(separator: ", ") + (names.count > 10 ? " and \(names.count - 10) more" : "")
  }
}
