import Controller
import Metadata
import Mirroring
import Partitions
import Primitives
import Security
import Settings
import Wire

/// Copies the source's topics, numbers of partitions, settings and rights. One broker does this for a mirror. If two do
/// it for a moment, they ask the controller for the same.
final class CatalogCopier {
  private let data: DataLoop
  private let link: SourceLink
  private let controller: ControllerCalls
  private let name: String
  private var lastRound = Instant.zero
  private var lastSettings = Instant.zero
  private var lastState = MirrorState.following
  private var isBusy = false
  /// When all of the source's partitions existed here.
  private(set) var completeAt: Instant?
  private(set) var topicTroubles: [String] = []
  private(set) var settingTroubles: [String] = []

  private typealias Described = [String: [DescribeConfigsResponse.DescribeConfigsResourceResult]]

  init(_ data: DataLoop, _ link: SourceLink, _ controller: ControllerCalls, mirror: String) {
    (self.data, self.link, self.controller, name) = (data, link, controller, mirror)
  }

  /// Nil after a promotion.
  private var definition: MirrorDefinition? {
    data.isClosed ? nil : data.cluster.image.mirror(name).flatMap { $0.state.isCopying ? $0 : nil }
  }

  func tick(_ state: MirrorState, at now: Instant) {
    guard !isBusy, state == .switching || now - lastRound >= .milliseconds(500) else { return }
    lastRound = now
    // A silent broker must not hold up the next question, which goes to another one.
    link.metadata(of: nil, for: .catalog) { [weak self] answer in
      guard let self, !self.isBusy, let response = answer?.response, let definition = self.definition else { return }
      let topics = response.topics.filter { !$0.isInternal && definition.copies(topic: $0.name ?? "__") }
        .sorted { $0.name ?? "" < $1.name ?? "" }
      let isDue = now - self.lastSettings >= .seconds(5) || state != self.lastState
      let names = topics.compactMap(\.name).filter { isDue || self.data.cluster.topic(named: $0) == nil }
      guard let broker = answer.flatMap({ self.link.broker($0.broker, for: .catalog) ?? self.anyBroker }) else {
        return
      }
      if isDue { self.settingTroubles = [] }
      self.isBusy = true
      self.describe(names, at: broker) { [weak self] described in
        guard let self else { return }
        let countdown = Countdown()
        let isComplete = described.map { self.copy(topics, $0, countdown) } ?? false
        if isDue { self.copyRights(from: broker, countdown) }
        countdown.then { [weak self] in
          guard let self else { return }
          self.isBusy = false
          if isDue, described != nil { (self.lastSettings, self.lastState) = (now, state) }
          if isComplete { self.completeAt = max(now, self.completeAt ?? now) }
        }
      }
    }
  }

  private var anyBroker: RemoteBroker? { link.brokers.first.flatMap { link.broker($0, for: .catalog) } }

  /// `done` gets nil if the broker does not answer.
  private func describe(_ topics: [String], at broker: RemoteBroker, _ done: @escaping (Described?) -> Void) {
    var described: Described? = [:]
    let countdown = Countdown()
    // Decoding the settings of all topics at once would take too long for one turn of the loop.
    for first in stride(from: 0, to: topics.count, by: 100) {
      var request = DescribeConfigsRequest()
      request.resources = topics[first...].prefix(100).map { name in
        var resource = DescribeConfigsRequest.DescribeConfigsResource()
        (resource.resourceType, resource.resourceName, resource.configurationKeys) = (2, name, nil)
        return resource
      }
      countdown.expect()
      broker.send(request) { [weak self] response in
        if response == nil { described = nil }
        for result in response?.results ?? [] {
          if result.errorCode == 0 { described?[result.resourceName] = result.configs }
          if result.errorCode == ErrorCode.topicAuthorizationFailed.rawValue {
            self?.complain("the mirror's login needs DescribeConfigs on the topic \(result.resourceName)")
          }
        }
        countdown.arrived()
      }
    }
    countdown.then { done(described) }
  }

