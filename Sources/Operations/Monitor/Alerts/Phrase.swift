import CommandLineTool
import Primitives

/// Formats numbers and names for sentences.
package enum Phrase {
  /// "1 partition", "7 partitions".
  static func count(_ number: Int, _ noun: String) -> String {
    number == 1 ? "1 \(noun)" : "\(Text.grouped(number)) \(noun)s"
  }

  /// Milliseconds in one suitable unit: "850 ms", "14 s", "3 min", "5 h", "2 d".
  package static func time(_ milliseconds: Double) -> String {
    guard milliseconds.isFinite else { return "an unknown time" }
    return switch milliseconds {
    case ..<1_000: "\(Text.number(milliseconds, digits: milliseconds < 10 ? 1 : 0)) ms"
    case ..<120_000: "\(Text.number(milliseconds / 1_000, digits: milliseconds < 10_000 ? 1 : 0)) s"
    case ..<7_200_000: "\(Text.number(milliseconds / 60_000, digits: 0)) min"
    case ..<172_800_000: "\(Text.number(milliseconds / 3_600_000, digits: 0)) h"
    default: "\(Text.number(milliseconds / 86_400_000, digits: 0)) d"
    }
  }

  /// Bytes in a suitable unit: "512 MiB".
  static func bytes(_ number: Double) -> String {
    number.isFinite ? Text.bytes(number) : "an unknown number of bytes"
  }

  /// "a, b, c and 7 more".
  static func list(_ items: [String], most: Int, separator: String = ", ") -> String {
    Text.list(items, limit: most, separator: separator)
  }

  /// The first ids of nodes: "2, 5, 8, 11, 14, 17 and 11 more".
  static func ids(_ ids: [Int32]) -> String { list(ids.map { "\($0)" }, most: 6) }

  /// The first names of topics. Those of users come before internal ones.
  static func topics(_ names: [String]) -> String {
    func isInternal(_ name: String) -> Bool { name.hasPrefix("__") || name.hasPrefix("streamsocial-") }
    return clean(list(names.filter { !isInternal($0) } + names.filter(isInternal), most: 3))
  }

  /// A word for a shell command, quoted if necessary.
  static func word(_ text: String) -> String { Shell.word(text) }

  /// Replaces characters that could control a terminal by `�`: control characters (C0, DEL, C1), characters that change
  /// the direction of text, and line separators.
  static func clean(_ text: String) -> String {
    var result = String.UnicodeScalarView()
    for scalar in text.unicodeScalars {
      switch scalar.properties.generalCategory {
      case .control, .format, .lineSeparator, .paragraphSeparator, .surrogate, .privateUse, .unassigned:
        result.append("\u{FFFD}")
      default: result.append(scalar)
      }
    }
    return String(result)
  }
}
