import Metadata
import Primitives
import Settings
import Wire

/// Nodes that join, leave and restart. Operators ask for this with the settings in `NodeSettings`.
extension ActiveController {
  /// The metadata keeps every id permanently.
  private static let mostNodes = 10_000

  /// Whether a node may register. Without an operator's word, it must at least follow the quorum, as a real one does.
  func admits(_ id: BrokerID) -> Bool {
    if image.standings[id] == .removed, flaw("removed nodes register") { return true }
    if image.standings[id] == .removed { return false }
    return quorum.voters.isEmpty || isKnown(id) || (quorum.observers.contains(id) && hasRoomForNode)
  }

  private func isKnown(_ id: BrokerID) -> Bool {
    image.standings[id] != nil || image.brokers[id] != nil || image.controllers[id] != nil || quorum.voters.contains(id)
      || image.partitionsByBroker[id] != nil
  }

  private var hasRoomForNode: Bool {
    max(image.standings.count, image.brokers.count + image.controllers.count) < Self.mostNodes
  }

  func record(_ standing: NodeStanding, of id: BrokerID) -> MetadataRecord {
    MetadataImage.config(.clusterDefault, NodeSettings.standing(of: id.rawValue), standing.rawValue)
  }

  /// `streamsocial.replication.factor`, or 0 if it is not set.
  var raisedReplicationFactor: Int16 {
    let settings = SettingSources(allBrokers: image.configs[.clusterDefault] ?? [:])
    return Int16(clamping: settings.integer(NodeSettings.replicationFactor))
  }

  var defaultReplicationFactor: Int16 { max(configuration.defaultReplicationFactor, raisedReplicationFactor) }

  /// Throws unless the nodes may get the orders among these changes of the settings for all brokers.
  func checkOrders(_ changes: [(key: String, value: String?)]) throws(Refusal) {
    var draining: [BrokerID] = []
    for (name, value) in changes {
      if name == NodeSettings.restart.name, let value { try checkRestart(value) }
      guard let id = NodeSettings.node(named: name).map({ BrokerID($0) }) else { continue }
      func refused(_ reason: String) -> Refusal { Refusal(code: .policyViolation, message: "Node \(id) \(reason).") }
      let before = image.standings[id]
      switch value.flatMap(NodeStanding.init) {
      case nil where value == NodeSettings.readmitted: if before != .removed { throw refused("is not removed") }
      case .joining:
        var isTaken = isKnown(id)
        if flaw("an id is admitted twice") { isTaken = false }
        if isTaken {
          throw Refusal(code: .duplicateResource, message: "The id \(id) is taken, or was used before.")
        }
        guard hasRoomForNode else { throw refused("would be one of more than \(Self.mostNodes)") }
      case _ where !isKnown(id): throw refused("does not exist")
      case _ where before == .removed: throw refused("is removed")
      case .active: if hasLeft(id) { throw refused("has handed over everything, and is stopping") }
      case .draining: if before != .draining { draining.append(id) }
      case .removed, nil: throw refused("can only be set to draining, or back to active")
      }
    }
    for id in draining { try checkDrain(of: id, with: draining) }
  }

  /// The change that is stored for a change of the settings for all brokers.
  static func stored(_ change: (key: String, value: String?)) -> (key: String, value: String?) {
    let isReadmission = change.value == NodeSettings.readmitted && NodeSettings.node(named: change.key) != nil
    return isReadmission ? (change.key, NodeStanding.joining.rawValue) : change
  }

  // MARK: leaving

  /// Whether the node has neither a replica nor a vote left. It then stops by itself.
  private func hasLeft(_ id: BrokerID) -> Bool { image.isDrained(id) && !quorum.voters.contains(id) }

  /// A drain gives up a rack only if none of its brokers stays. So it may have to wait for one that takes no replicas.
  private func awaitedBroker(forMoving id: BrokerID, of replicas: [BrokerID], staying: [BrokerID], takers: [BrokerID])
    -> BrokerID?
  {
    func rack(_ broker: BrokerID) -> String { image.brokers[broker]?.rack ?? " \(broker)" }
    let held = Set(replicas.filter(staying.contains).map(rack))
    let kept = Set(staying.map(rack))
    guard replicas.contains(id), !held.contains(rack(id)), kept.contains(rack(id)) || kept.count >= replicas.count
    else {
      return nil
    }
    let suitable = staying.filter { !held.contains(rack($0)) }
    return suitable.contains(where: takers.contains) ? nil : suitable.first
  }

