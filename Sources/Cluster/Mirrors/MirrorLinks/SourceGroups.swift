import Metadata
import Mirroring
import Primitives
import Wire

/// Lists the groups of a source, and finds out whether those are all.
final class SourceGroups {
  typealias Listed = ListGroupsResponse.ListedGroup

  /// How the coordinators are found. The mirror's login may lack the right for the better ways.
  private enum Method { case topic, probes, blind }

  private let link: SourceLink
  private var method = Method.topic
  private var lastReset = Instant.zero

  init(_ link: SourceLink) { self.link = link }

  var note: String? {
    method == .blind
      ? "the groups of an offline source broker could be missed, because the mirror's principal lacks Describe "
        + "on the topic \(InternalTopics.offsets)" : nil
  }

  /// Calls `found` for each group. Then `done` gets the reason why some may be missing, or nil.
  func list(at now: Instant, found: @escaping (Listed, RemoteBroker) -> Void, done: @escaping (String?) -> Void) {
    if now - lastReset >= .seconds(60) {
      method = .topic
      lastReset = now
    }
    let countdown = Countdown()
    let method = self.method
    var census = CoordinatorCensus()
    var silent = Set(link.brokers)
    for id in link.brokers {
      guard let broker = link.broker(id, for: .catalog) else { continue }
      var before: [BrokerID]?
      var after: [BrokerID]?
      var hasListed = false
      // A broker answers the three requests in their order.
      let answers = Countdown()
      askCoordinators(broker, by: method, answers) { before = $0 }
      answers.expect()
      broker.send(ListGroupsRequest()) { response in
        hasListed = response?.errorCode == 0
        for group in (response?.groups ?? []).sorted(by: { $0.groupId < $1.groupId }) { found(group, broker) }
        answers.arrived()
      }
      askCoordinators(broker, by: method, answers) { after = $0 }
      countdown.expect()
      answers.then {
        if hasListed, let before, let after {
          census.add(id, before: before, after: after)
          silent.remove(id)
        }
        countdown.arrived()
      }
    }
    countdown.then {
      if let id = silent.min() { return done("broker \(id) of the source has not listed its groups") }
      done(
        census.isComplete
          ? nil
          : "some groups cannot be read, because a partition of the source's \(InternalTopics.offsets) has no leader")
    }
  }

  /// Asks for the coordinator of each shard. `known` gets them, if the broker tells them.
  private func askCoordinators(
    _ broker: RemoteBroker, by method: Method, _ countdown: Countdown, known: @escaping ([BrokerID]) -> Void
  ) {
    switch method {
    case .blind: known([])
    case .topic:
      countdown.expect()
      broker.send(MetadataRequest(describing: [InternalTopics.offsets]), upTo: 12) { [weak self] response in
        defer { countdown.arrived() }
        guard let topic = response?.topics.first else { return }
        if topic.errorCode == ErrorCode.topicAuthorizationFailed.rawValue { self?.method = .probes }
        guard topic.errorCode == 0 || topic.errorCode == ErrorCode.unknownTopicOrPartition.rawValue else { return }
        known(topic.partitions.sorted { $0.partitionIndex < $1.partitionIndex }.map { BrokerID($0.leaderId) })
      }
    case .probes:
      countdown.expect()
      broker.withVersion(of: FindCoordinatorRequest.self, upTo: 4) { [weak self] version in
        guard version == 4 else {
          if version != nil { self?.method = .blind }
          return countdown.arrived()
        }
        var request = FindCoordinatorRequest()
        request.coordinatorKeys = CoordinatorCensus.probes
        broker.send(request, upTo: 4) { [weak self] response in
          defer { countdown.arrived() }
          guard let rows = response?.coordinators, !rows.isEmpty else { return }
          if rows.contains(where: { $0.errorCode == ErrorCode.groupAuthorizationFailed.rawValue }) {
            self?.method = .blind
          } else {
            known(rows.sorted { $0.key < $1.key }.map { $0.errorCode == 0 ? BrokerID($0.nodeId) : BrokerID.none })
          }
        }
      }
    }
  }
}
