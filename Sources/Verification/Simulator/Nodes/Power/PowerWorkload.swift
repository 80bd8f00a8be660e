import Broker
import CommitLog
import LogStore
import Metadata
import Primitives
import Records
import SimulatedMachine

/// Checks nodes that fsync before they acknowledge. It often asks what a power failure would leave (`PowerCutTrial`).
///
/// - J1: a log keeps the records that it calls durable. In the ISR, it keeps all committed records.
/// - J2: a log comes back as it was, without gaps. Only its end may be missing.
/// - J3: records that were truncated, and logs that were removed, do not come back once that is durable.
/// - J4: while only the journal has a record, the directory has the guard that says so.
/// - J5: a start reports damage in the journal if there is some, and only then.
/// - J6: the journal has no record whose segment is gone, unless the whole log was replaced.
/// - J7: a leader whose fsync hangs hands over its partition within 30 s.
final class PowerWorkload: Workload {
  private unowned let storm: NodeStorm
  private var random: RandomSource
  private var counters = PowerCounters()
  /// The logs that each node's process has hosted.
  private var known: [Int: (life: Int, replicas: [ObjectIdentifier: Node.Replica])] = [:]
  /// The first two blocks of some journal's file.
  private var oldBlocks: [UInt8] = []

  private static let blockBytes = 4096
  private static let damageReport = "journal is damaged"

  init(_ storm: NodeStorm) {
    self.storm = storm
    random = RandomSource(seed: storm.seed).stream("power cuts")
  }

  func look(at node: Node, _ index: Int) {
    let replicas = node.replicas.sorted { $0.id < $1.id }
    if known[index]?.life != storm.lives[index] { known[index] = (storm.lives[index], [:]) }
    for replica in replicas {
      known[index]?.replicas[ObjectIdentifier(replica.log)] = replica
      storm.invariants.require(
        !replica.log.hasCopiesWithoutSegment || replica.log.cover.truncations > 0,
        "J6: the journal of node \(index + 1) keeps deleted records of \(replica.name)")
    }
    guard node.isRunning, !replicas.isEmpty, !storm.isCalm, !storm.isQuiet,
      random.chance(storm.world.trialsOfPowerCuts)
    else { return }
    do { try tryPowerCut(of: node, index, replicas) } catch {
      storm.invariants.broken("S1: node \(index + 1) could not start after a power cut: \(error)")
    }
  }

  func finish() throws {
    if storm.world.copiesDirectory { try restartFromUnsyncedCopy() }
    if storm.world.hangsDisk { try hangLeader() }
  }

  /// The metadata log keeps working, as it seems to while no metadata changes. So the heartbeats continue.
  private func hangLeader() throws {
    guard let topic = storm.invariants.image.topicID("events") else { return }
    let id = TopicIDPartition(topic, PartitionID(0))
    guard let leader = storm.invariants.image.partition(id)?.leader,
      let loop = storm.cluster.hosts[Int(leader.rawValue) - 1].process?.data
    else { return }
    storm.cluster.narrate("the disk of node \(leader) hangs")
    counters.hungDisks += 1
    loop.hangsInFsync = true
    storm.clients.slowness = 10
    let hasMoved = storm.run(for: .seconds(30)) {
      if storm.producers[0].isIdle { storm.producers[0].produce() }
      return storm.invariants.image.partition(id)?.leader != leader
    }
    try storm.stopIfBroken()
    guard hasMoved else { throw Violation(text: "J7: node \(leader) still leads, although its fsync hangs") }
    loop.hangsInFsync = false
    storm.recover()
  }

  /// Stops a node, starts it on a copy of its directory, and checks what a power failure would leave.
  private func restartFromUnsyncedCopy() throws {
    let index = storm.anyPresent()
    let host = storm.cluster.hosts[index]
    guard let original = storm.cluster.nodes[index] else { return }
    storm.keptDown.insert(index)
    host.process?.control.submit { original.stop("its directory is copied") }
    storm.run(for: .seconds(20)) { host.process == nil }
    host.disk.replaceWithUnsyncedCopy()
    storm.keptDown.remove(index)
    storm.recover()
    try storm.stopIfBroken()
    guard let node = storm.cluster.nodes[index] else { return }
    counters.copiedDirectories += 1
    look(at: node, index)
    try tryPowerCut(of: node, index, node.replicas.sorted { $0.id < $1.id })
  }

