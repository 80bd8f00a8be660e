import Broker
import Metadata
import Primitives
import Settings
import Takeover
import Wire

/// What else happens while west follows. Most of it concerns the small topic `RegionPair.notes`.
extension RegionHistory {
  private var notes: TopicPartition { RegionPair.notes }
  private var rowOfNotes: MirrorReport.Partition? { west.mirrorStatus?.partitions.first { $0.place == notes } }
  private static let idleGroup = "auditors"

  /// Does what the guide says about topics that the source has deleted, created again or expired during the accidents.
  func repairMirrorTopics() throws {
    try pair.calmDown()
    for topic in west.image?.topics(ofMirror: east.name) ?? []
    where east.image?.topicID(topic.topic.name) != topic.mark.source {
      west.delete(topic: topic.topic.name)
    }
    let began = pair.now
    var problems: [MirrorReport.Problem] = []
    try pair.wait(for: "a complete or stopped mirror") {
      pair.world.run(for: .milliseconds(300))
      problems = west.mirrorStatus?.partitions.compactMap(\.problem) ?? []
      return problems.contains { $0 != .deleted && $0 != .replaced } || mirror(in: west).completeUntil ?? 0 > began
    }
    try pair.require(!problems.contains(.diverged), "M1: the mirror has diverged from a source that lost nothing")
    if !problems.isEmpty { try rejoin(west) }
    try catchUp()
    try invariants.checkCopies()
    try invariants.checkCompactedCopy()
  }

  func haveIncident() throws {
    switch pair.conditions.incident {
    case .restore: try quietly(restoreEast)
    case .recreation: try quietly(recreateNotes)
    case .deletion: try quietly(deleteNotes)
    case .expiry: try quietly(expireNotes)
    case .triedGroup: try quietly(tryGroupInWest)
    case .deadCoordinator: try quietly(killCoordinator)
    case .lostAddress: try quietly(loseGivenAddress)
    case .hiddenTopic, .stuckTransaction, .lateWriter, nil: break
    }
  }

  private func quietly(_ incident: () throws -> Void) throws {
    clients.stopWriters()
    try pair.calmDown()
    try catchUp()
    try incident()
    pair.counters.incidents += 1
    try pair.calmDown()
    clients.startWriters()
    pair.world.run(for: .seconds(1))
  }

  private func catchUp() throws {
    let began = pair.now
    try pair.wait(for: "a complete mirror") { mirror(in: west).completeUntil ?? 0 > began }
  }

  /// The restored cluster uses its epochs and offsets again.
  private func restoreEast() throws {
    east.killAll()
    let hosts = east.storm.present.map { east.hosts[$0] }
    let copies = try hosts.map(DiskCopy.init)
    let kept = clients.notes
    east.storm.isObserved = false
    try pair.calmDown()
    clients.writeNotes(2)
    try catchUp()
    let end = west.logs[notes]?.values.map(\.header.nextOffset).max() ?? .zero
    let isNoticed = pair.random.chance(0.6)
    if !isNoticed { west.killAll() }
    east.killAll()
    for (host, copy) in zip(hosts, copies) { try copy.put(on: host) }
    east.storm.isObserved = true
    clients.notes = kept
    for index in east.hosts.indices { east.start(index) }
    if isNoticed { try pair.wait(for: "the stop", rule: "M1") { rowOfNotes?.problem == .diverged } }
    let count = pair.any(0...4)
    clients.writeNotes(count)
    if isNoticed, count > 2, pair.random.chance(0.5) {
      // Retention removes the records that differ.
      east.deleteRecords(of: notes, before: end)
      clients.notes.removeAll { $0.offset < end }
    }
    try pair.calmDown()
    pair.world.run(for: .seconds(7))
    try pair.require(rowOfNotes?.isVerified != true, "M1: the mirror follows a source with other records")
    try verify(west)
    try rejoin(west)
    clients.writeNotes(2)
    pair.counters.restores += 1
  }

  private func recreateNotes() throws {
    east.delete(topic: notes.topic)
    east.create(topic: notes.topic)
    clients.notes = []
    try pair.calmDown()
    clients.writeNotes(pair.any(0...4))
    try rejoin(west)
  }

  private func deleteNotes() throws {
    east.delete(topic: notes.topic)
    clients.notes = []
    try pair.wait(for: "the stored stop") { !mirror(in: west).stops.isEmpty && rowOfNotes?.problem == .deleted }
  }

  /// The first records of a topic come and go while west is down.
  private func expireNotes() throws {
    west.killAll()
    clients.writeNotes(3)
    east.deleteRecords(of: notes, before: (clients.notes.last?.offset ?? .none) + 1)
    try pair.calmDown()
    pair.world.run(for: .seconds(4))
    let status = west.mirrorStatus
    try pair.calmDown()
    try invariants.checkRecords(before: status?.completeUntil ?? 0, despite: status?.problems ?? [])
    clients.notes = []
    try rejoin(west)
  }

  private func tryGroupInWest() throws {
    let offsets: [TopicPartition: Int64] = [RegionPair.places[0]: 1]
    east.commit(offsets, of: Self.idleGroup)
    try pair.wait(for: "the group's copy") { west.offsets(of: Self.idleGroup) == offsets }
    west.commit([RegionPair.places[0]: 5], of: Self.idleGroup)
    try pair.wait(for: "the source's offsets", rule: "M4") { west.offsets(of: Self.idleGroup) == offsets }
  }

  private func killCoordinator() throws {
    let offsets: [TopicPartition: Int64] = [RegionPair.places[0]: 1]
    pair.cutLink()
    east.commit(offsets, of: Self.idleGroup)
    let committedAt = pair.now
    east.kill(east.findCoordinator(of: Self.idleGroup, type: 0) ?? 0)
    pair.cutLink(false)
    pair.world.run(for: .seconds(8))
    let isClaimed = west.mirrorStatus?.groupsCopiedAt ?? 0 > committedAt
    try pair.require(!isClaimed || west.offsets(of: Self.idleGroup) == offsets, "M4: unseen offsets count as copied")
    try expectRefusal(rule: "M4")
  }

  private func loseGivenAddress() throws {
    east.kill(0)
    west.killAll()
    for index in west.hosts.indices { west.start(index) }
    try catchUp()
  }

  // MARK: before a switch

  /// The operator tries a switch that cannot succeed, and then does what it advises.
  func meetObstacles() throws {
    if pair.conditions.incident == .stuckTransaction {
      try pair.wait(for: "a copied open transaction") {
        if !clients.isInTransaction { clients.transact() }
        return clients.isInTransaction
      }
      try catchUp()
      try expectRefusal(rule: "M8")
    }
    clients.initializeTransactor(rounds: 100)
    if pair.conditions.incident == .deletion {
      try expectRefusal(rule: "M9")
      west.delete(topic: notes.topic)
    }
  }

  private func expectRefusal(rule: String) throws {
    do {
      _ = try person.run(switchover(in: west), in: west) { effect in
        try pair.require(!effect.fencesSource, "\(rule): a switch that must not succeed stops the writers")
      }
    } catch is TakeoverError { pair.counters.refusedSwitches += 1 }
  }
}
