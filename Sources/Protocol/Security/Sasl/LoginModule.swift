/// Parses `sasl.jaas.config`: the name of a Java login module with its options.
///
///     org.apache.kafka.common.security.scram.ScramLoginModule required username="ada" password="secret";
public struct LoginModule: Equatable, Sendable {
  public private(set) var options: [String: String] = [:]

  /// Nil if the text does not have this form.
  public init?(_ text: String) {
    var words = Words(text)
    guard let module = words.next(), module.hasSuffix("LoginModule"),
      ["required", "requisite", "sufficient", "optional"].contains(words.next()?.lowercased())
    else { return nil }
    while let name = words.next(), name != ";" {
      guard words.next() == "=", let value = words.next() else { return nil }
      options[name] = value
    }
  }

  /// The user and password with which a client logs in.
  public var login: (user: String, password: String)? {
    guard let user = options["username"], let password = options["password"] else { return nil }
    return (user, password)
  }

  /// The users that may log in to a broker, with their passwords. Their options have the form `user_ada="secret"`.
  public var users: [String: String] {
    let entries = options.filter { $0.key.hasPrefix("user_") }
    return Dictionary(uniqueKeysWithValues: entries.map { (String($0.key.dropFirst("user_".count)), $0.value) })
  }

  /// Splits the text into words, quoted texts, `=` and `;`, like the `StreamTokenizer` that Kafka uses.
  private struct Words {
    private var rest: ArraySlice<Unicode.Scalar>

    init(_ text: String) { rest = Array(text.unicodeScalars)[...] }

    /// Nil at the end, and for a quote that is not closed.
    mutating func next() -> String? {
      skipBlanksAndComments()
      guard let first = rest.first else { return nil }
      if first == "=" || first == ";" { return String(rest.removeFirst()) }
      guard first == "\"" || first == "'" else {
        let word = rest.prefix { !$0.properties.isWhitespace && $0 != "=" && $0 != ";" }
        rest = rest[word.endIndex...]
        return String(String.UnicodeScalarView(word))
      }
      rest.removeFirst()
      var text = ""
      while let scalar = rest.popFirst() {
        if scalar == first { return text }
        text.unicodeScalars.append(scalar == "\\" ? escaped() : scalar)
      }
      return nil
    }

    private mutating func skipBlanksAndComments() {
      while true {
        rest = rest.drop(while: \.properties.isWhitespace)
        if rest.starts(with: "//".unicodeScalars) {
          rest = rest.drop { $0 != "\n" && $0 != "\r" }
        } else if rest.starts(with: "/*".unicodeScalars) {
          rest = rest[(rest.dropFirst(2).firstRange(of: "*/".unicodeScalars)?.upperBound ?? rest.endIndex)...]
        } else {
          return
        }
      }
    }

    /// Takes what follows a backslash: an octal number up to 377, a letter as in C, or the character itself.
    private mutating func escaped() -> Unicode.Scalar {
      let digits = rest.prefix((rest.first ?? "0") <= "3" ? 3 : 2).prefix { $0 >= "0" && $0 <= "7" }
      if let number = UInt8(String(String.UnicodeScalarView(digits)), radix: 8) {
        rest = rest[digits.endIndex...]
        return Unicode.Scalar(number)
      }
      let next = rest.popFirst() ?? "\\"
      return Array("abtnvfr".unicodeScalars).firstIndex(of: next).map { Unicode.Scalar(UInt8(7 + $0)) } ?? next
    }
  }
}
