import Broker
import Machine
import Primitives
import SimulatedMachine
import Wire

/// Random events: the actions of clients, and faults.
extension NodeStorm {
  func scheduleDisturbances() {
    clients.slowness = world.slowness.amidAccidents
    for disturbance in world.disturbances { schedule(disturbance.kind, mean: disturbance.mean) }
  }

  private func schedule(_ kind: NodeDisturbance, mean: TimeSpan) {
    cluster.world.schedule(after: chance.span(in: .zero...(mean * 2))) { [weak self] in self?.disturb(kind, mean) }
  }

  private func after(_ range: ClosedRange<Int64>, _ work: @escaping () -> Void) {
    cluster.world.schedule(after: .milliseconds(Int64.random(in: range, using: &chance)), work)
  }

  private func disturb(_ kind: NodeDisturbance, _ mean: TimeSpan) {
    guard !isCalm else { return }
    schedule(kind, mean: mean)
    // A deed takes long, so the clients do less meanwhile.
    guard !isQuiet || (kind.isWork && !kind.isOrder && chance.chance(0.25)) else { return }
    let index = anyPresent()
    switch kind {
    case .produce: producers.randomElement(using: &chance)?.produce()
    case .kill: kill(index)
    case .powerLoss: if mayDie(index), debts[index] == .none { losePower(index) }
    case .stop: stop(index)
    case .loseDisk: loseDisk(index)
    case .accidentsInARow: befall(index)
    case .killAll: killAll()
    case .powerLossOfAll: cutPowerOfAll()
    case .powerLossAfterCut, .powerLossAfterElection: awaitedMoments.insert(kind)
    case .powerLossOfJoiner: awaitJoiner(index)
    case .cut: divide()
    case .slowLink: slowDown()
    case .reset:
      struck(.reset, \.resets)
      let names = cluster.hosts.map(\.name) + [cluster.clientHost]
      cluster.world.network.reset(names[index], names[Int.random(in: names.indices, using: &chance)])
    case .pause:
      guard let process = cluster.hosts[index].process else { return }
      struck(.pause, \.pauses)
      let span = TimeSpan.milliseconds(Int64.random(in: 50...1500, using: &chance))
      cluster.narrate("node \(index + 1) is paused for \(span)")
      process.pause(for: span)
    case .diskFull, .syncFailure: troubleDisk(index, isFull: kind == .diskFull)
    case .reassign: reassign()
    case .changeTopics: changeTopics()
    case .deleteRecords: deleteRecords()
    case .changeQuotas: changeQuotas()
    case .startTransactor: transactions?.disturb()
    case .startConsumer: groups?.disturb()
    case .changeNodes: growth?.disturb()
    }
  }

  /// Records that an accident has had its effect.
  func struck(_ kind: NodeDisturbance, _ counter: WritableKeyPath<NodeCounters, Int>) {
    accidents.insert(.event(kind))
    invariants.counters[keyPath: counter] += 1
  }

  func anyPresent() -> Int { present[Int.random(in: present.indices, using: &chance)] }

  // MARK: deaths

  /// KIP-966 allows one loss of a page cache at a time (min ISR − 1), and no other unclean shutdown until the broker is
  /// in sync again.
  func mayDie(_ index: Int) -> Bool { cluster.hosts[index].process != nil && areOthersSound(index) }

  private func areOthersSound(_ index: Int) -> Bool {
    settleDebts()
    return !isQuiet
      && present.allSatisfy {
        let disk = cluster.hosts[$0].disk
        // A disk that will fail soon also counts, because its node will end.
        return $0 == index || debts[$0] == .none && disk.capacity == nil && !disk.failNextSync
      }
  }

