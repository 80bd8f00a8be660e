import Primitives
import Security
import Settings
import Wire

/// Whose settings are meant.
package enum SettingsOwner: Sendable {
  /// The settings for all brokers.
  case cluster
  case topic(String)
  case group(String)

  var resourceType: Int8 {
    switch self {
    case .cluster: 4
    case .topic: 2
    case .group: 32
    }
  }

  var resourceName: String {
    switch self {
    case .cluster: ""
    case .topic(let name), .group(let name): name
    }
  }
}

/// What a cluster tells about its access control.
package enum ClusterRights: Equatable {
  case entries(Set<AccessControlEntry>)
  case noAuthorizer
  case invisible

  package var all: Set<AccessControlEntry>? { if case .entries(let entries) = self { entries } else { nil } }
}

/// Reads a cluster's settings, ACLs and users.
package struct CatalogQueries {
  let cluster: ClusterAccess

  /// All settings by their names. The value of a secret is empty.
  package func settings(of owner: SettingsOwner) throws -> [String: String] {
    let request =
      switch owner {
      case .cluster: DescribeConfigsRequest(broker: nil)
      case .topic(let name): DescribeConfigsRequest(topics: [name])
      case .group(let name): DescribeConfigsRequest(group: name)
      }
    return try Self.settings(in: cluster.ask(request))[owner.resourceName] ?? [:]
  }

  /// Whether the cluster has the feature `share.version`.
  package func servesShareGroups() throws -> Bool {
    var request = ApiVersionsRequest()
    request.clientSoftwareName = "streamsocial"
    request.clientSoftwareVersion = "1"
    let response = try cluster.ask(request, versions: 3...3)
    try QueryError.check(response.errorCode, "the features cannot be read")
    return response.finalizedFeatures.contains { $0.name == "share.version" && $0.maxVersionLevel > 0 }
  }

  /// The cluster's mirrors, without their logins, which brokers never tell.
  package func mirrorDefinitions() throws -> [MirrorDefinition] { MirrorDefinition.all(in: try settings(of: .cluster)) }

  /// The mirrors' marks on these topics, and which of them are compacted.
  ///
  /// - Parameter isAgreed: whether all living brokers must tell the same marks.
  package func marks(
    of topics: [String], isAgreed: Bool
  ) throws -> (marks: [String: MirrorMark], compacted: Set<String>) {
    let mark = MirrorMark.setting.name
    let policy = TopicSettings.cleanupPolicy.name
    var all: [String: [String: String]] = [:]
    for names in topics.portions() {
      let request = DescribeConfigsRequest(topics: names, keys: [mark, policy])
      let answers = try (isAgreed ? cluster.askAll(request) : [cluster.ask(request)]).map(Self.settings(in:))
      guard Set(answers.map { $0.compactMapValues { $0[mark] } }).count == 1 else {
        throw QueryError(.passing, "a broker does not know yet which topics are read-only")
      }
      all.merge(answers[0]) { $1 }
    }
    let compacted = all.filter { SettingValue.items($0.value[policy] ?? "").contains("compact") }
    return (all.compactMapValues { MirrorMark($0[mark]) }, Set(compacted.keys))
  }

  /// Those of these topics that take dead letters, apart from the ones whose settings the login may not read.
  package func topicsForDeadLetters(among topics: [String]) throws -> Set<String> {
    let consent = TopicSettings.takesDeadLetters.name
    let unreadable = [ErrorCode.topicAuthorizationFailed, .unknownTopicOrPartition].map(\.rawValue)
    var found: Set<String> = []
    for names in topics.portions() {
      var response = try cluster.ask(DescribeConfigsRequest(topics: names, keys: [consent]))
      response.results.removeAll { unreadable.contains($0.errorCode) }
      found.formUnion(try Self.settings(in: response).filter { $0.value[consent] == "true" }.keys)
    }
    return found
  }

  private static func settings(in response: DescribeConfigsResponse) throws -> [String: [String: String]] {
    var all: [String: [String: String]] = [:]
    for result in response.results {
      let owner = result.resourceName.isEmpty ? "the cluster" : result.resourceName
      try QueryError.check(
        result.errorCode, "the settings of \(owner) cannot be read", message: result.errorMessage ?? "")
      all[result.resourceName] = Dictionary(result.configs.map { ($0.name, $0.value ?? "") }) { $1 }
    }
    return all
  }

  /// The access control entries. With `isAgreed`, all living brokers must tell the same ones.
  package func rights(isAgreed: Bool) throws -> ClusterRights {
    let request = DescribeAclsRequest(AccessControlFilter())
    let found: ClusterRights? = try QueryError.ifVisible {
      var answers: Set<Set<AccessControlEntry>> = []
      for response in try isAgreed ? cluster.askAll(request) : [cluster.ask(request)] {
        if response.errorCode == ErrorCode.securityDisabled.rawValue { return .noAuthorizer }
        try QueryError.check(response.errorCode, "the ACLs cannot be read")
        answers.insert(Set(AccessControlEntry.entries(in: response)))
      }
      guard answers.count == 1, let entries = answers.first else {
        throw QueryError(.passing, "a broker does not know the newest ACLs yet")
      }
      return .entries(entries)
    }
    return found ?? .invisible
  }

  /// The users that have a password in the metadata.
  package func users() throws -> Set<String> {
    var request = DescribeUserScramCredentialsRequest()
    request.users = nil
    let response = try cluster.ask(request)
    try QueryError.check(response.errorCode, "the users cannot be listed")
    return Set(response.results.map(\.user))
  }

  /// The names that the login may not see. A list of all topics silently lacks them, but a question about one name is
  /// refused, whether the topic exists or not.
  package func hiddenTopics(among names: [String]) throws -> [String] {
    try names.portions().flatMap { try cluster.askForMetadata(.topics($0)).topics }
      .filter { $0.errorCode == ErrorCode.topicAuthorizationFailed.rawValue }.compactMap(\.name)
  }
}