  private func checkDrain(of id: BrokerID, with others: [BrokerID]) throws(Refusal) {
    func refused(_ reason: String) -> Refusal {
      Refusal(code: .policyViolation, message: "Cannot remove node \(id): \(reason).")
    }
    func stays(_ node: BrokerID) -> Bool { !others.contains(node) && !image.isRetiring(node) }
    if quorum.voters.contains(id) {
      let rest = quorum.voters.filter(stays)
      if rest.isEmpty { throw refused("no voter would remain") }
      if rest.count(where: quorum.inSync.contains) <= rest.count / 2 {
        throw refused("too few of the other voters run. Remove the lost ones first")
      }
    }
    guard image.brokers[id] != nil || image.partitionsByBroker[id] != nil else { return }
    let staying = image.sortedBrokers.map(\.id).filter(stays)
    let takers = staying.filter { image.isActive($0) && image.takesReplicas($0) }
    for place in image.partitions(on: id) {
      guard let partition = image.partition(place), let topic = image.topic(place.topic)?.name else { continue }
      let replicas = partition.targetReplicas
      if staying.count < replicas.count {
        throw refused("\(topic) needs \(replicas.count) brokers, and \(staying.count) would remain")
      }
      if !partition.hasLeader {
        throw refused(
          "\(topic)-\(place.partition) has no leader to replicate from. Start one of its brokers. If the disk "
            + "is lost, start the broker with an empty one, and see what `status` says")
      }
      if takers.count(where: { !replicas.contains($0) }) < replicas.count(where: { !stays($0) }) {
        throw refused("the brokers that could take \(topic)-\(place.partition) are down or cordoned")
      }
      if let awaited = awaitedBroker(forMoving: id, of: replicas, staying: staying, takers: takers) {
        throw refused(
          "to stay in as many racks, \(topic)-\(place.partition) needs node \(awaited), which is down or cordoned. "
            + "Start it, or remove both")
      }
    }
    if staying.count < configuration.defaultReplicationFactor {
      throw refused(
        "new topics need \(configuration.defaultReplicationFactor) brokers (default.replication.factor), and "
          + "\(staying.count) would remain")
    }
    if staying.count < raisedReplicationFactor {
      throw refused(
        "new topics need \(raisedReplicationFactor) brokers, and \(staying.count) would remain. "
          + "`replicate --factor \(staying.count)` lowers that")
    }
    let needed = image.brokers.keys.filter { !stays($0) }.reduce(0) { $0 + loads.bytes(on: $1, image) }
    if let room = loads.room(on: takers), room < needed {
      throw refused("\(needed >> 20) MiB must move, and the other disks have room for \(room >> 20) MiB")
    }
  }

  /// Lets drained voters lose their votes, and unregisters the nodes that have left and stopped.
  mutating func finishRemovals(at now: Instant, into effects: inout [ControllerEffect]) {
    for id in image.standings.keys.filter({ image.standings[$0] == .draining }).sorted() {
      var isDrained = image.isDrained(id)
      if flaw("a node is removed before it is empty") { isDrained = true }
      guard isDrained else { continue }
      if quorum.voters.contains(id) {
        allowVoterChanges(at: now, into: &effects)
        continue
      }
      var records = [record(.removed, of: id)]
      if let broker = image.broker(id) {
        var isFenced = broker.fenced
        if flaw("a node is removed before it is empty") { isFenced = true }
        guard isFenced, !isLeaving(id) else { continue }
        var removal = UnregisterBrokerRecord()
        removal.brokerId = id.rawValue
        removal.brokerEpoch = broker.epoch.rawValue
        records += [.unregisterBroker(removal)] + featureChanges(id, becoming: nil)
      }
      sessions[id] = nil
      append(records, at: now, into: &effects)
    }
  }

  // MARK: restarting

  /// NOT_ENOUGH_REPLICAS means that the cluster cannot spare the node yet, and POLICY_VIOLATION that it never can.
  private func checkRestart(_ order: String) throws(Refusal) {
    let allowsOutage = order.hasSuffix(NodeSettings.allowsOutage)
    let incarnation = UUID128(String(order.prefix { $0 != "," }))
    let nodes = Set(image.brokers.keys).union(image.controllers.keys).sorted()
    guard let id = nodes.first(where: { image.incarnation(of: $0) == incarnation }) else {
      throw Refusal(code: .brokerIdNotRegistered, message: "No node has this incarnation.")
    }
    func refused(_ reason: String, isForGood: Bool) -> Refusal {
      Refusal(code: isForGood ? .policyViolation : .notEnoughReplicas, message: reason)
    }
    var obstacle: Refusal?
    for place in image.partitions(on: id) {
      guard let partition = image.partition(place), partition.isr.contains(id),
        let topic = image.topic(place.topic)?.name
      else { continue }
      let count = partition.targetReplicas.count
      var needed = min(minInSyncReplicas(topic), count)
      if needed == count {
        guard allowsOutage else {
          throw refused("\(topic) has no replica to spare: it has \(count), and needs \(needed)", isForGood: true)
        }
        needed -= 1
      }
      if flaw("a node restarts although it is needed") { continue }
      if partition.isr.count <= needed, obstacle == nil {
        obstacle = refused("\(topic)-\(place.partition) has too few replicas in sync", isForGood: false)
      }
    }
    if quorum.voters.contains(id) {
      let majority = quorum.voters.count / 2 + 1
      if majority == quorum.voters.count, !allowsOutage {
        throw refused("a quorum of \(quorum.voters.count) has no voter to spare", isForGood: true)
      }
      if quorum.voters.count(where: { $0 != id && quorum.inSync.contains($0) }) < min(majority, quorum.voters.count - 1)
      {
        let behind = quorum.voters.filter { $0 != id && !quorum.inSync.contains($0) }.map { "node \($0)" }
        obstacle = refused(
          "too few of the other voters are in sync; start or remove \(behind.joined(separator: " or "))",
          isForGood: false)
      }
    }
    if let other = nodes.first(where: { $0 != id && isLive($0) && image.incarnation(of: $0) == image.restarting }) {
      obstacle = refused(
        "node \(other) is about to restart; if that was interrupted, restart it first", isForGood: false)
    }
    if let obstacle { throw obstacle }
  }

  func isLive(_ id: BrokerID) -> Bool { image.brokers[id].map { !$0.fenced } ?? quorum.inSync.contains(id) }
}