  /// A killed process no longer counts when the metadata has the new one. A lost page cache no longer counts when the
  /// broker is in the ISR of all its partitions.
  private func settleDebts() {
    for index in debts.indices where debts[index] != .none {
      let id = BrokerID(Int32(index + 1))
      guard cluster.hosts[index].process != nil, let node = cluster.nodes[index], node.isRunning,
        invariants.image.broker(id)?.epoch == node.brokerEpoch || cluster.roles[index] == "controller",
        growth == nil || !node.isIncomplete
      else { continue }
      let isInSync = invariants.image.topics.values.allSatisfy {
        $0.partitions.allSatisfy { $0.isr.contains(id) || !$0.replicas.contains(id) }
      }
      if debts[index] == .killed || isInSync { debts[index] = .none }
    }
  }

  func die(_ index: Int, _ debt: Debt, restartWithin longest: Int64 = 800) {
    cluster.hosts[index].kill()
    cluster.forget(index)
    if debts[index] != .lossy { debts[index] = debt }
    restartLater(index, within: longest)
  }

  private func restartLater(_ index: Int, within longest: Int64 = 800) {
    let life = lives[index]
    after(1...longest) { [weak self] in
      guard let self, self.lives[index] == life else { return }
      self.start(index)
    }
  }

  private func kill(_ index: Int, restartWithin longest: Int64 = 800) {
    guard mayDie(index) else { return }
    struck(.kill, \.kills)
    cluster.narrate("node \(index + 1) is killed")
    die(index, .killed, restartWithin: longest)
  }

  /// No node had a clean shutdown, but all page caches survive.
  private func killAll() {
    guard present.allSatisfy(mayDie) else { return }
    struck(.killAll, \.killsOfAll)
    cluster.narrate("all nodes are killed")
    for index in present { die(index, .killed) }
  }

  /// No page cache survives, so only syncs can keep the acknowledged records.
  private func cutPowerOfAll() {
    let logs = present.flatMap { cluster.nodes[$0]?.replicas ?? [] }.map(\.log)
    guard present.allSatisfy({ mayDie($0) && debts[$0] == .none }), world.syncs != .none,
      logs.allSatisfy(\.config.syncsEachAppend)
    else { return }
    accidents.insert(.event(.powerLossOfAll))
    powerLossesOfAll += 1
    cluster.narrate("all nodes lose power")
    for index in present {
      cluster.hosts[index].losePower()
      die(index, .lossy)
    }
  }

  /// Call it when a node has done something that a power failure can partly undo.
  func worstMoment(_ index: Int, for kind: NodeDisturbance) {
    guard awaitedMoments.contains(kind), !isCalm, mayDie(index), debts[index] == .none else { return }
    awaitedMoments.remove(kind)
    let life = lives[index]
    after(chance.chance(0.5) ? 0...20 : 100...600) { [weak self] in
      guard let self, !self.isCalm, self.lives[index] == life, self.mayDie(index), self.debts[index] == .none else {
        return
      }
      self.struck(kind, \.untimelyPowerLosses)
      self.losePower(index)
    }
  }

  /// Whether some partition has all its records only on this node.
  func isOnlyCopy(_ index: Int) -> Bool {
    let id = BrokerID(Int32(index + 1))
    return invariants.image.topics.values.contains {
      $0.partitions.contains { ($0.isr + $0.elr).allSatisfy { $0 == id } }
    }
  }

  /// Its process may have ended before.
  private func losePower(_ index: Int, restartWithin longest: Int64 = 800) {
    guard !isOnlyCopy(index) else { return }
    struck(.powerLoss, \.powerLosses)
    cluster.narrate("node \(index + 1) loses power")
    cluster.hosts[index].losePower()
    die(index, .lossy, restartWithin: longest)
    if world.disturbances.contains(where: { $0.kind == .reassign }) { moveLastCopy(from: index) }
  }

  private func loseDisk(_ index: Int) {
    guard mayDie(index), debts[index] == .none, !isOnlyCopy(index) else { return }
    struck(.loseDisk, \.emptyDisks)
    cluster.narrate("node \(index + 1) gets an empty disk")
    cluster.hosts[index].replaceDisk()
    die(index, .lossy)
  }

