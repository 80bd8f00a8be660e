/// `ssl.principal.mapping.rules` (KIP-371): converts a certificate's distinguished name to a user's name.
///
/// Commas separate the rules. A rule is `RULE:PATTERN/REPLACEMENT/`, with `L` or `U` after it for lower or upper case,
/// or `DEFAULT`, which keeps the whole name. The first rule whose pattern matches the whole name is used.
public struct PrincipalMapping: Sendable {
  private enum Rule: Sendable {
    case whole
    case pattern(String, replacement: String, letters: Letters)
  }
  private enum Letters: Sendable { case kept, lower, upper }

  public struct InvalidRule: Error, Equatable, CustomStringConvertible {
    public var rule: String
    public var description: String {
      "Invalid rule in ssl.principal.mapping.rules: `\(rule)`. "
        + "Write DEFAULT or RULE:pattern/replacement/, followed by L or U for lower or upper case"
    }
  }

  private var rules: [Rule] = []
  /// In bytes. No pattern is tried on a longer name: some would take minutes.
  private static let longestName = 512

  public init(_ text: String = "DEFAULT") throws(InvalidRule) {
    var rest = text.drop { $0.isWhitespace || $0 == "," }
    while !rest.isEmpty {
      let start = rest
      if rest.hasPrefix("DEFAULT") {
        rest = rest.dropFirst("DEFAULT".count)
        rules.append(.whole)
      } else {
        guard rest.hasPrefix("RULE:") else { throw InvalidRule(rule: String(start)) }
        rest = rest.dropFirst("RULE:".count)
        guard let pattern = Self.untilSlash(&rest), let replacement = Self.untilSlash(&rest),
          (try? Regex(pattern)) != nil
        else { throw InvalidRule(rule: String(start)) }
        let letters: Letters = rest.first == "L" ? .lower : rest.first == "U" ? .upper : .kept
        if letters != .kept { rest = rest.dropFirst() }
        rules.append(.pattern(pattern, replacement: replacement, letters: letters))
      }
      rest = rest.drop(while: \.isWhitespace)
      guard rest.isEmpty || rest.first == "," else { throw InvalidRule(rule: String(start)) }
      rest = rest.drop { $0.isWhitespace || $0 == "," }
    }
  }

  /// Removes and returns the text before the next slash without a backslash in front of it. Removes that slash, too.
  private static func untilSlash(_ rest: inout Substring) -> String? {
    var result = ""
    while let character = rest.popFirst() {
      if character == "/" { return result }
      result.append(character)
      guard character == "\\" else { continue }
      guard let escaped = rest.popFirst() else { return nil }
      result.append(escaped)
    }
    return nil
  }

  /// The user's name. Nil if no rule matches; then the client is rejected. `distinguishedName` has the form of RFC
  /// 2253: `CN=ada,OU=engines,O=Analytical`.
  public func name(for distinguishedName: String) -> String? { match(distinguishedName)?.name }

  /// The user of a certificate. Rules may be written for either form of its subject, and the first one that matches
  /// decides. So a rule that gives a group few rights cannot be passed by with the other form.
  public func principal(for subject: String, inOpenSSLForm other: String) -> Principal? {
    let java = match(subject)
    guard other != subject, let openSSL = match(other) else { return java.map { Principal(user: $0.name) } }
    guard let java, java.rule <= openSSL.rule else { return Principal(user: openSSL.name) }
    return Principal(user: java.name, alias: openSSL.name)
  }

  private func match(_ distinguishedName: String) -> (rule: Int, name: String)? {
    for (index, rule) in rules.enumerated() {
      switch rule {
      case .whole: return (index, distinguishedName)
      case .pattern(let pattern, let replacement, let letters):
        guard distinguishedName.utf8.count <= Self.longestName, let regex = try? Regex(pattern),
          let match = distinguishedName.wholeMatch(of: regex)
        else { continue }
        let name = Self.expand(replacement, match.output.map { $0.substring.map(String.init) ?? "" })
        switch letters {
        case .kept: return (index, name)
        case .lower: return (index, name.lowercased())
        case .upper: return (index, name.uppercased())
        }
      }
    }
    return nil
  }

  /// Replaces `$1` by the first group of the match, and so on. If there is no such group, the text stays as it is.
  private static func expand(_ replacement: String, _ groups: [String]) -> String {
    var result = ""
    var rest = replacement[...]
    while let character = rest.popFirst() {
      if character == "\\", let escaped = rest.popFirst() {
        result.append(escaped)
      } else if character == "$", let digit = rest.first?.wholeNumberValue {
        rest = rest.dropFirst()
        result += digit < groups.count ? groups[digit] : "$\(digit)"
      } else {
        result.append(character)
      }
    }
    return result
  }
}
