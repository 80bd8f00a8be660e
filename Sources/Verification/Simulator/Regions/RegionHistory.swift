import Broker
import Primitives
import Settings
import Wire

/// What an operator does with two regions, step by step as `streamsocial mirror` does it, and what must hold:
///
/// - M1: every copied batch equals the source's at that offset, and none is missing.
/// - M2: no client writes before the promotion, and the mirror appends nothing after it.
/// - M3: a switch loses no acknowledged record, and a promotion none from before the moment that it reports.
/// - M4: no copied offset lets a group skip a record. After a switch, the offsets are equal.
/// - M5: after the promotion, no transaction stays open, and no new producer has the id of a copied one.
/// - M6: after the way back the logs are equal, and every discarded record was named for saving.
/// - M7: without faults, every step comes to its end.
struct RegionHistory {
  struct Violation: Error { var text: String }

  let pair: RegionPair
  private var east: Region { pair.east }
  private var west: Region { pair.west }
  private let places = RegionPair.places

  private func require(_ isTrue: Bool, _ text: @autoclosure () -> String) throws(Violation) {
    if !isTrue { throw Violation(text: text()) }
  }

  private func wait(for what: String, _ isDone: () -> Bool) throws(Violation) {
    let deadline = pair.world.time + .seconds(90)
    while !isDone() {
      let failures = east.failures + west.failures
      try require(failures.isEmpty, "S1: a node has ended: \(failures)")
      try require(pair.world.time < deadline, "M7: waited in vain for \(what)")
      pair.world.run(for: .milliseconds(30))
    }
    pair.tell("done: \(what)")
  }

  private func log(of place: TopicPartition, in region: Region) -> [Offset: StoredBatch] {
    Dictionary((region.leader(of: place)?.replica.batches ?? []).map { ($0.header.baseOffset, $0) }) { $1 }
  }

  private func isSettled(_ region: Region) -> Bool {
    places.allSatisfy { place in
      region.leader(of: place).map { $0.replica.highWatermark == $0.replica.log.logEndOffset } ?? false
    }
  }

  private func define(mirrorOf source: Region, in target: Region) throws(Violation) {
    var definition = MirrorDefinition(name: source.name)
    (definition.servers, definition.source) = (source.servers, source.name)
    try wait(for: "the mirror of \(source.name)") { target.alter(type: 4, "", definition.settings) }
  }

  private func set(_ state: MirrorState) throws(Violation) {
    try wait(for: state.rawValue) {
      west.alter(type: 4, "", [(MirrorDefinition.key(east.name, .state), state.rawValue)])
    }
  }

  private func markEast(_ mark: MirrorMark) throws(Violation) {
    try wait(for: "\(mark)") { east.alter(type: 2, RegionPair.topic, [(MirrorMark.setting.name, mark.description)]) }
  }

  // MARK: following

  func follow(steps: Int) throws(Violation) {
    pair.heal()
    try wait(for: "the start") { east.isRunning && west.isRunning }
    var (creation, topic) = (CreateTopicsRequest(), CreateTopicsRequest.CreatableTopic())
    (topic.name, topic.numPartitions, topic.replicationFactor) = (RegionPair.topic, 2, 3)
    creation.topics = [topic]
    east.insist(creation, version: 7) { $0.topics.first?.errorCode == 0 }
    pair.startWriters(in: east)
    // West hands out a producer id before it becomes a mirror.
    let early = RegionWriter(west, places[0], pause: .milliseconds(50))
    pair.world.run(for: .milliseconds(500))
    try define(mirrorOf: east, in: west)
    var (growth, larger) = (CreatePartitionsRequest(), CreatePartitionsRequest.CreatePartitionsTopic())
    (larger.name, larger.count, larger.assignments) = (RegionPair.topic, 3, nil)
    growth.topics = [larger]
    for step in 0..<steps {
      pair.world.run(for: .milliseconds(Int64(pair.any(20...250))))
      if step == 3 { east.insist(growth, version: 3) { _ in east.leader(of: places[2]) != nil } }
      if step > 5 { pair.disturb() }
      if pair.random.chance(0.3) { pair.transact() }
      if pair.random.chance(0.5) { pair.commit() }
      try require(early.acknowledged.isEmpty, "M2: the mirror has taken a client's record")
    }
    early.isStopped = true
    pair.world.run(for: .milliseconds(100))
    try compareCopies()
  }

