import Primitives
import Security
import Settings
import Wire

/// Reads a cluster's mirrors, marks and rights.
struct CatalogQueries {
  let cluster: ClusterAccess

  /// Nil if the cluster has no mirrors. Brokers that do not answer are left out.
  func statuses(at now: Int64) throws -> [MirrorStatus]? {
    let requests = cluster.view.addresses.map { (address: $0, request: DescribeLogDirsRequest.forMirrors) }
    var reports: [[MirrorReport]] = []
    var failure = TakeoverError(.passing, "no broker answers")
    for result in cluster.link.send(requests, versions: 2...Int16.max) {
      switch result {
      case .failure(let error):
        if error.kind == .unsupported { return nil }
        failure = error
      case .success(let response):
        if response.errorCode == ErrorCode.unsupportedVersion.rawValue { return nil }
        try TakeoverError.check(response.errorCode, "the login needs Describe on the cluster")
        guard let mirrors = response.mirrors else { return nil }
        reports.append(mirrors)
      }
    }
    guard !reports.isEmpty else { throw failure }
    return MirrorStatus.all(reports.flatMap(\.self), askedAt: now)
  }

  func clusterSettings() throws -> [String: String] {
    try Self.settings(in: cluster.ask(Self.request(type: 4, [""], keys: nil)))[""] ?? [:]
  }

  func marks(of topics: [String], isAgreed: Bool) throws -> ([String: MirrorMark], compacted: Set<String>) {
    let (mark, policy) = (MirrorMark.setting.name, TopicSettings.cleanupPolicy.name)
    var all: [String: [String: String]] = [:]
    for names in topics.portions() {
      let request = Self.request(type: 2, names, keys: [mark, policy])
      let answers = try (isAgreed ? cluster.askAll(request) : [cluster.ask(request)]).map(Self.settings)
      guard Set(answers.map { $0.compactMapValues { $0[mark] } }).count == 1 else {
        throw TakeoverError(.passing, "a broker does not know yet which topics are read-only")
      }
      all.merge(answers[0]) { $1 }
    }
    let compacted = all.filter { SettingValue.items($0.value[policy] ?? "").contains("compact") }
    return (all.compactMapValues { MirrorMark($0[mark]) }, Set(compacted.keys))
  }

  private static func request(type: Int8, _ names: [String], keys: [String]?) -> DescribeConfigsRequest {
    var request = DescribeConfigsRequest()
    request.resources = names.map { name in
      var resource = DescribeConfigsRequest.DescribeConfigsResource()
      (resource.resourceType, resource.resourceName, resource.configurationKeys) = (type, name, keys)
      return resource
    }
    return request
  }

  private static func settings(in response: DescribeConfigsResponse) throws -> [String: [String: String]] {
    var all: [String: [String: String]] = [:]
    for result in response.results {
      let owner = result.resourceName.isEmpty ? "the cluster" : result.resourceName
      try TakeoverError.check(result.errorCode, "the settings of \(owner) cannot be read")
      all[result.resourceName] = Dictionary(result.configs.map { ($0.name, $0.value ?? "") }) { $1 }
    }
    return all
  }

  func rights(isAgreed: Bool) throws -> ClusterFacts.Rights {
    let request = DescribeAclsRequest(AccessControlFilter())
    let found: ClusterFacts.Rights? = try TakeoverError.ifVisible {
      var answers: Set<Set<AccessControlEntry>> = []
      for response in try isAgreed ? cluster.askAll(request) : [cluster.ask(request)] {
        if response.errorCode == ErrorCode.securityDisabled.rawValue { return .noAuthorizer }
        try TakeoverError.check(response.errorCode, "the rights cannot be read")
        answers.insert(Set(AccessControlEntry.entries(in: response)))
      }
      guard answers.count == 1, let entries = answers.first else {
        throw TakeoverError(.passing, "a broker does not know the newest rights yet")
      }
      return .entries(entries)
    }
    return found ?? .invisible
  }

  func users() throws -> Set<String> {
    var request = DescribeUserScramCredentialsRequest()
    request.users = nil
    let response = try cluster.ask(request)
    try TakeoverError.check(response.errorCode, "the users cannot be listed")
    return Set(response.results.map(\.user))
  }

  /// A list of all topics silently lacks those that the login may not see. But a question about one name is refused,
  /// whether the topic exists or not. So this asks for the names in the rights, and for an example of each pattern.
  func hiddenTopics(of mirror: MirrorDefinition) throws -> [String] {
    let named = (cluster.view.rights.all ?? []).filter { $0.pattern.type == .topic }.map(\.resourceName)
    var patterns: [String: String] = [:]
    for pattern in named + (mirror.topics.isEmpty ? ["*"] : mirror.topics) {
      let example = pattern.split(separator: "*", omittingEmptySubsequences: false).joined(separator: "0-any-topic")
      if mirror.copies(topic: example), cluster.view.topics[example] == nil { patterns[example] = pattern }
    }
    return try patterns.keys.sorted().portions().flatMap { try cluster.metadata(of: $0).topics }
      .filter { $0.errorCode == ErrorCode.topicAuthorizationFailed.rawValue }
      .compactMap { patterns[$0.name ?? ""] }.sorted()
  }
}
