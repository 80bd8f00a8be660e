import Primitives
import Settings
import Wire

/// Where a share group puts the jobs that fail for good.
package enum FailedJobs: Sendable, Equatable {
  case kept(inTopic: String, withCopies: Bool)
  case dropped
  /// The coordinator does not report the settings of an existing group.
  case unknown
}

/// Gives a share group safe settings before a worker creates it. With Kafka's defaults, a short outage uses up all
/// attempts, failed jobs are dropped, and jobs of aborted transactions are run.
///
/// It changes no setting that the group has, and no group that exists. It acts with the worker's own ACLs: if brokers
/// did it with theirs, Read on a group would be enough to have records copied to another topic.
struct ShareDefaults {
  let group: String
  let topics: [String]
  let wantsDeadLetters: Bool
  let coordinator: BrokerConnection

  private typealias Change = (name: String, value: String?)

  private var admin: Admin { Admin(coordinator) }
  private var timeout: Duration { ShareMembership.timeout }
  private static let isolation = GroupSettings.shareIsolationLevel.name
  private static let letterTopic = GroupSettings.deadLetterTopic.name
  private static let copies = GroupSettings.deadLetterCopiesRecord.name

  /// Whether a topic is the social platform's, with any prefix. Erasure cannot reach copies of its records.
  static func isOfPlatform(_ topic: String) -> Bool {
    ["user-actions", "content-interactions", "system-events"].contains {
      topic.hasSuffix($0) || topic.hasSuffix("\($0)-history")
    }
  }

  /// Throws if the group is new and cannot get the settings that prevent lost or wrong jobs.
  func apply() async throws(BrokerError) -> FailedJobs {
    let (exists, reported) = try await describe()
    if exists {
      guard let reported else { return .unknown }
      try await checkCopies(reported)
      return Self.failedJobs(reported)
    }
    var stated: [String: String]
    if let reported { stated = reported } else { stated = try await readSettings() }
    var changes = try await setEssentials(missingFrom: stated)
    changes += try await setBackoff(missingFrom: stated)
    try await waitForLeaders(toKnow: changes)
    for change in changes { stated[change.name] = change.value }
    return Self.failedJobs(stated)
  }

  private static func failedJobs(_ settings: [String: String]) -> FailedJobs {
    guard let topic = settings[letterTopic], !topic.isEmpty else { return .dropped }
    return .kept(inTopic: topic, withCopies: settings[copies]?.lowercased() == "true")
  }

  /// The settings are nil if the coordinator does not report them.
  private func describe() async throws(BrokerError) -> (exists: Bool, settings: [String: String]?) {
    var request = ShareGroupDescribeRequest()
    request.groupIds = [group]
    ShareExtension.includeSettings.set(in: &request.unknownTags)
    guard let row = try await coordinator.send(request, timeout: timeout).groups.first else {
      throw .malformed(address: coordinator.address.description, reason: "the answer lacks the group")
    }
    let code = ErrorCode(failure: row.errorCode)
    // Other members may read topics that this worker may not see.
    if code != .groupIdNotFound, code != .topicAuthorizationFailed {
      try BrokerError.check(row.errorCode, row.errorMessage ?? "group \(group)")
    }
    let rows: [ShareGroupSetting] = row.unknownTags[ShareGroupSetting.tag]
    var settings: [String: String] = [:]
    for setting in rows { settings[setting.name] = setting.value }
    return (code != .groupIdNotFound, rows.isEmpty ? nil : settings)
  }

  private func readSettings() async throws(BrokerError) -> [String: String] {
    do throws(BrokerError) { return try await ownSettings(at: admin) } catch {
      guard case .refused(.groupAuthorizationFailed, _) = error else { throw error }
      throw .refused(
        code: .policyViolation,
        message: "a worker needs Read on the group \(group.debugDescription). To create it on this cluster, it also "
          + "needs DescribeConfigs on the group, to check its settings")
    }
  }

  private func ownSettings(at admin: Admin) async throws(BrokerError) -> [String: String] {
    let own = try await admin.settings(ofGroup: group, timeout: timeout).filter { $0.inheritedFrom == nil }
    return Dictionary(own.map { ($0.name, $0.value) }) { $1 }
  }

