import Primitives

/// The attributes of a SCRAM message, separated by commas: `n=ada,r=fyko+d2`.
struct ScramAttributes {
  private var values: [(name: Substring, value: Substring)] = []

  /// Nil if a part is not an attribute or has no value.
  init?(_ text: Substring) {
    for part in text.split(separator: ",", omittingEmptySubsequences: false) {
      guard let equals = part.firstIndex(of: "="), equals > part.startIndex else { return nil }
      let value = part[equals...].dropFirst()
      guard !value.isEmpty else { return nil }
      values.append((part[..<equals], value))
    }
  }

  /// The values of the first attributes. Nil if they have other names.
  func leading(_ names: [Substring]) -> [String]? {
    guard values.count >= names.count, zip(values, names).allSatisfy({ $0.0.name == $0.1 }) else { return nil }
    return values.prefix(names.count).map { String($0.value) }
  }

  func last(_ name: Substring) -> String? { values.last?.name == name ? values.last.map { String($0.value) } : nil }
}

enum ScramText {
  /// Escapes a user's name, because `=` and `,` have a special meaning in messages.
  static func encoded(_ name: String) -> String {
    String(name.flatMap { $0 == "=" ? Array("=3D") : $0 == "," ? Array("=2C") : [$0] })
  }

  /// Removes the escapes. Nil if a `=` does not begin a valid one.
  static func decoded(_ name: String) -> String? {
    var result = ""
    var rest = name[...]
    while let equals = rest.firstIndex(of: "=") {
      result += rest[..<equals]
      let code = rest[equals...].prefix(3)
      guard code == "=2C" || code == "=3D" else { return nil }
      result.append(code == "=2C" ? "," : "=")
      rest = rest[equals...].dropFirst(3)
    }
    return result + rest
  }

  static func isNonce(_ text: String) -> Bool { text.utf8.allSatisfy { (0x21...0x7e).contains($0) } }

  /// A new text from 18 random bytes, so that an old message cannot be replayed.
  static func nonce(_ random: inout some RandomNumberGenerator) -> String {
    Base64.text((0..<18).map { _ in UInt8.random(in: .min ... .max, using: &random) })
  }
}

func exclusiveOr(_ a: [UInt8], _ b: [UInt8]) -> [UInt8] { zip(a, b).map { $0 ^ $1 } }
