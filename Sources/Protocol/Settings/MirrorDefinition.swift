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
    case state, servers, source, login, topics, exclude, groups, complete, rights, stale, brokers, users, stops, open
    /// Only the controller writes it, and it outlives the mirror. See `deletedOriginals`.
    case deleted

    /// How many items fit into one setting, for lists that continue in further ones: `rights`, `rights-1`, and so on.
    fileprivate var itemsPerSetting: Int? { self == .rights ? 3500 : self == .users ? 1000 : nil }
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
  /// Fingerprints of the access control entries that came from the source, or that are withheld from this cluster.
  package var rights: [String] = []
  /// The ids of the copies that may have missed tombstones.
  package var stale: [String] = []
  /// The addresses that the source's brokers were last seen at.
  package var brokers: [String] = []
  /// What `UserPlan` remembers of both clusters' users. It has no names and no secrets.
  package var users: [String] = []
  /// The partitions that need an operator, each as a `StoredStop`.
  package var stops: [String] = []
  /// The id of the source whose data the operator lets this cluster serve without its access control.
  private var openSource = ""

  package var allowsOpenAccess: Bool { !source.isEmpty && openSource == source }

  package func allowingOpenAccess(to source: String) -> MirrorDefinition {
    var mirror = self
    mirror.openSource = source
    return mirror
  }

  /// Every address at which the source may answer, between commas.
  package var addresses: String {
    let given = SettingValue.items(servers)
    return (given + brokers.filter { !given.contains($0) }).joined(separator: ",")
  }

  private static let prefix = "streamsocial.mirror."

  package init(name: String) { self.name = name }

  /// Nil if the settings have no such mirror.
  package init?(_ name: String, in settings: [String: String]) {
    func value(_ field: Field) -> String { settings[Self.key(name, field)] ?? "" }
    func list(_ field: Field) -> [String] {
      var (items, part) = (SettingValue.items(value(field)), 1)
      while let size = field.itemsPerSetting, items.count == part * size {
        items += SettingValue.items(settings[Self.key(name, field, part: part)] ?? "")
        part += 1
      }
      return items
    }
    guard let state = MirrorState(rawValue: value(.state)) else { return nil }
    (self.name, self.state, servers, source, login) = (name, state, value(.servers), value(.source), value(.login))
    (topics, excluded, groups) = (list(.topics), list(.exclude), list(.groups))
    (rights, users, brokers) = (list(.rights), list(.users), list(.brokers))
    (completeUntil, stale, stops) = (Int64(value(.complete)), list(.stale), list(.stops))
    openSource = value(.open)
  }

  /// Sorted by name.
  package static func all(in settings: [String: String]) -> [MirrorDefinition] {
    settings.keys.compactMap(field).filter { $0.field == .state }.map(\.mirror).sorted().compactMap {
      MirrorDefinition($0, in: settings)
    }
  }

  /// The mirrors that have ended, and what is left of deleted ones. Sorted by name.
  package static func ended(in settings: [String: String]) -> [MirrorDefinition] {
    let states = settings.keys.compactMap(field).filter { $0.field == .source }.map {
      (key($0.mirror, .state), MirrorState.promoted.rawValue)
    }
    return all(in: settings.merging(states) { stored, _ in stored }).filter { !$0.state.isCopying }
  }

  /// The changes that delete it. What both clusters had in common stays, because a failback needs it.
  package var deletion: [(name: String, value: String?)] {
    let kept: [Field?] = [.source, .complete, .rights, .users]
    return settings.filter { !kept.contains(Self.field($0.name)?.field) }.map { ($0.name, nil) }
  }

  /// The ids of other clusters' topics whose copies were deleted here after a takeover. In a failback, they tell a
  /// deleted topic from one that was never copied.
  package static func deletedOriginals(in settings: [String: String]) -> Set<String> {
    Set(settings.filter { field($0.key)?.field == .deleted }.values.flatMap { SettingValue.items($0) })
  }

  /// The settings that store it. Nil removes one.
  package var settings: [(name: String, value: String?)] {
    let lists: [(Field, [String])] = [
      (.topics, topics), (.exclude, excluded), (.groups, groups), (.rights, rights), (.stale, stale),
      (.brokers, brokers), (.users, users), (.stops, stops),
    ]
    let texts: [(Field, String)] = [
      (.servers, servers), (.source, source), (.login, login), (.complete, completeUntil.map { "\($0)" } ?? ""),
      (.state, state.rawValue),
    ]
    let single: [(name: String, value: String?)] = texts.map { (Self.key(name, $0), $1.isEmpty ? nil : $1) }
    // It names its source, so an earlier mirror's value need not be removed.
    let consent: [(name: String, value: String?)] = openSource.isEmpty ? [] : [(Self.key(name, .open), openSource)]
    return lists.flatMap { Self.settings(of: name, $0, $1) } + consent + single
  }

  /// The settings that store one list in place of the list `before`.
  package static func settings(
    of mirror: String, _ field: Field, _ items: [String], before: [String] = []
  ) -> [(name: String, value: String?)] {
    let size = field.itemsPerSetting ?? .max
    let last = max(items.count, before.count) / size
    return (0...last).map { part in
      let some = items.dropFirst(part * size).prefix(size)
      return (key(mirror, field, part: part), some.isEmpty ? nil : some.joined(separator: ","))
    }
  }

  package static func key(_ mirror: String, _ field: Field, part: Int = 0) -> String {
    "\(prefix)\(mirror).\(field.rawValue)" + (part == 0 ? "" : "-\(part)")
  }

  /// What a setting's name stands for. Nil if it belongs to no mirror.
  package static func field(_ key: String) -> (mirror: String, field: Field)? {
    guard key.hasPrefix(prefix) else { return nil }
    let parts = key.dropFirst(prefix.count).split(separator: ".", omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 2, isName(parts[0]) else { return nil }
    let words = parts[1].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
    guard let field = Field(rawValue: String(words[0])) else { return nil }
    guard words.count == 1 || field.itemsPerSetting != nil && UInt16(words[1]) != nil else { return nil }
    return (parts[0], field)
  }

  package static func isName(_ text: String) -> Bool {
    (1...64).contains(text.utf8.count) && text.first != "-"
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
  }

  static func setting(_ key: String) -> Setting? {
    // A mirror's note in its source, which names its addresses.
    if key.hasPrefix("streamsocial.copied.to.") { return Setting(key, .string, nil, .anyTime) }
    guard let field = field(key)?.field else { return nil }
    let rule: SettingRule =
      switch field {
      case .state: .oneOf(MirrorState.allCases.map(\.rawValue))
      case .login: .password
      case .complete: .long(from: 0)
      case .servers, .source, .open: .string
      case .topics, .exclude, .groups, .rights, .stale, .brokers, .users, .stops, .deleted: .list
      }
    return Setting(key, rule, nil, .anyTime)
  }

  // MARK: filters

  /// Whether the brokers or their monitors write this topic, so that each cluster has its own.
  package static func belongsToCluster(topic: String) -> Bool { clustersTopics.contains(topic) }

  private static let clustersTopics: Set<String> = [
    "__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata", "__remote_log_metadata",
    "__amazon_msk_canary", "__amazon_msk_canary_state", "streamsocial-canary",
  ]

  package func copies(topic: String) -> Bool {
    !Self.belongsToCluster(topic: topic) && (topics.isEmpty || Self.matches(topic, topics))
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