  /// One setting decides about copies for all topics of a group. The platform's records must get none, and other jobs
  /// must not go without them for that reason.
  private func checkCopies(_ settings: [String: String]) async throws(BrokerError) {
    guard case .kept(let target, let withCopies) = Self.failedJobs(settings) else { return }
    let misfits = topics.filter { Self.isOfPlatform($0) == withCopies }
    if misfits.isEmpty { return }
    let started = try await ShareStarts(group: group, coordinator: coordinator).startedTopics()
    let hasOtherKind = started.contains { withCopies || Self.isOfPlatform($0) }
    guard hasOtherKind, let added = misfits.first(where: { !started.contains($0) }) else { return }
    let reason =
      withCopies
      ? "copies failed records to \(target), where erasure cannot reach them"
      : "reads the platform's topics, so it keeps no copies of failed jobs"
    throw .refused(
      code: .policyViolation, message: "share group \(group) \(reason). Read \(added) with a group of its own")
  }

  private func setEssentials(missingFrom stated: [String: String]) async throws(BrokerError) -> [Change] {
    var changes: [Change] = stated[Self.isolation] == nil ? [(Self.isolation, "read_committed")] : []
    var created: DeadLetterTopic?
    if wantsDeadLetters, stated[Self.letterTopic] != "" {
      if stated[Self.letterTopic] == nil {
        let sources = try await admin.topics(named: topics, timeout: timeout)
        created = DeadLetterTopic(of: group, prefix: try await letterPrefix(), sources: sources)
        changes.append((Self.letterTopic, created?.name))
      }
      if stated[Self.copies] == nil, !topics.contains(where: Self.isOfPlatform) {
        changes.append((Self.copies, "true"))
      }
    }
    do throws(BrokerError) {
      try await created?.create(admin, timeout: timeout)
      if !changes.isEmpty { try await admin.alterGroup(group, settings: changes, timeout: timeout) }
    } catch {
      guard case .refused(let code, _) = error, !code.isRetriable else { throw error }
      throw refusal(because: error, changes, created)
    }
    return changes
  }

  private func letterPrefix() async throws(BrokerError) -> String {
    let setting = Setting.deadLetterTopicNamePrefix
    let id = try await admin.coordinator(of: group, timeout: timeout).id
    let response = try await coordinator.send(
      DescribeConfigsRequest(broker: id, keys: [setting.name]), timeout: timeout)
    // Whoever may not read it may not direct dead letters either, and needs the name only for advice.
    return response.results.first?.configs.first { $0.name == setting.name }?.value ?? setting.standardValue?.text ?? ""
  }

  /// A refusal is no error, because a missing backoff only brings a job to its last attempt sooner. Each setting has a
  /// request of its own, because a cluster may know only one of them.
  private func setBackoff(missingFrom stated: [String: String]) async throws(BrokerError) -> [Change] {
    let (first, longest) = (GroupSettings.retryBackoffMs.name, GroupSettings.retryBackoffMaxMs.name)
    guard stated[first] == nil else { return [] }
    let wanted: [Change] = [(longest, "60000"), (first, "1000")]
    var changes: [Change] = []
    for change in wanted where stated[change.name] == nil {
      do throws(BrokerError) {
        try await admin.alterGroup(group, settings: [change], timeout: timeout)
        changes.append(change)
      } catch {
        guard case .refused(let code, _) = error, !code.isRetriable else { throw error }
      }
    }
    return changes
  }

  /// A leader learns of the changes a moment after the controller, and would deliver aborted records until then. One
  /// that is down learns of them before it serves again.
  private func waitForLeaders(toKnow changes: [Change]) async throws(BrokerError) {
    guard changes.contains(where: { $0.name == Self.isolation }) else { return }
    let state = try await coordinator.clusterState(ofTopics: topics, timeout: timeout)
    let deadline = ContinuousClock.now + timeout
    for leader in Set(state.topics.flatMap(\.partitions).map(\.leader)) {
      guard let address = state.address(of: leader), let connection = try? await coordinator.connect(to: address) else {
        continue
      }
      while try await ownSettings(at: Admin(connection))[Self.isolation] == nil {
        guard .now < deadline else { throw .timedOut(address: address.description) }
        try? await Task.sleep(for: .milliseconds(10))
      }
    }
  }

  private func refusal(because cause: BrokerError, _ changes: [Change], _ created: DeadLetterTopic?) -> BrokerError {
    let quoted = "'\(group.replacing("'", with: "'\\''"))'"
    let settings = changes.map { "\($0.name)=\($0.value ?? "")" }.joined(separator: " ")
    let commands = [created?.command, "groups config \(quoted) \(settings)"].compactMap { $0 }
    let choice =
      created == nil
      ? ""
      : "To accept that failed jobs are dropped, as they are on Apache Kafka 4.3, add --no-dead-letters "
        + "(in Swift, deadLetters: false). "
    return .refused(
      code: .policyViolation,
      message: "the worker has not created the share group \(group), because it cannot give it safe settings "
        + "(\(cause)). \(choice)An administrator can prepare the group: "
        + commands.map { "streamsocial \($0)" }.joined(separator: " && "))
  }
}