  private func compareCopies() throws(Violation) {
    for place in places {
      let originals = east.replicas(of: place).flatMap(\.replica.batches)
      let known = Dictionary(originals.map { ($0.header.baseOffset, $0) }) { $1 }
      for (node, replica) in west.replicas(of: place) {
        var next = Offset.zero
        for batch in replica.batches {
          // A new leader's high watermark may be lower than the last one's.
          let isRight = batch.header.baseOffset == next && known[next] ?? batch == batch
          try require(isRight, "M1: \(place) differs at \(next) on west-\(node + 1)")
          next = batch.header.nextOffset
          pair.counters.copiedBatches += 1
        }
      }
    }
  }

  // MARK: taking over

  func switchOver() throws(Violation) {
    pair.heal()
    pair.initializeTransactor(rounds: 100)
    try set(.switching)
    // Something is still on its way when the fence goes up.
    let slow = pair.any(0...2)
    pair.cutLink(of: slow)
    pair.world.run(for: .milliseconds(200))
    try markEast(MirrorMark(.fenced, mirror: east.name))
    try wait(for: "the fence") {
      east.nodes.allSatisfy { $0?.isRunning == true && $0?.metadata.image.mark(ofTopic: RegionPair.topic) != nil }
    }
    pair.commit(rounds: 100)
    pair.world.schedule(after: .milliseconds(Int64(pair.any(0...3000)))) { [pair] in pair.cutLink(false) }
    var drainedAt: Int64?
    try wait(for: "the last records and offsets") {
      let ends = places.compactMap { place in
        east.leader(of: place).map { (place, $0.replica.log.logEndOffset.rawValue) }
      }
      guard ends.count == places.count, let status = west.mirrorStatus,
        status.obstacle(toSwitchAt: Dictionary(ends) { $1 }) == nil
      else { return false }
      drainedAt = drainedAt ?? west.client.data.wallClock
      return status.groupsCopiedAt ?? -1 >= drainedAt ?? .max
    }
    try set(.switched)
    pair.counters.switches += 1
    try checkSurvivors(before: .max)
    try require(pair.offsets(in: west) == pair.offsets(in: east), "M4: the switch has left offsets behind")
  }

  /// East is lost, or only cut off. Then it goes on taking writes.
  func failOver(eastSurvives: Bool) throws(Violation) {
    try wait(for: "all partitions") {
      if places.contains(where: { west.leader(of: $0) == nil }) { pair.heal() }
      return places.allSatisfy { west.leader(of: $0) != nil }
    }
    pair.cutLink(of: pair.any(0...2))
    for _ in 0..<pair.any(0...10) {
      pair.commit()
      pair.world.run(for: .milliseconds(200))
    }
    pair.cutLink()
    for index in 0..<3 where !eastSurvives { east.kill(index) }
    if west.isRunning, pair.random.chance(0.3), places.allSatisfy({ west.leader(of: $0)?.replica.isr.count == 3 }) {
      west.kill(pair.any(0...2))
    }
    try set(.promoted)
    pair.counters.promotions += 1
    let status = west.mirrorStatus
    if status?.completeUntil != nil { pair.counters.reportedMoments += 1 }
    pair.counters.abortedTransactions += status?.partitions.flatMap(\.abortedTransactions).count ?? 0
    try checkSurvivors(before: status?.completeUntil ?? 0)
  }

