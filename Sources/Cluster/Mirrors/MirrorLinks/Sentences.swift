import Mirroring
import Primitives

/// A text of the source, fit for a sentence in a terminal or a log.
func printable(_ text: String) -> String {
  let scalars = text.unicodeScalars.prefix(200).map { $0.properties.generalCategory == .control ? "?" : $0 }
  return String(String.UnicodeScalarView(scalars))
}

func errorName(_ code: Int16) -> String { ErrorCode(rawValue: code)?.name ?? "error \(code)" }

/// A sentence that ends with some of the names. Nil if there are none.
func sentence(_ text: String, _ names: Set<String>) -> String? {
  guard !names.isEmpty else { return nil }
  return "\(text): \(names.sorted().map(printable).listed)"
}
