import KafkaClient
import Wire

/// Racks, moves, and nodes that are only controllers.
extension ClusterHealth {
  /// After an election, a voter needs a moment for its first fetch. Milliseconds.
  private static let controllerTimeout: Int64 = 2_000
  /// A longer list of bootstrap servers is shortened in commands.
  private static let serversMax = 5

  mutating func fillGrowth(_ model: inout ClusterModel, _ observation: ClusterObservation) {
    if model.brokers.contains(where: { $0.rack != nil }) { model.racks = RackView.all(of: model.brokers) }
    let controllers = controllerNodes(observation)
    model.controllers = controllers.isEmpty ? nil : controllers
    model.moves = Self.moves(observation)
    let losses = (observation.report?.losses ?? []).map {
      LostReplicas(broker: $0.broker, topic: $0.topic, partitions: $0.partitions)
    }
    // The report may be some seconds old.
    if !losses.isEmpty, model.partitions.offline != 0 { model.lostReplicas = losses }
    if hasLostBrokers || bootstrapServers.split(separator: ",").count > Self.serversMax {
      let addresses = model.brokers.filter { $0.serves && $0.standing != "draining" }.compactMap(\.shownAddress)
      if !addresses.isEmpty { currentServers = addresses.prefix(3).joined(separator: ",") }
      model.currentServers = currentServers
    }
  }

  private mutating func controllerNodes(_ observation: ClusterObservation) -> [ControllerNodeView] {
    let (at, voters) = (observation.at, knownVoters ?? [])
    let nodes = (observation.report?.nodes ?? []).filter { $0.isOnlyController && !$0.isLeaving }
    let ids = Set(voters).union(nodes.map(\.id)).subtracting(brokers.keys)
    controllersSeenAt = controllersSeenAt.filter { ids.contains($0.key) }
    return ids.sorted().map { id in
      let node = nodes.first { $0.id == id }
      var view = ControllerNodeView(
        id: id, host: node?.host, isActive: knownController == id, isVoter: voters.contains(id))
      guard let quorum = observation.quorum, quorum.id != nil else { return view }
      let member = (quorum.voters + quorum.observers).first { $0.id == id }
      if let member, FailureTolerance.isAlive(member, of: quorum, alive: [], dead: [], at: at) {
        controllersSeenAt[id] = member.lastFetchAt.map { min(at, $0) } ?? at
        view.isLive = true
      } else {
        view.isLive =
          member?.lastFetchAt == nil && controllersSeenAt[id].map { at - $0 <= Self.controllerTimeout } == true
      }
      return view
    }
  }

  private static func moves(_ observation: ClusterObservation) -> MovesView? {
    guard let listed = observation.moves else { return nil }
    guard let report = observation.report else {
      let sentence = listed.isEmpty ? "Nothing is moving." : "\(Phrase.count(listed.count, "move")) under way."
      return MovesView(
        isUnderWay: !listed.isEmpty, sentence: sentence, left: listed.count,
        partitions: Array(listed.prefix(MovesView.partitionsMax)))
    }
    let isAwaited = report.nodes.contains { $0.isBroker && ($0.isJoining || $0.isLeaving) }
    return MovesView(
      isUnderWay: report.movesLeft > 0 || isAwaited && !report.isAtRest, sentence: Phrase.clean(report.sentence),
      left: Int(report.movesLeft), done: Int(report.movesDone), bytesLeft: report.bytesLeft,
      timeLeft: max(0, min(report.secondsLeft, .max / 1_000)) * 1_000,
      partitions: report.moves.prefix(MovesView.partitionsMax).map {
        .init(
          topic: $0.topic, partition: $0.partition, from: $0.from, to: $0.to, bytes: $0.bytes,
          bytesCopied: $0.bytesCopied)
      })
  }
}
