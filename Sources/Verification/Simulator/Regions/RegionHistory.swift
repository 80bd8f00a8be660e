import Broker
import Metadata
import Primitives
import Security
import Settings
import Takeover
import Wire

/// What an operator does with two regions, with the procedures of `streamsocial mirror`. Each mirror has the name of
/// its source.
struct RegionHistory {
  let pair: RegionPair
  let clients: RegionClients
  let person: RegionOperator
  let invariants: RegionInvariants
  var east: Region { pair.east }
  var west: Region { pair.west }
  private let places = RegionPair.places
  private let timeout = RegionOperator.timeoutMilliseconds

  /// Both regions have them from the start, and take them away after west's takeover.
  private static let user = "app"
  private static let eastsRight = RegionPair.right(on: ResourcePattern(.group, "leavers"))
  private static let right = RegionPair.right(on: ResourcePattern(.group, "founders"))

  init(_ pair: RegionPair) {
    (self.pair, clients, person) = (pair, RegionClients(pair), RegionOperator(pair))
    invariants = RegionInvariants(pair: pair, clients: clients)
  }

  /// As it is stored, or else as the operator would create it.
  func mirror(in region: Region) -> MirrorDefinition {
    let source = pair.other(than: region)
    var new = MirrorDefinition(name: source.name)
    new.servers = pair.conditions.incident == .lostAddress ? source.seeds[0] : source.seeds.joined(separator: ",")
    return region.image?.mirror(source.name) ?? new
  }

  // MARK: following

  func begin() throws {
    try pair.calmDown()
    east.create(topic: RegionPair.topic, partitions: 2)
    east.create(topic: RegionPair.notes.topic)
    east.findCoordinator(of: RegionPair.group, type: 0)
    for right in [Self.eastsRight, Self.right] { east.grant(right) }
    for region in [east, west] { region.setPassword(1, of: Self.user) }
    if pair.conditions.incident == .hiddenTopic {
      east.create(topic: RegionPair.secret)
      east.grant(RegionPair.right(on: ResourcePattern(.topic, RegionPair.secret)))
    }
    if pair.conditions.incident != .expiry { clients.writeNotes(2) }
    clients.startWriters()
  }

  func follow() throws {
    // West hands out a producer id before it becomes a mirror.
    let early = RegionWriter(west, places[0], pause: .milliseconds(50))
    pair.world.run(for: .milliseconds(500))
    _ = try person.complete(in: west, hasFaults: false, { Enrolment(mirror(in: west)) })
    var (growth, larger) = (CreatePartitionsRequest(), CreatePartitionsRequest.CreatePartitionsTopic())
    (larger.name, larger.count, larger.assignments) = (RegionPair.topic, 3, nil)
    growth.topics = [larger]
    for step in 0..<pair.conditions.steps {
      pair.world.run(for: .milliseconds(Int64(pair.any(20...250))))
      if step == 3 { east.insist(growth, version: 3) { _ in east.leader(of: places[2]) != nil } }
      if step > 5 { pair.disturb() }
      act()
      try pair.require(early.acknowledged.isEmpty, "M2: the mirror has taken a client's record")
    }
    early.isStopped = true
    pair.world.run(for: .milliseconds(100))
    try invariants.checkCopies()
  }

  private func act() {
    if pair.random.chance(0.5) { clients.transact() }
    if pair.random.chance(0.5) { clients.commit() }
    if pair.random.chance(0.2) { clients.changeRights() }
  }

  // MARK: a switch

  func switchover(in target: Region, aborts: Bool = false) -> Switchover {
    var options = Switchover.Options()
    options.aborts = aborts
    return Switchover(mirror(in: target), options, timeoutMilliseconds: timeout)
  }

  func switchOver(to target: Region) throws {
    try pair.calmDown()
    if target === west { try meetObstacles() }
    let outcome = try person.complete(
      in: target, { switchover(in: target) },
      afterEffect: { effect in
        try invariants.checkOneWriter()
        if target === west { hurry(after: effect) }
        if effect.step == MirrorState.switched.rawValue { try invariants.checkEqualOffsets(in: target) }
      }, afterKill: { if pair.random.chance(0.4) { try abort(in: target) } }
    ).outcome
    pair.counters.switches += 1
    try invariants.check(outcome, in: target)
    try pair.require(
      outcome.isNothingLost || pair.conditions.incident == .hiddenTopic,
      "M7: the switch doubts without a reason: \(outcome)")
    guard target === west else { return }
    if pair.conditions.incident == .lateWriter {
      east.removeMark(of: RegionPair.notes.topic)
      clients.writeNotes(1)
      try invariants.check(person.complete(in: west, { switchover(in: west) }).outcome, in: west)
    }
    try writeInWest()
  }

