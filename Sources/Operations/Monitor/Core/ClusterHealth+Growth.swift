import KafkaClient
import Wire

/// Racks, moves, and nodes that are only controllers.
extension ClusterHealth {
  /// After an election, a voter needs a moment for its first fetch. Milliseconds.
  private static let controllerPatience: Int64 = 2_000
  /// A longer list of bootstrap servers is shortened in commands.
  private static let serversMax = 5

  mutating func fillGrowth(_ model: inout ClusterModel, _ observation: ClusterObservation) {
    if model.brokers.contains(where: { $0.rack != nil }) { model.racks = RackView.all(of: model.brokers) }
    let controllers = controllerNodes(observation)
    model.controllers = controllers.isEmpty ? nil : controllers
    model.moves = Self.moves(observation)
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
          member?.lastFetchAt == nil && controllersSeenAt[id].map { at - $0 <= Self.controllerPatience } == true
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

extension FailureTolerance {
  /// How many racks can fail, whichever they are, before acks=all writes to a partition are refused or no controller can
  /// be elected. It counts the same partitions as `judge`. A node whose rack is unknown counts as a rack of its own.
  ///
  /// - Parameter voters: the living ones, and the number of all. Nil for a cluster without a quorum.
  static func racks(
    topics: [TopicDescription], dead: Set<Int32>, voters: (living: [Int32], total: Int)?, racks: [Int32: String]
  ) -> Int? {
    /// The worst case takes the racks with the most nodes first.
    func reserve(of nodes: [Int32], needed: Int) -> Int {
      let named = nodes.compactMap { racks[$0] }
      let sizes = Set(named).map { rack in named.count { $0 == rack } }.sorted(by: >)
      var left = nodes.count
      return (sizes + repeatElement(1, count: nodes.count - named.count)).count { size in
        left -= size
        return left >= needed
      }
    }
    var smallest = voters.map { reserve(of: $0.living, needed: $0.total / 2 + 1) }
    for topic in topics {
      for partition in topic.partitions {
        guard let needed = PartitionHealth.needed(topic, partition), partition.replicas.count > needed else { continue }
        smallest = min(smallest ?? .max, reserve(of: partition.inSync.filter { !dead.contains($0) }, needed: needed))
      }
    }
    return smallest
  }
}