  /// Cuts a node off, kills it, and then turns its machine off. Meanwhile, acknowledged records may be only in page
  /// caches.
  private func befall(_ index: Int) {
    guard mayDie(index), debts[index] == .none else { return }
    let life = lives[index]
    cutOff(index, from: Array(Bool.random(using: &chance) ? places.indices : cluster.hosts.indices))
    after(20...800) { [weak self] in
      guard let self, !self.isCalm, self.lives[index] == life, self.mayDie(index), self.debts[index] == .none else {
        return
      }
      self.kill(index)
      self.after(1...1000) {
        guard !self.isCalm, self.debts[index] != .lossy, self.areOthersSound(index) else { return }
        self.struck(.accidentsInARow, \.accidentsInARow)
        self.losePower(index)
      }
    }
  }

  /// Kills a follower, so that it must join the ISRs again. Meanwhile leaders reach the active controller only slowly.
  private func awaitJoiner(_ index: Int) {
    guard let controller = cluster.nodes.firstIndex(where: { $0?.isActiveController == true }), controller != index,
      mayDie(index), debts[index] == .none
    else { return }
    awaitedMoments.insert(.powerLossOfJoiner)
    kill(index, restartWithin: 50)
    let leader = NodeCluster.nodeCount - controller - index
    slowDown(places[leader], places[controller], by: .milliseconds(200) ... .milliseconds(400), for: 1000...2000)
  }

  /// The leader has asked the controller to add this broker to an ISR. Before the request arrives, the broker's machine
  /// restarts and loses its page cache, and the broker registers again. It cannot copy the records from the leader.
  func loseJoiner(_ joiner: BrokerID, of leader: Int) {
    let index = Int(joiner.rawValue) - 1
    guard let controller = cluster.nodes.firstIndex(where: { $0?.isActiveController == true }), controller != leader,
      controller != index, cluster.world.network[places[leader], places[controller]].delay != world.delay,
      !isCalm, mayDie(index), debts[index] == .none
    else { return }
    awaitedMoments.remove(.powerLossOfJoiner)
    // A node's turn must not change the world.
    after(0...1) { [weak self] in
      guard let self, !self.isCalm, self.mayDie(index), self.debts[index] == .none else { return }
      self.struck(.powerLossOfJoiner, \.lostJoiners)
      self.cutOff(index, from: [leader])
      // While the machine still has power, it refuses connections. So the controller does not wait for the session's end.
      self.kill(index)
      self.after(5...10) { self.losePower(index, restartWithin: 10) }
    }
  }

  private func stop(_ index: Int) {
    guard mayDie(index), debts[index] == .none, let node = cluster.nodes[index], node.isRunning,
      let process = cluster.hosts[index].process
    else { return }
    struck(.stop, \.stops)
    cluster.narrate("node \(index + 1) is asked to stop")
    process.control.submit { node.stop("asked to") }
  }

  /// Called when a node has ended, after a failure or a clean shutdown.
  func ended(_ index: Int, _ end: NodeEnd) {
    cluster.narrate("node \(index + 1) has ended: \(end)")
    if case .failed(let reason) = end {
      let disk = cluster.hosts[index].disk
      guard disk.capacity != nil || disk.failedSyncs > 0 else {
        return invariants.broken("S1: node \(index + 1) failed on a sound disk: \(reason)")
      }
      struck(disk.capacity == nil ? .syncFailure : .diskFull, \.diskFailures)
      if debts[index] == .none { debts[index] = .killed }
    }
    restartLater(index)
  }

