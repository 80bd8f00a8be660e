import Security

/// Finds access control entries that can never apply. Brokers store them without a word, as Apache Kafka does.
enum AclCheck {
  private static let userPrefix = "User:"

  private static let subjectForm =
    "a certificate's subject has the form CN=ada,O=Example, as `openssl x509 -subject -nameopt RFC2253` prints it"

  /// The operations that brokers ask about.
  private static let operations: [ResourceType: [AclOperation]] = [
    .topic: [.read, .write, .create, .delete, .alter, .describe, .describeConfigs, .alterConfigs],
    .group: [.read, .delete, .describe, .describeConfigs, .alterConfigs],
    .cluster: [.create, .delete, .alter, .describe, .clusterAction, .describeConfigs, .alterConfigs, .idempotentWrite],
    .transactionalID: [.write, .describe, .twoPhaseCommit],
  ]

  /// The principal for a name on the command line. Colons are a part of many users' names.
  static func principal(named name: String) -> String { name.hasPrefix(userPrefix) ? name : userPrefix + name }

  /// Why a name on the command line is probably not meant as a user's. Nil if it is.
  static func doubt(about name: String) -> String? {
    if name.split(separator: ",").contains(where: { $0.hasPrefix("cn=") }), !name.hasPrefix(userPrefix) {
      return "\(subjectForm). Write User:\(name) if that is the whole name"
    }
    guard let typed = Principal(name), typed.type != Principal.userType,
      ["user", "users", "group", "role"].contains(typed.type.lowercased())
    else { return nil }
    return "no client has the type “\(typed.type)”. Write User:\(typed.name), or User:\(name) if that is the whole name"
  }

  /// Why a name on the command line is probably meant as a pattern that Kafka does not have. Nil if it is not.
  static func doubt(about pattern: ResourcePattern) -> String? {
    guard pattern.name.contains("*"), pattern != ResourcePattern(pattern.type, ResourcePattern.everyName) else {
      return nil
    }
    return "a “*” can only stand alone or end a prefix; name each \(pattern.type == .group ? "group" : "one")"
  }

  /// Why the entry matches no client or no resource. Nil if it can match.
  static func problem(of entry: AccessControlEntry) -> String? {
    problem(ofPrincipal: entry.principal) ?? problem(ofHost: entry.host) ?? problem(of: entry.pattern)
  }

  /// An operation that is denied only on resources that do not have it.
  static func idleDenial(in entries: [AccessControlEntry]) -> AccessControlEntry? {
    let effective = entries.filter { operations[$0.pattern.type]?.contains($0.operation) == true }.map(\.operation)
    return entries.first { $0.permission == .deny && $0.operation != .all && !effective.contains($0.operation) }
  }

  private static func problem(ofPrincipal principal: String) -> String? {
    guard principal.hasPrefix(userPrefix) else { return "a user's name must follow “\(userPrefix)”" }
    let name = principal.dropFirst(userPrefix.count)
    if name.isEmpty { return "the user's name is empty" }
    // A certificate's subject may end with an escaped space.
    let endsWithSpace = name.last?.isWhitespace == true && !name.hasSuffix("\\ ")
    if name.first?.isWhitespace == true || endsWithSpace { return "the user's name begins or ends with a space" }
    let hasSpacedParts = ["CN = ", ", CN=", ", OU=", ", O="].contains { name.contains($0) && !name.contains("\\" + $0) }
    if hasSpacedParts || name.hasPrefix("/") && name.contains("/CN=") { return subjectForm }
    // The subject of a wildcard certificate has a star: `CN=*.example.com`.
    if name != "*", name.replacing("=*.", with: "").contains("*") {
      return "users have no patterns; name each user, or write “*” for everybody"
    }
    return nil
  }

  private static func problem(ofHost host: String) -> String? {
    if host == AccessControlEntry.everyHost { return nil }
    guard let address = InternetAddress(host), address.bytes.contains(where: { $0 != 0 }) else {
      return "the host must be one client's IP address; names and ranges do not work"
    }
    return address.description == host ? nil : "brokers know this address as \(address)"
  }

  private static func problem(of pattern: ResourcePattern) -> String? {
    guard pattern.type == .topic, pattern != ResourcePattern(.topic, ResourcePattern.everyName) else { return nil }
    if pattern.name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }) { return nil }
    return "a topic's name has only letters, digits and . _ -; repeat --topic for several, or end a prefix with “*”"
  }
}