  /// Records, offsets and ACLs are still on their way when the fence goes up.
  private func hurry(after effect: ProcedureEffect) {
    func slowDown(_ node: Int?, milliseconds: ClosedRange<Int> = 200...3000) {
      pair.cutLink(of: node)
      pair.world.schedule(after: .milliseconds(Int64(pair.any(milliseconds)))) { [pair] in pair.cutLink(false) }
    }
    // Only records wait for a node that copies neither the ACLs nor a group's offsets.
    func copierOfRecordsAlone() -> Int? {
      let coordinators = (0..<2).map { west.leader(of: TopicPartition(InternalTopics.offsets, PartitionID($0)))?.node }
      return places.compactMap { west.leader(of: $0)?.node }.first { $0 != 0 && !coordinators.contains($0) }
    }
    // This is the last effect before the fence, so the switch has already seen the mirror catch up.
    if case .compare = effect, mirror(in: west).state == .switching, let node = copierOfRecordsAlone(),
      pair.random.chance(0.5)
    {
      slowDown(node, milliseconds: 2000...3000)
      pair.world.run(for: .milliseconds(300))
    }
    guard effect.fencesSource else { return }
    // While it waited for offsets or ACLs, the switch would get the last records, too.
    if let node = copierOfRecordsAlone(), pair.world.network[east.hosts[0].name, west.hosts[node].name].isCut { return }
    pair.world.run(for: .milliseconds(Int64(pair.any(0...800))))
    // The first node copies the ACLs.
    if pair.random.chance(0.6) {
      slowDown(pair.random.chance(0.5) ? 0 : west.findCoordinator(of: RegionPair.group, type: 0))
    }
    // A group at the end of the logs would make the switch wait for the records, too.
    if pair.random.chance(0.5) { clients.commit(rounds: 100) }
    clients.changeRights()
  }

  /// The operator does not know how far the killed command came.
  private func abort(in target: Region) throws {
    do {
      _ = try person.run(switchover(in: target, aborts: true), in: target) { _ in try invariants.checkOneWriter() }
      pair.counters.abortedSwitches += 1
      try pair.require(pair.other(than: target).takesWrites, "M8: the source is read-only after an abort")
    } catch is TakeoverError {}
  }

  // MARK: a promotion

  /// East is lost, or only cut off. Then it goes on taking writes.
  func failOver(eastSurvives: Bool) throws {
    try pair.wait(for: "all partitions, rights and users") {
      let isCopied =
        places.allSatisfy { west.leader(of: $0) != nil } && west.rights.contains(Self.right)
        && !mirror(in: west).users.isEmpty
      if !isCopied { pair.heal() }
      return isCopied
    }
    pair.cutLink(of: pair.any(0...2))
    for _ in 0..<pair.any(0...10) {
      act()
      pair.world.run(for: .milliseconds(200))
    }
    pair.cutLink()
    if pair.random.chance(0.3) { clients.endTransaction(commits: true) }
    if !eastSurvives { east.killAll() }
    if west.isWhole, pair.random.chance(0.3) { west.kill(pair.any(0...2)) }
    guard let outcome = try person.complete(in: west, hasFaults: false, { Promotion(mirror(in: west)) }).outcome else {
      throw Violation(text: "M7: no broker knows the promoted mirror")
    }
    pair.counters.promotions += 1
    if outcome.status.completeUntil != nil { pair.counters.reportedMoments += 1 }
    pair.counters.abortedTransactions += outcome.partialTransactions.count { !$0.abortedIn.isEmpty }
    try awaitPromotedLeaders()
    try invariants.check(outcome)
    if pair.conditions.incident == .deletion {
      let isNamed = outcome.problems.contains { $0.contains(RegionPair.notes.topic) } || outcome.silentPartitions > 0
      try pair.require(isNamed, "M9: the promotion does not name the deleted topic")
      west.delete(topic: RegionPair.notes.topic)
    }
    try writeInWest()
  }

  private func awaitPromotedLeaders() throws {
    try pair.wait(for: "promoted leaders") {
      west.isSettled && west.nodes.allSatisfy { $0?.metadata.image.mark(ofTopic: RegionPair.topic)?.role != .following }
    }
    pair.world.run(for: .milliseconds(50))
    try pair.wait(for: "the markers") { west.isSettled }
  }

