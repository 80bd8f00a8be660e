/// Converts values such as `3d` and `10GB` to the plain numbers that brokers accept. Kafka's names state their units.
package enum SettingUnits {
  package struct Problem: Error, Equatable, CustomStringConvertible {
    package let description: String
  }

  private static let times: KeyValuePairs<String, Int64> = [
    "w": 604_800_000, "d": 86_400_000, "h": 3_600_000, "min": 60_000, "m": 60_000, "s": 1_000, "ms": 1,
  ]
  private static let sizes: KeyValuePairs<String, Int64> = [
    "b": 1, "kb": 1_000, "mb": 1_000_000, "gb": 1_000_000_000, "tb": 1_000_000_000_000,
    "kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30, "tib": 1 << 40,
  ]
  private static let timeEndings: [Substring: Int64] = [
    "ms": 1, "seconds": 1_000, "minutes": 60_000, "hours": 3_600_000,
  ]
  private static let sizeEndings = ["_byte_rate", ".throttled.rate", ".buffer.size", ".receive.size"]

  /// The value in the setting's own unit. A value without a unit stays as it is, for the broker to judge.
  package static func plain(_ value: String, of name: String) throws(Problem) -> String {
    guard value.first?.isNumber == true, value.last?.isLetter == true else { return value }
    let words = name.split(separator: ".")
    if let unit = words.last.flatMap({ timeEndings[$0] }) {
      guard let total = sum(value, of: times) else {
        throw Problem(description: "\(name) needs a time such as 3d or 1h30m, in ms, s, m, h, d or w; got “\(value)”")
      }
      guard total % unit == 0 else {
        throw Problem(description: "\(name) counts whole \(words.last ?? ""); got “\(value)”")
      }
      return "\(total / unit)"
    }
    guard words.contains("bytes") || sizeEndings.contains(where: name.hasSuffix) else { return value }
    let isRate = name.hasSuffix("rate") || name.hasSuffix(".per.second")
    let size = isRate && value.hasSuffix("/s") ? String(value.dropLast(2)) : value
    guard let total = sum(size.lowercased(), of: sizes) else {
      throw Problem(
        description: "\(name) needs a size such as 10GB, in B, kB, MB, GB, TB, KiB, MiB, GiB or TiB; got “\(value)”")
    }
    return "\(total)"
  }

  /// The same for changes, in which nil restores the default.
  package static func plain(_ changes: [SettingChange]) throws(Problem) -> [SettingChange] {
    var converted = changes
    for (index, change) in changes.enumerated() {
      if let value = change.value { converted[index].value = try plain(value, of: change.name) }
    }
    return converted
  }

  /// In the largest unit that is exact: “3 d”.
  static func text(milliseconds: Int64) -> String {
    let unit = times.dropFirst().first { milliseconds >= $0.value && milliseconds % $0.value == 0 }
    return unit.map { "\(milliseconds / $0.value) \($0.key)" } ?? "\(milliseconds) ms"
  }

  /// Adds up terms such as `1h` and `30m`. Nil if one is malformed, or if the sum is too large.
  private static func sum(_ text: String, of units: KeyValuePairs<String, Int64>) -> Int64? {
    var rest = text[...]
    var total = 0.0
    while !rest.isEmpty {
      guard let term = rest.prefixMatch(of: /([0-9]+(?:\.[0-9]+)?) ?([A-Za-z]+) ?/), let number = Double(term.1),
        let unit = units.first(where: { $0.key == term.2 })
      else { return nil }
      total += number * Double(unit.value)
      rest = rest[term.range.upperBound...]
    }
    return Int64(exactly: total.rounded())
  }
}

/// A setting's new value, or nil to restore its default.
package typealias SettingChange = (name: String, value: String?)
