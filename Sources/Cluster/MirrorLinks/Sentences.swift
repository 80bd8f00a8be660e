/// A text of the source, fit for a sentence in a terminal or a log.
func printable(_ text: String) -> String {
  let scalars = text.unicodeScalars.prefix(200).map { $0.properties.generalCategory == .control ? "?" : $0 }
  return String(String.UnicodeScalarView(scalars))
}

/// A sentence that ends with some of the names. Nil if there are none.
func sentence(_ text: String, _ names: Set<String>) -> String? {
  guard !names.isEmpty else { return nil }
  let some = names.sorted().prefix(10).map(printable).joined(separator: ", ")
  return "\(text): \(some)" + (names.count > 10 ? " and \(names.count - 10) more" : "")
}