  private func checkSurvivors(before moment: Int64) throws(Violation) {
    try wait(for: "promoted leaders") {
      isSettled(west)
        && west.nodes.allSatisfy { $0?.metadata.image.mark(ofTopic: RegionPair.topic)?.role != .following }
    }
    pair.world.run(for: .milliseconds(50))
    let offsets = pair.offsets(in: west) ?? [:]
    try wait(for: "the markers") { isSettled(west) }
    let logs = places.map { log(of: $0, in: west) }
    let ends = places.map { west.leader(of: $0)?.replica.log.logEndOffset ?? .zero }
    for (index, writer) in (pair.writers[east.name] ?? []).enumerated() {
      let lost = writer.acknowledged.filter { !$0.isAmong(logs[index]) }
      pair.counters.lostRecords += lost.count
      try require(
        lost.allSatisfy { $0.at >= moment }, "M3: \(writer.place) lacks offset \(lost[0].offset), from before \(moment)"
      )
      try require(
        offsets[writer.place] ?? 0 <= ends[index].rawValue, "M4: the group is beyond the end of \(writer.place)")
    }
    // The old source may be reachable again before anybody writes.
    pair.cutLink(false)
    pair.world.run(for: .seconds(1))
    pair.startWriters(in: west)
    let writers = pair.writers[west.name] ?? []
    try wait(for: "new records") { writers.allSatisfy { $0.acknowledged.count > 5 } }
    for writer in writers { writer.isStopped = true }
    try wait(for: "their replication") { isSettled(west) }
    let old = Set(logs.flatMap(\.values).map(\.header.producerID))
    for (index, writer) in writers.enumerated() {
      let log = log(of: writer.place, in: west)
      let late = log.values.contains {
        $0.header.baseOffset >= ends[index] && $0.header.leaderEpoch.rawValue < MirrorMark.epochMargin
      }
      try require(!late, "M2: \(writer.place) was copied after the promotion")
      try require(
        !old.contains(writer.id ?? .none) && writer.acknowledged.allSatisfy { $0.isAmong(log) },
        "M5: a producer's id is used twice")
      let isOpen = west.leader(of: writer.place)?.replica.log.producers.producers.values.contains {
        $0.currentTransactionFirstOffset != nil
      }
      try require(isOpen != true, "M5: a transaction is open in \(writer.place)")
    }
  }

  // MARK: the way back

  func rejoin() throws(Violation) {
    for writer in pair.writers[east.name] ?? [] { writer.isStopped = true }
    pair.heal()
    try wait(for: "both regions") {
      east.isRunning && west.isRunning && isSettled(east)
        && places.allSatisfy { east.leader(of: $0)?.replica.isr.count == 3 }
    }
    // This replica sleeps until its records were given up.
    if pair.random.chance(0.5) { east.kill(pair.any(0...2)) }
    try define(mirrorOf: west, in: east)
    let leaders = places.compactMap { west.leader(of: $0)?.replica }
    var mark = MirrorMark(
      .following, mirror: west.name, source: leaders.first?.id.topic ?? .zero,
      epoch: MirrorMark.epoch(above: leaders.map(\.leaderEpoch.rawValue).max() ?? 0))
    try markEast(mark)
    var rows: [MirrorReport.Partition] = []
    try wait(for: "the forks") {
      rows = east.mirrorStatus?.partitions ?? []
      return rows.count == places.count && rows.allSatisfy { $0.isVerified || $0.trouble == .diverged }
    }
    for row in rows where row.trouble == .diverged {
      try require(row.resumeAt >= 0, "M6: \(row.place) has no fork")
      mark.cuts[row.place.partition] = .tail(from: Offset(row.resumeAt), lastEpoch: LeaderEpoch(row.lastEpoch))
      pair.counters.forks += 1
    }
    for (row, writer) in zip(rows, pair.writers[east.name] ?? []) {
      let log = log(of: row.place, in: west)
      let unsaved = writer.acknowledged.first {
        !$0.isAmong(log) && (row.ownFrom < 0 || $0.offset.rawValue < row.ownFrom)
      }
      try require(unsaved == nil, "M6: \(row.place) would lose offset \(unsaved?.offset ?? .none) without saving it")
    }
    try markEast(mark)
    pair.world.run(for: .milliseconds(Int64(pair.any(0...1000))))
    pair.heal()
    do throws(Violation) {
      try wait(for: "equal logs") {
        pair.world.run(for: .milliseconds(500))
        return places.allSatisfy { place in
          let (replicas, wanted) = (east.replicas(of: place), west.leader(of: place)?.replica.batches)
          return replicas.count == 3 && replicas.allSatisfy { $0.replica.batches == wanted }
        }
      }
    } catch { throw error.text.hasPrefix("M7") ? Violation(text: "M6: the logs did not become equal") : error }
  }
}