  /// Returns whether all partitions exist already.
  private func copy(_ topics: [MetadataResponse.MetadataResponseTopic], _ described: Described, _ countdown: Countdown)
    -> Bool
  {
    guard definition != nil else { return false }
    let image = data.cluster.image
    var plan = TopicPlan(
      mirror: name, defaults: data.cluster.settings, brokers: image.brokers.keys.count(where: image.takesReplicas))
    for topic in topics {
      let local = image.topic(named: topic.name ?? "").map {
        TopicPlan.Local(partitions: $0.partitions.count, settings: image.configs[.topic($0.name)] ?? [:])
      }
      plan.add(topic, described: described[topic.name ?? ""], local: local)
    }
    topicTroubles = plan.conflicts.prefix(5).map { "the topic \($0) exists here, and is no copy of the source's" }
    if !plan.creations.topics.isEmpty {
      order(plan.creations, countdown) { $0.topics.map { ($0.name, $0.errorCode, $0.errorMessage) } }
    }
    if !plan.growth.topics.isEmpty {
      order(plan.growth, countdown) { $0.results.map { ($0.name, $0.errorCode, $0.errorMessage) } }
    }
    if !plan.changes.resources.isEmpty {
      order(plan.changes, countdown) { $0.responses.map { ($0.resourceName, $0.errorCode, $0.errorMessage) } }
    }
    return plan.isComplete
  }

  private func copyRights(from broker: RemoteBroker, _ countdown: Countdown) {
    let hasAuthorizer = data.cluster.file.value(.authorizerClassName)?.text?.isEmpty == false
    countdown.expect()
    broker.send(DescribeAclsRequest(AccessControlFilter())) { [weak self] response in
      defer { countdown.arrived() }
      guard let self, let response, let definition = self.definition else { return }
      if response.errorCode == ErrorCode.clusterAuthorizationFailed.rawValue {
        return self.complain("the mirror's login needs Describe on the source's cluster, to find its groups and rights")
      }
      guard response.errorCode == 0, hasAuthorizer else { return }
      let local = self.data.cluster.image.security.acls.entries.sorted { $0.key < $1.key }.map(\.value)
      let plan = RightsPlan(
        source: AccessControlEntry.entries(in: response), local: local, copied: definition.rights)
      self.carryOut(plan, after: definition.rights, countdown)
    }
  }

  /// Revokes before it forgets, and remembers before it grants. So no entry is left behind if this broker dies.
  private func carryOut(_ plan: RightsPlan, after copied: [String], _ countdown: Countdown) {
    guard plan.fingerprints.count <= RightsPlan.mostEntries else {
      return complain("the source has more than \(RightsPlan.mostEntries) rights, so none are copied")
    }
    if !plan.deletions.filters.isEmpty {
      order(plan.deletions, countdown) { $0.filterResults.map { ("a right", $0.errorCode, $0.errorMessage) } }
    }
    let kept = plan.deletions.filters.isEmpty ? plan.fingerprints : Set(copied + plan.fingerprints).sorted()
    if kept != copied { store(.rights, kept.isEmpty ? nil : kept.joined(separator: ","), countdown) }
    guard !plan.creations.creations.isEmpty else { return }
    order(plan.creations, countdown) { $0.results.map { ("a right", $0.errorCode, $0.errorMessage) } }
  }

  /// Changes one of the mirror's own settings.
  func store(_ field: MirrorDefinition.Field, _ value: String?, _ countdown: Countdown = Countdown()) {
    order(IncrementalAlterConfigsRequest(type: 4, name: "", [(MirrorDefinition.key(name, field), value)]), countdown) {
      _ in []
    }
  }

  private func order<Request: ControllerRequest>(
    _ request: Request, _ countdown: Countdown, results: @escaping (Request.Response) -> [(String, Int16, String?)]
  ) {
    countdown.expect()
    controller.call(request, timeout: .seconds(10)) { [weak self] response in
      // This broker's metadata may not show its last order yet.
      let harmless: [ErrorCode] = [.none, .topicAlreadyExists, .invalidPartitions, .unknownTopicOrPartition]
      for (subject, number, message) in response.map(results) ?? [] {
        guard let code = ErrorCode(rawValue: number), !harmless.contains(code), !code.isRetriable else { continue }
        self?.complain("\(subject) cannot be copied: \(message ?? code.name)")
      }
      countdown.arrived()
    }
  }

  private func complain(_ sentence: String) {
    if settingTroubles.count < 5, !settingTroubles.contains(sentence) { settingTroubles.append(sentence) }
  }
}
