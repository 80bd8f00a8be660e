import KafkaClient

/// Findings about settings that keep clients from using brokers that run well.
extension Judgement {
  static func settings(_ facts: Facts) -> [Finding] { advertised(facts) + replicationFactors(facts) }

  /// Brokers that the monitor has never reached, although they keep up with the controller.
  private static func advertised(_ facts: Facts) -> [Finding] {
    guard let quorum = facts.observation.quorum, quorum.voters.contains(where: { $0.lastCaughtUpAt != nil }) else {
      return []
    }
    return facts.brokers.map(\.view).compactMap { broker in
      guard broker.state == .failed, broker.isMember == true, broker.lastSeen == nil, quorum.isCurrent(broker.id),
        facts.observation.processes == nil, let address = broker.shownAddress
      else { return nil }
      return Finding(
        code: "broker-address", subject: "\(broker.id)", severity: .warning,
        text: "the controller hears from broker \(broker.id), so check whether clients can reach its advertised "
          + "address \(address) (advertised.listeners)", word: .degraded)
    }
  }

  /// Only a warning, because existing topics work, and so do new ones with a replication factor of their own.
  private static func replicationFactors(_ facts: Facts) -> [Finding] {
    guard let metadata = facts.observation.metadata, !metadata.brokers.isEmpty else { return [] }
    let brokers = facts.brokers.count
    var needs = [("default.replication.factor", "topics cannot be created automatically")]
    if !metadata.topics.contains(where: { $0.name == "__consumer_offsets" }) {
      needs.append(("offsets.topic.replication.factor", "consumer groups cannot work"))
    }
    if !metadata.topics.contains(where: { $0.name == Admin.transactionsTopic }) {
      needs.append(("transaction.state.log.replication.factor", "transactions cannot work"))
    }
    if !metadata.topics.contains(where: { $0.name == Admin.shareStatesTopic }) {
      needs.append(("share.coordinator.state.topic.replication.factor", "share groups cannot work"))
    }
    return needs.compactMap { setting, consequence in
      guard let factor = facts.observation.replicationFactors[setting], factor > brokers else { return nil }
      return Finding(
        code: "replication-factor", subject: setting, severity: .warning,
        text: "\(consequence), because \(setting) is \(factor) and the cluster has \(count(brokers, "broker"))",
        word: .healthy)
    }
  }
}

extension ClusterObservation {
  /// A bootstrap server has answered, but no broker does at the address that it advertises. Clients cannot use such a
  /// cluster, and nothing is known about its state. So the result is an observation without answers, with this reason.
  var withoutWrongAddresses: ClusterObservation {
    guard let entrance, let metadata, !answers.isEmpty, answers.allSatisfy({ !$0.answered }),
      !wasStarved || answers.allSatisfy(\.wasRefused)
    else { return self }
    let brokers = metadata.brokers.prefix(3).map { broker in
      let reason = answers.first { $0.broker == broker.id }?.reason ?? "no answer"
      return "broker \(broker.id) at \(Phrase.clean(broker.address.description)): \(Phrase.clean(reason))"
    }
    var lost = ClusterObservation(at: at)
    lost.platform = platform
    lost.entrance = entrance
    lost.failures = [
      "\(entrance) answers, but no broker can be reached at the address that it advertises "
        + "(\(brokers.joined(separator: "; "))); correct advertised.listeners, or the mapping of ports and names"
    ]
    return lost
  }
}
