/// Parses `sasl.jaas.config`: the name of a Java login module with its options. We only use the options with user names
/// and passwords.
///
///     org.apache.kafka.common.security.scram.ScramLoginModule required username="ada" password="secret";
public struct LoginModule: Equatable, Sendable {
  public private(set) var options: [String: String] = [:]

  /// Nil if the text does not have this form.
  public init?(_ text: String) {
    var words = Words(text)
    guard let module = words.next(), module.hasSuffix("LoginModule"), words.next() == "required" else { return nil }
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

  /// Splits the text into words, quoted texts, `=` and `;`.
  private struct Words {
    private var rest: Substring

    init(_ text: String) { rest = text[...] }

    mutating func next() -> String? {
      rest = rest.drop(while: \.isWhitespace)
      guard let first = rest.first else { return nil }
      if first == "=" || first == ";" { return String(rest.removeFirst()) }
      guard first == "\"" || first == "'" else {
        let word = rest.prefix { !$0.isWhitespace && $0 != "=" && $0 != ";" }
        rest = rest[word.endIndex...]
        return String(word)
      }
      rest.removeFirst()
      var text = ""
      while let character = rest.popFirst(), character != first {
        text.append(character == "\\" ? rest.popFirst() ?? character : character)
      }
      return text
    }
  }
}
