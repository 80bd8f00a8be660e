/// What a mirror does now.
package enum MirrorState: String, Sendable, CaseIterable {
  case following
  /// It follows, and an operator waits for it to have everything.
  case switching
  /// Its topics take writes. For some minutes it still copies the offsets of groups that move late.
  case switched
  case promoted

  package var isCopying: Bool { self == .following || self == .switching }
}

/// A mirror of another cluster. It is stored in settings for all brokers, `streamsocial.mirror.NAME.FIELD`, because
/// Apache Kafka keeps such settings without knowing them.
package struct MirrorDefinition: Equatable, Sendable {
  package enum Field: String, Sendable, CaseIterable {
    case state, servers, source, login, topics, exclude, groups, complete, rights, stale
  }

  package let name: String
  package var state = MirrorState.following
  package var servers = ""
  /// The source's cluster id.
  package var source = ""
  /// Client properties with the contents of their stores. Empty without encryption and login.
  package var login = ""
  /// Names in which `*` stands for any text. An empty list of topics or groups means all.
  package var topics: [String] = []
  package var excluded: [String] = []
  package var groups: [String] = []
  /// The mirror has all records that were acknowledged before this time. Milliseconds since 1970.
  package var completeUntil: Int64?
  /// Fingerprints of the access control entries that came from the source.
  package var rights: [String] = []
  /// The ids of the copies that may have missed tombstones.
  package var stale: [String] = []

  private static let prefix = "streamsocial.mirror."

  package init(name: String) { self.name = name }

  /// Nil if the settings have no such mirror.
  package init?(_ name: String, in settings: [String: String]) {
    func value(_ field: Field) -> String { settings[Self.key(name, field)] ?? "" }
    guard let state = MirrorState(rawValue: value(.state)) else { return nil }
    (self.name, self.state, servers, source, login) = (name, state, value(.servers), value(.source), value(.login))
    (topics, excluded) = (SettingValue.items(value(.topics)), SettingValue.items(value(.exclude)))
    (groups, rights) = (SettingValue.items(value(.groups)), SettingValue.items(value(.rights)))
    (completeUntil, stale) = (Int64(value(.complete)), SettingValue.items(value(.stale)))
  }

  /// Sorted by name.
  package static func all(in settings: [String: String]) -> [MirrorDefinition] {
    settings.keys.compactMap(field).filter { $0.field == .state }.map(\.mirror).sorted().compactMap {
      MirrorDefinition($0, in: settings)
    }
  }

  /// The settings that store it. Nil removes one.
  package var settings: [(name: String, value: String?)] {
    let lists: [(Field, [String])] = [
      (.topics, topics), (.exclude, excluded), (.groups, groups), (.rights, rights), (.stale, stale),
    ]
    let texts: [(Field, String)] = [
      (.servers, servers), (.source, source), (.login, login), (.complete, completeUntil.map { "\($0)" } ?? ""),
      (.state, state.rawValue),
    ]
    return (lists.map { ($0, $1.joined(separator: ",")) } + texts).map { (Self.key(name, $0), $1.isEmpty ? nil : $1) }
  }

  package static func key(_ mirror: String, _ field: Field) -> String { "\(prefix)\(mirror).\(field.rawValue)" }

  /// What a setting's name stands for. Nil if it belongs to no mirror.
  package static func field(_ key: String) -> (mirror: String, field: Field)? {
    guard key.hasPrefix(prefix) else { return nil }
    let parts = key.dropFirst(prefix.count).split(separator: ".", omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 2, isName(parts[0]), let field = Field(rawValue: parts[1]) else { return nil }
    return (parts[0], field)
  }

  package static func isName(_ text: String) -> Bool {
    (1...64).contains(text.utf8.count) && text.first != "-"
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
  }

  static func setting(_ key: String) -> Setting? {
    guard let field = field(key)?.field else { return nil }
    let rule: SettingRule =
      switch field {
      case .state: .oneOf(MirrorState.allCases.map(\.rawValue))
      case .login: .password
      case .complete: .long(from: 0)
      case .servers, .source: .string
      case .topics, .exclude, .groups, .rights, .stale: .list
      }
    return Setting(key, rule, nil, .anyTime)
  }

  // MARK: filters

  /// Each cluster has its own internal topics and its own canary.
  package func copies(topic: String) -> Bool {
    !topic.hasPrefix("__") && topic != "streamsocial-canary" && (topics.isEmpty || Self.matches(topic, topics))
      && !Self.matches(topic, excluded)
  }

  package func copies(group: String) -> Bool { groups.isEmpty || Self.matches(group, groups) }

  private static func matches(_ name: String, _ patterns: [String]) -> Bool {
    patterns.contains { pattern in
      let parts = Array(pattern.utf8).split(separator: UInt8(ascii: "*"), omittingEmptySubsequences: false)
      guard parts.count > 1, let first = parts.first, let last = parts.last else { return name == pattern }
      guard name.utf8.starts(with: first) else { return false }
      var rest = Array(name.utf8).dropFirst(first.count)
      for part in parts.dropFirst().dropLast() where !part.isEmpty {
        guard let found = rest.firstRange(of: part) else { return false }
        rest = rest[found.upperBound...]
      }
      return rest.reversed().starts(with: last.reversed())
    }
  }
}