  func count(into counters: inout WorldCounters) {
    counters.power = self.counters
    counters.power.lossesOfAll = storm.powerLossesOfAll
  }

  private func tryPowerCut(of node: Node, _ index: Int, _ replicas: [Node.Replica]) throws {
    let trial = PowerCutTrial(of: storm.cluster.hosts[index], seed: random.next())
    counters.trials += 1
    if trial.journalFiles.count > 1 { counters.trialsDuringCheckpoints += 1 }
    if replicas.contains(where: { $0.log.cover.truncations > 0 }) { counters.trialsAfterCuts += 1 }
    // Otherwise the process is killed first, and the power fails during or after its next start.
    let isAtOnce = random.chance(0.75)
    if isAtOnce {
      trial.cutPower()
      checkGuard(trial, index, replicas)
      if random.chance(0.1), try damageJournal(trial) { return try checkDamageIsReported(trial, index) }
      if random.chance(0.3) { try addStaleRound(trial) }
    } else if random.chance(0.5) {
      trial.disk.failWriteback { $0.hasSuffix(".log") }
      counters.failedWritebacks += 1
      if random.chance(0.5) { try trial.start(hasKeptPageCache: true) }
    }
    if !isAtOnce || random.chance(0.3), trial.interruptStart(hasKeptPageCache: !isAtOnce) {
      counters.interruptedReplays += 1
    }
    let store = try trial.start()
    if trial.hasSaid("restored_batches="), !trial.hasSaid("restored_batches=0") { counters.replaysThatRestored += 1 }
    storm.invariants.require(!trial.hasSaid(Self.damageReport), "J5: node \(index + 1) calls a sound journal damaged")
    for replica in replicas { check(replica, in: store, of: node, index) }
    checkRemovedLogs(in: store, index)
    if storm.invariants.violation != nil { for line in trial.lines { storm.cluster.narrate("in the trial: \(line)") } }
  }

  // MARK: the logs

  private func check(_ replica: Node.Replica, in store: LogStore, of node: Node, _ index: Int) {
    let live = replica.log
    let mustSync =
      live.config.syncsEachAppend || storm.world.syncs == .topics && InternalTopics.contains(replica.name.topic)
    guard mustSync, live.damaged.isEmpty, live.doubtfulFrom == nil, !live.hasFailed else { return }
    let found = store.claim(replica.id, topic: replica.name.topic, config: LogConfig())
    let end = found?.logEndOffset ?? .zero
    let subject = "after a power cut, \(replica.name) of node \(index + 1)"
    let promised = min(max(live.durableEnd, committedEnd(of: replica.id, on: node, index)), live.logEndOffset)
    storm.invariants.require(
      end >= promised || promised <= live.localStartOffset, "J1: \(subject) would end at \(end), not \(promised)")
    guard let found, !isBeingRemoved(replica.name, index) else { return }
    storm.invariants.require(
      end <= live.logEndOffset || live.reversibleCut != nil,
      "J3: \(subject) would have records to \(end) again, but it ends at \(live.logEndOffset)")
    guard !NodeInvariants.isCompacted(replica.name.topic), !live.config.compacts else { return }
    let limit = min(end, live.logEndOffset, live.reversibleCut ?? end)
    let wanted = headers(of: live, from: live.localStartOffset, upTo: limit)
    let kept = headers(of: found, from: live.localStartOffset, upTo: limit)
    guard wanted != kept else { return }
    let lacking = wanted.first { !kept.contains($0) }?.baseOffset ?? limit
    storm.invariants.broken(
      "\(lacking < promised ? "J1" : "J2"): \(subject) would lack offset \(lacking), and end at \(end)")
  }

