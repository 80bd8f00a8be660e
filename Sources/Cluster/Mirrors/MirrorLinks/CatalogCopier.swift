import Controller
import Metadata
import Mirroring
import Partitions
import Primitives
import Settings
import Wire

/// Copies the source's topics, numbers of partitions and settings. One broker does this for a mirror.
final class CatalogCopier {
  private let data: DataLoop
  private let link: SourceLink
  private let orders: MirrorOrders
  private let name: String
  private var lastRound = Instant.zero
  private var lastSettings = Instant.zero
  private var lastState = MirrorState.following
  private var isBusy = false
  /// When all of the source's partitions existed here.
  private(set) var completeAt: Instant?
  private var conflicts: [String] = []

  private typealias Described = [String: [DescribeConfigsResponse.DescribeConfigsResourceResult]]

  init(_ data: DataLoop, _ link: SourceLink, _ host: any MirrorHost, mirror: String) {
    self.data = data
    self.link = link
    orders = MirrorOrders(host, mirror: mirror)
    name = mirror
  }

  var problems: [String] { conflicts + orders.problems }

  /// The mirror's definition. Nil after a promotion.
  private var definition: MirrorDefinition? {
    data.isClosed ? nil : data.cluster.image.mirror(name).flatMap { $0.state.isCopying ? $0 : nil }
  }

  func tick(_ state: MirrorState, at now: Instant) {
    guard !isBusy, state == .switching || now - lastRound >= .milliseconds(500) else { return }
    lastRound = now
    let round = StewardRound(seen: data.cluster.offset)
    // A silent broker must not hold up the next question, which goes to another one.
    link.metadata(of: nil, for: .catalog) { [weak self] answer in
      guard let self, !self.isBusy, let response = answer?.response, let definition = self.definition else { return }
      let topics = response.topics.filter { !$0.isInternal && $0.name.map(definition.copies(topic:)) == true }
        .sorted { $0.name ?? "" < $1.name ?? "" }
      let isDue = now - self.lastSettings >= .seconds(5) || state != self.lastState
      let names = topics.compactMap(\.name).filter { isDue || self.data.cluster.topic(named: $0) == nil }
      guard let broker = answer.flatMap({ self.link.broker($0.broker, for: .catalog) ?? self.anyBroker }) else {
        return
      }
      if isDue { self.orders.problems = [] }
      self.isBusy = true
      self.orders.begin(round)
      self.describe(names, at: broker) { [weak self] described in
        guard let self else { return }
        let countdown = Countdown()
        let isComplete = described.map { self.copy(topics, $0, countdown) } ?? false
        countdown.then { [weak self] in
          guard let self else { return }
          self.isBusy = false
          if isDue, described != nil, !self.orders.isOvertaken {
            self.lastSettings = now
            self.lastState = state
          }
          if isComplete { self.completeAt = max(now, self.completeAt ?? now) }
        }
      }
    }
  }

  private var anyBroker: RemoteBroker? { link.brokers.first.flatMap { link.broker($0, for: .catalog) } }

  /// Asks for the topics' settings. `done` gets nil if the broker does not answer.
  private func describe(_ topics: [String], at broker: RemoteBroker, _ done: @escaping (Described?) -> Void) {
    var described: Described? = [:]
    let countdown = Countdown()
    // Decoding the settings of all topics at once would take too long for one turn of the loop.
    for first in stride(from: 0, to: topics.count, by: 100) {
      let request = DescribeConfigsRequest(topics: Array(topics[first...].prefix(100)))
      countdown.expect()
      broker.send(request) { [weak self] response in
        if response == nil { described = nil }
        for result in response?.results ?? [] {
          if result.errorCode == 0 { described?[result.resourceName] = result.configs }
          if result.errorCode == ErrorCode.topicAuthorizationFailed.rawValue {
            self?.orders.complain("the mirror's principal needs DescribeConfigs on the topic \(result.resourceName)")
          }
        }
        countdown.arrived()
      }
    }
    countdown.then { done(described) }
  }

  /// Carries out a `TopicPlan`. Returns whether all partitions exist already.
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
    conflicts = plan.conflicts.prefix(5).map { "the topic \($0) exists here, and is not a mirror topic" }
    if !plan.creations.topics.isEmpty {
      orders.send(plan.creations, countdown) { $0.topics.map { ($0.name, $0.errorCode, $0.errorMessage) } }
    }
    if !plan.growth.topics.isEmpty {
      orders.send(plan.growth, countdown) { $0.results.map { ($0.name, $0.errorCode, $0.errorMessage) } }
    }
    if !plan.changes.resources.isEmpty {
      orders.send(plan.changes, countdown) { $0.responses.map { ($0.resourceName, $0.errorCode, $0.errorMessage) } }
    }
    return plan.isComplete
  }
}
