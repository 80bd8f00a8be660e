import Metadata
import Primitives
import Settings
import Wire

/// The `ClusterReport`, from which commands and the dashboard show nodes and moves.
extension ActiveController {
  private static let mostReportedMoves = 200

  func report(at now: Instant) -> ClusterReport {
    var report = ClusterReport()
    report.nodes = reportedNodes()
    for (index, node) in report.nodes.enumerated() where hungDisks.contains(BrokerID(node.id)) {
      report.nodes[index].isDiskHung = true
    }
    report.hasFixedVoters = image.level(of: .quorum) == 0
    report.losses = image.losses
    report.defaults = reportedDefaults()
    var (missing, unsent): ([BrokerID: Int64], [BrokerID: Int64]) = ([:], [:])
    for id in image.reassigning.sorted() {
      guard let partition = image.partition(id) else { continue }
      var move = ClusterReport.Move()
      move.topic = image.topic(id.topic)?.name ?? ""
      move.partition = id.partition.rawValue
      move.from = partition.removingReplicas.map(\.rawValue)
      move.to = partition.addingReplicas.map(\.rawValue)
      move.bytes = loads.bytes(of: id)
      var copied: Int64 = 0
      for target in partition.addingReplicas {
        let bytes = loads.missing(of: id, on: target)
        missing[target, default: 0] += bytes
        unsent[partition.leader, default: 0] += bytes
        copied += move.bytes - bytes
      }
      move.bytesCopied = copied / Int64(max(1, move.to.count))
      report.bytesDone += copied
      if report.moves.count < Self.mostReportedMoves { report.moves.append(move) }
    }
    for move in balancer.waiting {
      for target in move.added {
        missing[target, default: 0] += move.bytes
        unsent[move.from[0], default: 0] += move.bytes
      }
    }
    report.movesLeft = Int32(clamping: image.reassigning.count + balancer.waiting.count)
    report.bytesLeft = missing.values.reduce(0, +)
    if let progress = balancer.progress {
      report.movesDone = Int32(clamping: progress.moves)
      report.bytesDone += progress.bytes
      report.bytesPerSecond = Int64(
        Double(report.bytesDone) * 1000 / Double(max(1000, (now - progress.since).milliseconds)))
    }
    // No broker is faster than its throttle.
    let limits = [(Setting.followerReplicationThrottledRate, missing), (.leaderReplicationThrottledRate, unsent)]
      .flatMap { rate, bytes in bytes.map { (seconds: $1 / throttle(rate, of: $0), broker: $0, rate: rate.name) } }
    let slowest = limits.max { $0 < $1 }
    report.secondsLeft = max(
      slowest?.seconds ?? 0, report.bytesPerSecond > 0 ? report.bytesLeft / report.bytesPerSecond : 0)
    (report.balancing, report.obstacle) = state(isMoving: report.movesLeft > 0, at: now)
    if let slowest, report.obstacle.isEmpty, !balancer.running.isEmpty,
      image.configs[.broker(slowest.broker)]?[slowest.rate] != nil
    {
      report.obstacle = "broker \(slowest.broker) has its own \(slowest.rate), which `balance --throttle` would replace"
    }
    return report
  }

  private func state(isMoving: Bool, at now: Instant) -> (String, obstacle: String) {
    var obstacle = ""
    if isDraining, let id = balancer.stranded, let topic = image.topic(id.topic) {
      obstacle = "no running broker in a suitable rack has room for \(topic.name)-\(id.partition)"
    }
    let leaving = image.standings.filter { $0.value == .draining }.keys.sorted().flatMap(image.partitions(on:))
    if let id = leaving.first(where: { image.partition($0)?.hasLeader == false }), let topic = image.topic(id.topic) {
      obstacle = "\(topic.name)-\(id.partition) has no leader to replicate from"
    }
    let targets = image.reassigning.compactMap(image.partition).flatMap(\.addingReplicas)
    if let target = targets.filter({ !image.isActive($0) }).min() {
      obstacle = "broker \(target), a move's target, is down"
    }
    if isMoving { return ("moving", obstacle) }
    if isDraining { return (obstacle.isEmpty ? "planning" : "waiting", obstacle) }
    guard isBalancingOn else { return ("off", "") }
    // A dead broker is named first: it needs the operator, while an election ends by itself.
    if brokerThatIsDown == nil {
      if let rebalanceAt, rebalanceAt < now + .seconds(10) {
        return ("waiting", "preferred replicas are about to lead again")
      }
      guard now >= balancer.checkAt || now < balancer.heldUntil else { return ("balanced", "") }
    }
    return obstacleToBalancing(at: now).map { ("waiting", $0) } ?? ("planning", "")
  }

  private func reportedDefaults() -> ClusterReport.Defaults {
    var defaults = ClusterReport.Defaults()
    defaults.replicas = Int32(defaultReplicationFactor)
    defaults.raisedReplicas = Int32(raisedReplicationFactor)
    defaults.minInSync = Int32(clamping: minInSyncReplicas(""))
    defaults.closedBrokers = image.brokers.keys.filter { !image.takesReplicas($0) }.sorted().map(\.rawValue)
    return defaults
  }

  private func reportedNodes() -> [ClusterReport.Node] {
    let ids = Set(image.brokers.keys).union(image.controllers.keys).union(image.standings.keys).union(quorum.voters)
      .union(image.partitionsByBroker.keys)
    var nodes = ids.sorted().map(reportedNode)
    let places = Dictionary(uniqueKeysWithValues: zip(nodes.map { BrokerID($0.id) }, 0...))
    for topic in image.topics.values {
      for (number, partition) in topic.partitions.enumerated() {
        let load = loads.partitions[TopicIDPartition(topic.id, PartitionID(Int32(truncatingIfNeeded: number)))]
        for replica in partition.replicas where !partition.addingReplicas.contains(replica) {
          guard let place = places[replica] else { continue }
          nodes[place].replicas += 1
          if partition.leader == replica { nodes[place].leaders += 1 }
          nodes[place].replicasBehind += partition.isr.contains(replica) ? 0 : 1
          nodes[place].bytes += load?.bytes ?? 0
          nodes[place].bytesPerSecond += load?.bytesPerSecond ?? 0
        }
      }
    }
    return nodes
  }

  private func reportedNode(_ id: BrokerID) -> ClusterReport.Node {
    var node = ClusterReport.Node()
    let standing = image.standings[id] ?? .active
    node.id = id.rawValue
    node.standing = standing.rawValue
    guard standing != .removed else { return node }
    let broker = image.broker(id)
    let listener = image.controllers[id]?.listeners.first
    node.isVoter = quorum.voters.contains(id)
    node.isActiveController = quorum.leader == id
    (node.isBroker, node.isController, node.isLive) = (
      broker != nil, node.isVoter || image.isController(id), isLive(id)
    )
    node.rack = broker?.rack
    node.host = broker?.listeners.first?.host ?? listener?.host ?? ""
    if node.isController, let listener { (node.controllerHost, node.controllerPort) = (listener.host, listener.port) }
    node.incarnation = image.incarnation(of: id) ?? .zero
    node.diskBytes = loads.disks[id]?.total ?? 0
    node.freeBytes = loads.disks[id]?.free ?? 0
    return node
  }
}
