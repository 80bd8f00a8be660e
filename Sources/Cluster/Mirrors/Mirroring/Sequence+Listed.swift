import Primitives

extension Sequence where Element: CustomStringConvertible {
  /// The first ten, for a sentence of a broker or a command: "a, b, … and 3 more".
  package var listed: String { Text.list(map(\.description), limit: 10) }
}
