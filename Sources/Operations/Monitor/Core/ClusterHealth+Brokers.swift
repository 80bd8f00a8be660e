extension ClusterHealth {
  /// One broker's numbers from all partitions.
  private struct Counts {
    var replicas = 0
    var inSync = 0
    var leaders = 0
    var leaderless = 0
  }

  /// Updates the state of every expected broker: registered ones, and those in replica lists, known to the supervisor
  /// of this machine, or seen before.
  mutating func observeBrokers(_ observation: ClusterObservation) {
    let at = observation.at
    let fresh = observation.metadata != nil
    let counts = countPartitions()
    let members = Set(knownMembers.map(\.id))
    let fenced = Set(observation.fencedBrokers ?? [])
    let leaving = observation.farewells.union(observation.metrics.filter(\.isLeaving).map(\.broker))
    let beginning = Set(observation.metrics.filter(\.isBeginning).map(\.broker))
    var expected = members.union(counts.keys).union(fenced).union((observation.processes ?? []).map(\.broker))
    // If every broker is also a voter, all voters are brokers. Otherwise they may be only controllers.
    let voters = Set(knownVoters ?? [])
    let nodes = observation.report?.nodes ?? []
    let controllers = Set(nodes.filter(\.isOnlyController).map(\.id))
    if !members.isEmpty, members.isSubset(of: voters) { expected.formUnion(voters.subtracting(controllers)) }
    for id in observation.outsiders.union(controllers.subtracting(expected)) {
      expected.remove(id)
      if brokers.removeValue(forKey: id) != nil { hasLostBrokers = true }
    }
    for id in expected.sorted() {
      var memory = brokers[id] ?? BrokerMemory(id: id, at: at)
      memory.lastNamedAt = at
      brokers[id] = memory
    }
    for node in nodes where node.isBroker {
      brokers[node.id]?.view.rack = node.rack
      brokers[node.id]?.view.standing = node.isJoining || node.isLeaving ? node.standing : nil
      brokers[node.id]?.view.isStandby = node.isController && !voters.contains(node.id) ? true : nil
    }
    for member in knownMembers {
      brokers[member.id]?.view.host = member.address.host
      brokers[member.id]?.view.port = Int32(member.address.port)
      brokers[member.id]?.view.rack = member.rack
    }
    let answers = Dictionary(observation.answers.map { ($0.broker, $0) }, uniquingKeysWith: { first, _ in first })
    for id in brokers.keys.sorted() {
      guard var memory = brokers[id] else { continue }
      let count = counts[id] ?? Counts()
      var facts = BrokerMemory.Facts(
        isMember: members.contains(id), isFenced: fenced.contains(id), answer: answers[id],
        process: observation.processes?.first { $0.broker == id }, replicas: count.replicas,
        inSyncReplicas: count.inSync, leaders: count.leaders, saidFarewell: leaving.contains(id), isBeginning: beginning.contains(id),
        leaderless: count.leaderless,
        isElecting: isElecting && voters.contains(id), metadataIsFresh: fresh,
        monitorWasStarved: observation.wasStarved, loginTrouble: observation.loginTroubles[id])
      facts.isDiskHung = observation.isDiskHung(of: id)
      // It is only in replica lists, so its address is unknown and it is not part of the cluster.
      if facts.answer == nil, fresh, !facts.isMember {
        facts.answer = .init(broker: id, answered: false, reason: "not part of the cluster", wasRefused: true)
      }
      memory.observe(facts, at: at)
      memory.view.leaders = memory.isDead ? 0 : count.leaders
      memory.view.replicas = count.replicas
      memory.view.inSyncReplicas = memory.isDead ? 0 : count.inSync
      brokers[id] = at - memory.lastNamedAt > Self.forgetAfter ? nil : memory
    }
  }

  private func countPartitions() -> [Int32: Counts] {
    var counts: [Int32: Counts] = [:]
    for partition in knownTopics.lazy.flatMap(\.partitions) {
      for replica in partition.replicas {
        var count = counts[replica] ?? Counts()
        count.replicas += 1
        let isInSync = partition.inSync.contains(replica)
        if isInSync { count.inSync += 1 }
        if partition.leader == replica { count.leaders += 1 }
        if partition.leader < 0, isInSync { count.leaderless += 1 }
        counts[replica] = count
      }
    }
    return counts
  }

  /// All brokers by id, with information from processes and metrics.
  mutating func brokerViews(_ observation: ClusterObservation) -> [BrokerView] {
    let at = observation.at
    for metrics in observation.metrics { note(metrics, at: at) }
    for directories in observation.logDirectories { brokers[directories.broker]?.disk.note(directories, at: at) }
    return brokers.keys.sorted().compactMap { id in
      guard var memory = brokers[id] else { return nil }
      // Large pages are not read in every round. After a few rounds, old values count as unknown.
      if let measured = memory.measuredAt, at - measured > Self.metricsAge || !memory.isAlive {
        memory.view.forgetMetrics()
        memory.measuredAt = nil
      }
      if !memory.isAlive { memory.disk = BrokerDisk() }
      memory.view.diskUsedBytes = memory.disk.usedBytes(at: at)
      memory.view.diskFreeBytes = memory.disk.freeBytes(at: at)
      memory.view.lostLogDirectories = memory.disk.lostDirectories(at: at)
      memory.view.isController = knownController == id
      memory.view.isVoter = knownVoters.map { $0.contains(id) }
      if let process = observation.processes?.first(where: { $0.broker == id }) {
        memory.view.processID = process.processID
        memory.view.metricsURL = process.metricsURL
      }
      brokers[id] = memory
      return memory.view
    }
  }

  private static var metricsAge: Int64 { 6_000 }

  private mutating func note(_ metrics: ClusterObservation.BrokerMetrics, at: Int64) {
    let id = metrics.broker
    guard var view = brokers[id]?.view else { return }
    let errors = metrics.errorsTotal.sorted { $0.key < $1.key }.reduce(0) { $0 + $1.value }
    view.metricsURL = metrics.url
    view.eventsInPerSecond = traffic.rate(id, "messages", metrics.messagesInTotal, at: at)
    view.bytesInPerSecond = traffic.rate(id, "bytes in", metrics.bytesInTotal, at: at)
    view.bytesOutPerSecond = traffic.rate(id, "bytes out", metrics.bytesOutTotal, at: at)
    view.requestErrorsPerSecond = traffic.rate(id, "errors", metrics.errorsTotal.isEmpty ? nil : errors, at: at)
    view.cpuCores = traffic.rate(id, "cpu", metrics.cpuSecondsTotal, at: at)
    view.producePercentile99 = metrics.producePercentile99
    view.syncMilliseconds = metrics.syncMilliseconds
    view.residentBytes = metrics.residentBytes.flatMap(Self.whole)
    view.openFiles = metrics.openFiles.flatMap(Self.whole)
    brokers[id]?.view = view
    brokers[id]?.disk.note(metrics, at: at)
    brokers[id]?.measuredAt = at
  }

  private static func whole(_ value: Double) -> Int64? { Int64(exactly: value.rounded()) }

  /// Commands to type next: first those that repair, then those that show details.
  func nextCommands(_ model: ClusterModel, _ observation: ClusterObservation) -> [NextCommand] {
    guard model.verdict.word != .healthy else { return [] }
    var commands: [NextCommand] = []
    var missing = model.brokers.filter { $0.state == .failed || $0.state == .shutdown }
    let stopped = missing.map(\.id).filter { id in observation.processes?.first { $0.broker == id }?.state == "stopped" }
    if stopped.count > 3 {
      missing.removeAll { stopped.contains($0.id) }
      let command = "for id in \(stopped.map { "\($0)" }.joined(separator: " ")); do \(self.commands.here("start $id")); done"
      commands.append(.init(command: command, reason: "starts \(stopped.count) brokers again"))
    }
    for broker in missing {
      // Commands can only start processes on this machine.
      guard let process = observation.processes?.first(where: { $0.broker == broker.id }) else { continue }
      if process.state == "running" { continue }
      commands.append(
        process.state == "paused"
          ? .init(command: self.commands.here("resume \(broker.id)"), reason: "lets broker \(broker.id) continue")
          : .init(command: self.commands.here("start \(broker.id)"), reason: "starts broker \(broker.id) again"))
    }
    commands += platformCommands(model) + mirrorCommands(model)
    let servers = model.servers
    // If no broker answers, `topics describe` does not work, either.
    if let topic = model.troubledPartitions.first?.topic, observation.metadata != nil {
      let words = "topics describe \(Phrase.word(Phrase.clean(topic)))"
      let command = self.commands.asking(servers, words)
      commands.removeAll { $0.command == command }
      commands.append(.init(command: command, reason: "shows leaders and in-sync replicas"))
    }
    if observation.metadata == nil {
      commands.append(
        observation.processes == nil
          ? .init(command: self.commands.asking(servers, "status"), reason: "shows which brokers answer")
          : .init(command: self.commands.here("status"), reason: "shows the process of each broker"))
    }
    commands.append(.init(command: self.commands.asking(servers, "top"), reason: "shows live data in the terminal"))
    return commands
  }

  func mirrorCommands(_ model: ClusterModel) -> [NextCommand] {
    (model.mirrors ?? []).filter { $0.problem != nil }.map { mirror in
      let words = "mirror status \(Phrase.word(Phrase.clean(mirror.name)))"
      return NextCommand(command: commands.forCluster(model.servers, words), reason: "shows what the mirror needs")
    }
  }

  /// The commands that help the platform's users, each once.
  func platformCommands(_ model: ClusterModel) -> [NextCommand] {
    var seen: Set<String> = []
    return PlatformProblem.all(in: model, commands).compactMap(\.next).filter { seen.insert($0.command).inserted }
  }
}

extension BrokerView {
  fileprivate mutating func forgetMetrics() {
    eventsInPerSecond = nil
    bytesInPerSecond = nil
    bytesOutPerSecond = nil
    requestErrorsPerSecond = nil
    cpuCores = nil
    producePercentile99 = nil
    syncMilliseconds = nil
    residentBytes = nil
    openFiles = nil
  }
}