  private func writeInWest() throws {
    try awaitPromotedLeaders()
    let before = west.logs
    // The old source may be reachable again before anybody writes.
    pair.cutLink(false)
    pair.world.run(for: .seconds(1))
    let writers = pair.makeWriters(in: west)
    try pair.wait(for: "new records") { writers.allSatisfy { $0.acknowledged.count > 5 } }
    for writer in writers { writer.isStopped = true }
    try pair.wait(for: "their replication") { west.isSettled }
    let (logs, old) = (west.logs, Set(before.values.flatMap(\.values).map(\.header.producerID)))
    for writer in writers {
      let late = logs[writer.place]?.contains {
        before[writer.place]?[$0] == nil && $1.header.leaderEpoch.rawValue < MirrorMark.epochMargin
      }
      try pair.require(late == false, "M2: \(writer.place) was copied after the promotion")
      try pair.require(
        !old.contains(writer.id ?? .none) && writer.acknowledged.allSatisfy { $0.isAmong(logs) },
        "M5: a producer's id is used twice")
      let isOpen = west.leader(of: writer.place)?.replica.log.producers.producers.values.contains {
        $0.currentTransactionFirstOffset != nil
      }
      try pair.require(isOpen != true, "M5: a transaction is open in \(writer.place)")
    }
  }

  // MARK: failback

  func goBack() throws {
    west.revoke(Self.right)
    west.setPassword(pair.random.chance(0.5) ? 2 : nil, of: Self.user)
    let notes = RegionPair.notes.topic
    let deletesNotes = west.image?.topic(named: notes) != nil && pair.random.chance(0.5)
    if deletesNotes { west.delete(topic: notes) }
    if pair.random.chance(0.3) { west.delete(mirror(in: west)) }
    let changesEast = pair.random.chance(0.5)
    if changesEast { try takeAwayInEast() }
    east.hidesTransactions = pair.conditions.hidesTransactions
    try rejoin(east) { effect in
      let mayCommit = effect.step != nil && !east.hidesTransactions
      if mayCommit, pair.random.chance(0.2) { clients.endTransaction(commits: true) }
    }
    clients.stopWriters()
    clients.endTransaction(commits: true)
    try invariants.checkAcknowledgements(saved: person.saved)
    try verify(east)
    try pair.require(!east.rights.contains(Self.right), "M9: east keeps a revoked right")
    try pair.require(!east.hasPassword(of: Self.user), "M9: east keeps a withdrawn password")
    try pair.require(!deletesNotes || east.image?.topic(named: notes) == nil, "M9: east keeps a deleted topic")
    try pair.require(east.rights.contains(Self.eastsRight) != changesEast, "M9: east has a right that only it revoked")
    try invariants.checkRevocationsInEast()
    if pair.random.chance(0.4) { try switchOver(to: east) }
  }

  /// The operator takes a right and a topic away in the wrong region.
  private func takeAwayInEast() throws {
    try pair.calmDown()
    east.revoke(Self.eastsRight)
    let notes = RegionPair.notes.topic
    guard west.image?.topic(named: notes) != nil, pair.random.chance(0.4) else { return }
    east.delete(topic: notes)
    clients.notes = []
    try pair.calmDown()
    do {
      let rejoin = Rejoin(mirror(in: east), discards: false, depth: .newest, timeoutMilliseconds: timeout)
      _ = try person.run(rejoin, in: east) { effect in
        try pair.require(effect.step == nil, "M9: a rejoin begins although it would bring a deleted topic back")
      }
    } catch is TakeoverError {}
    west.delete(topic: notes)
  }

  func rejoin(_ region: Region, afterEffect: @escaping (ProcedureEffect) -> Void = { _ in }) throws {
    try pair.calmDown()
    let before = region.logs
    // This replica may sleep until its records were given up.
    if pair.conditions.killsNodes, pair.random.chance(0.5) { region.kill(pair.anyNode(of: region)) }
    for discards in pair.random.chance(0.3) ? [false, true] : [true] {
      _ = try person.complete(
        in: region,
        { Rejoin(mirror(in: region), discards: discards, depth: .everything, timeoutMilliseconds: timeout) },
        afterEffect: afterEffect)
    }
    pair.heal()
    try invariants.checkRejoined(region, before: before, saved: person.saved)
  }

  func verify(_ region: Region) throws {
    let outcome = try person.complete(
      in: region, hasFaults: false,
      { Verification(mirror(in: region), depth: .everything, timeoutMilliseconds: timeout) }
    ).outcome
    try pair.calmDown()
    try invariants.check(outcome, in: region)
  }
}