  /// Removes a producer snapshot of `events`, or flips one of its bits. The log must then be read instead.
  func damageSnapshot(on disk: MemoryFileSystem) {
    let folders = (0..<Self.eventPartitions).map { "/data/events-\($0)" }
    let snapshots = folders.flatMap { folder in
      ((try? disk.list(folder)) ?? []).filter { $0.hasSuffix(".snapshot") }.map { folder + "/" + $0 }
    }
    guard let path = snapshots.randomElement(using: &chance) else { return }
    invariants.counters.damagedSnapshots += 1
    accidents.insert(.damagedSnapshot)
    if chance.chance(0.5) {
      try? disk.unlink(path)
    } else {
      disk.flipBit(of: path, at: Int.random(in: 0..<30, using: &chance), bit: Int.random(in: 0..<8, using: &chance))
    }
  }

  private func troubleDisk(_ index: Int, isFull: Bool) {
    guard mayDie(index) else { return }
    let (disk, life) = (cluster.hosts[index].disk, lives[index])
    cluster.narrate("the disk of node \(index + 1) \(isFull ? "is full" : "will fail a sync")")
    if isFull { disk.capacity = 1 } else { disk.failNextSync = true }
    after(50...500) { [weak self] in
      if self?.lives[index] == life, self?.cluster.hosts[index].process != nil { disk.capacity = nil }
    }
  }

  // MARK: network

  private var places: [String] { cluster.hosts.map(\.name) + [cluster.clientHost] }

  private func divide() {
    struck(.cut, \.cuts)
    let (lonely, all) = (anyPresent(), cluster.hosts.indices)
    let others = [Array(places.indices), Array(all), [(lonely + 1) % all.count]].randomElement(using: &chance) ?? []
    cutOff(lonely, from: others, isOneWay: chance.chance(0.3))
  }

  private func cutOff(_ lonely: Int, from others: [Int], isOneWay: Bool = false) {
    let (network, places) = (cluster.world.network, places)
    func cut(_ isCut: Bool) {
      for other in others where other != lonely {
        network[places[lonely], places[other]].isCut = isCut
        if !isOneWay { network[places[other], places[lonely]].isCut = isCut }
      }
    }
    cut(true)
    cluster.narrate("\(places[lonely]) is cut off from \(others.map { places[$0] })\(isOneWay ? ", one way" : "")")
    after(50...1800) { cut(false) }
  }

  func connectAll() {
    for from in places {
      for to in places where from != to {
        var way = SimulatedNetwork.Way()
        way.delay = world.delay
        way.loss = isCalm ? 0 : world.loss
        cluster.world.network[from, to] = way
      }
    }
  }

  private func slowDown() {
    let all = 0...cluster.hosts.count
    slowDown(places[Int.random(in: all, using: &chance)], places[Int.random(in: all, using: &chance)])
  }

  private func slowDown(
    _ from: String, _ to: String, by delay: ClosedRange<TimeSpan> = .milliseconds(50) ... .milliseconds(300),
    for span: ClosedRange<Int64> = 50...1000
  ) {
    struck(.slowLink, \.slowLinks)
    cluster.world.network[from, to].delay = delay
    after(span) { [weak self] in
      guard let self else { return }
      self.cluster.world.network[from, to].delay = self.world.delay
    }
  }

  /// Ends all faults.
  func heal() {
    isCalm = true
    cluster.narrate("all faults end")
    repair()
    clients.isCalm = true
    clients.slowness = world.slowness.otherwise
    if world.disturbances.contains(where: { $0.kind == .changeQuotas }) { liftQuotas() }
  }

  /// Undoes the faults that last.
  func repair() {
    connectAll()
    for (index, host) in cluster.hosts.enumerated() {
      host.process?.pause(for: .zero)
      host.disk.capacity = nil
      host.disk.failNextSync = false
      start(index)
    }
  }

  // MARK: the administrator