  /// Zero unless the node is in the partition's ISR.
  private func committedEnd(of id: TopicIDPartition, on node: Node, _ index: Int) -> Offset {
    let broker = BrokerID(Int32(index + 1))
    let image = storm.invariants.image
    guard image.broker(broker)?.epoch == node.brokerEpoch, image.partition(id)?.isr.contains(broker) == true,
      !storm.invariants.rejoined.contains(id)
    else { return .zero }
    return storm.invariants.committedLogs[id]?.end ?? .zero
  }

  private func headers(of log: PartitionLog, from start: Offset, upTo end: Offset) -> [RecordBatchHeader] {
    var headers: [RecordBatchHeader] = []
    log.eachBatch(from: max(start, log.localStartOffset), upTo: end) { header, _ in headers.append(header) }
    return headers
  }

  private func removedLogs(_ index: Int) -> [Node.Replica] {
    (known[index]?.replicas.values.filter { $0.log.owner == nil } ?? []).sorted { $0.id < $1.id }
  }

  private func isBeingRemoved(_ name: TopicPartition, _ index: Int) -> Bool {
    removedLogs(index).contains { $0.name == name && $0.log.cover.unsyncedTruncation != nil }
  }

  private func checkRemovedLogs(in store: LogStore, _ index: Int) {
    let disk = storm.cluster.hosts[index].disk
    for removed in removedLogs(index)
    where !isBeingRemoved(removed.name, index) && !disk.exists("\(PowerCutTrial.directory)/\(removed.name)") {
      storm.invariants.require(
        store.claim(removed.id, topic: removed.name.topic, config: LogConfig()) == nil,
        "J3: after a power cut, node \(index + 1) would have the removed log of \(removed.name) again")
    }
  }

  // MARK: the journal

  private func checkGuard(_ trial: PowerCutTrial, _ index: Int, _ replicas: [Node.Replica]) {
    guard replicas.contains(where: { $0.log.durableEnd > $0.log.recoveryPoint }) else { return }
    storm.invariants.require(
      LogDirectory(path: PowerCutTrial.directory, fileSystem: trial.disk).hasJournalGuard,
      "J4: node \(index + 1) would not miss its journal")
  }

  /// Flips a bit in a round that sound ones follow. Returns false if there is none.
  private func damageJournal(_ trial: PowerCutTrial) throws -> Bool {
    guard let path = trial.journalFiles.last else { return false }
    let bytes = try trial.disk.contents(of: path)
    let salt = bytes[8..<16]
    let rounds = stride(from: Self.blockBytes, to: bytes.count, by: Self.blockBytes).filter {
      bytes[$0...].starts(with: salt)
    }
    // The last one may be torn.
    guard let position = rounds.dropLast(2).randomElement(using: &random) else { return false }
    trial.disk.flipBit(of: path, at: position + Int.random(in: 0..<64, using: &random), bit: 3)
    counters.damagedJournals += 1
    return true
  }

  private func checkDamageIsReported(_ trial: PowerCutTrial, _ index: Int) throws {
    let store = try trial.start()
    storm.invariants.require(
      trial.hasSaid(Self.damageReport) && !store.isWhole, "J5: node \(index + 1) overlooks damage in its journal")
  }

  /// Puts a round of another file behind the last one. A disk's old blocks or a user's record may look like this.
  private func addStaleRound(_ trial: PowerCutTrial) throws {
    guard let path = trial.journalFiles.last else { return }
    let bytes = try trial.disk.contents(of: path)
    if oldBlocks.isEmpty, bytes.count >= 2 * Self.blockBytes, bytes[Self.blockBytes...].starts(with: bytes[8..<16]) {
      oldBlocks = Array(bytes.prefix(2 * Self.blockBytes))
    }
    // Extending a file that ends within a torn round would create a half-written sector, which no power loss does.
    guard bytes.count.isMultiple(of: Self.blockBytes) else { return }
    guard !oldBlocks.isEmpty, oldBlocks[8..<16] != bytes[8..<16] else { return }
    let file = try trial.disk.open(path, create: false)
    let end = (bytes.count / Self.blockBytes + 1) * Self.blockBytes
    try file.write(bytes: Array(oldBlocks.suffix(Self.blockBytes)), at: end)
    try file.sync()
    counters.staleRounds += 1
  }
}