  /// Requests to move a partition's replicas to two or three nodes in random order, or to cancel a move.
  func reassign() {
    let partitions = invariants.image.sortedTopics.flatMap { topic in topic.partitions.indices.map { (topic.name, $0) }
    }
    guard let (topic, number) = partitions.randomElement(using: &chance) else { return }
    let isCancelled = chance.chance(0.2)
    let all = (1...Int32(NodeCluster.nodeCount)).shuffled(using: &chance)
    if isCancelled, let moving = invariants.image.reassigning.min(), let name = invariants.image.topic(moving.topic)?.name {
      return send(reassignmentOf: name, Int(moving.partition.rawValue), to: nil)
    }
    send(reassignmentOf: topic, number, to: isCancelled ? nil : Array(all.prefix(chance.chance(0.5) ? 2 : 3)))
  }

  /// If a partition had two replicas in sync, and one of them has just lost power, requests to remove the other one.
  private func moveLastCopy(from lost: Int) {
    let id = BrokerID(Int32(lost + 1))
    for topic in invariants.image.sortedTopics {
      for (number, partition) in topic.partitions.enumerated()
      where partition.isr.count == 2 && partition.isr.contains(id) {
        let target = partition.replicas.filter { $0 == id || !partition.isr.contains($0) }
        if target.count == 2 { send(reassignmentOf: topic.name, number, to: target.map(\.rawValue)) }
      }
    }
  }

  /// `target` is nil to cancel a move.
  private func send(reassignmentOf topic: String, _ number: Int, to target: [Int32]?) {
    var request = AlterPartitionReassignmentsRequest()
    request.timeoutMs = 1000
    var wanted = AlterPartitionReassignmentsRequest.ReassignableTopic()
    wanted.name = topic
    var partition = AlterPartitionReassignmentsRequest.ReassignablePartition()
    partition.partitionIndex = Int32(number)
    partition.replicas = target
    wanted.partitions = [partition]
    request.topics = [wanted]
    admin[clients.anyNode].send(request, version: 0, timeout: .seconds(2)) { [weak self] result in
      guard let self, case .success(let answer) = result, answer.errorCode == 0,
        answer.responses.first?.partitions.first?.errorCode == 0
      else { return }
      self.struck(.reassign, \.reassignments)
      if target == nil { self.invariants.counters.reassignmentsCancelled += 1 }
      self.cluster.narrate("\(topic)-\(number) moves to \(target.map { "\($0)" } ?? "its previous nodes")")
    }
  }

  private func changeTopics() {
    let passing = invariants.image.sortedTopics.map(\.name).filter { $0.hasPrefix("passing") }
    if passing.count < 2 {
      let name = "passing-\(Int.random(in: 0..<3, using: &chance))"
      create([(name, 1, [])]) { [weak self] in self?.invariants.counters.topicsMade += 1 }
    } else if let name = passing.randomElement(using: &chance) {
      var request = DeleteTopicsRequest()
      request.timeoutMs = 1000
      var topic = DeleteTopicsRequest.DeleteTopicState()
      topic.name = name
      request.topics = [topic]
      admin[clients.anyNode].send(request, version: 6, timeout: .seconds(2)) { [weak self] result in
        guard case .success(let answer) = result, answer.responses.first?.errorCode == 0 else { return }
        self?.struck(.changeTopics, \.topicsDeleted)
      }
    }
  }

  private func deleteRecords() {
    guard let leader = clients.leader(of: "brief", 0) else { return }
    var request = DeleteRecordsRequest()
    request.timeoutMs = 2000
    var topic = DeleteRecordsRequest.DeleteRecordsTopic()
    topic.name = "brief"
    var partition = DeleteRecordsRequest.DeleteRecordsPartition()
    partition.offset = -1
    topic.partitions = [partition]
    request.topics = [topic]
    admin[leader].send(request, version: 2, timeout: .seconds(3)) { [weak self] result in
      guard case .success(let answer) = result, let row = answer.topics.first?.partitions.first, row.errorCode == 0
      else { return }
      self?.struck(.deleteRecords, \.recordsDeleted)
      self?.invariants.deleted(before: Offset(row.lowWatermark), of: TopicPartition("brief", PartitionID(0)))
    }
  }
}
