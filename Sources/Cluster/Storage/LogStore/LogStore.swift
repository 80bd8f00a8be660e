import CommitLog
import Journaling
import Machine
import Metadata
import Primitives
import Redundancy
import Settings

/// The logs of this node's partitions: opens them at the start, and creates, removes and closes them.
package final class LogStore {
  package let directory: LogDirectory
  package let checkpoints: LogCheckpoints
  let retired: RetiredFolders
  package let room: DiskRoom
  package let losses: LossLedger
  let files: any FileSystem
  private let nodeID: BrokerID
  private let configuration: SettingSources
  let log: Logger
  let wasCleanShutdown: Bool
  /// Identifies the time since the machine last booted or mounted the directory. Nil if unknown.
  let boot: String?
  /// Logs found at the start whose partitions have not claimed them yet, by the names of their folders. Several may
  /// have the same id, because somebody may have copied a folder.
  var unclaimed: [TopicPartition: (id: TopicIDPartition, log: PartitionLog)] = [:]
  var open: [TopicPartition: PartitionLog] = [:]
  /// False if any log may lack records that it had when the last process ended. Then the broker must not claim a clean
  /// shutdown.
  package internal(set) var isWhole = true
  /// Whether records that were synced may be missing, because the last process's journal was damaged.
  package internal(set) var wasJournalDamaged = false
  /// The logs that were missing or ended below their stored recovery point or high watermark at the start.
  package internal(set) var shortenedLogs: Set<TopicPartition> = []
  /// Partitions that this broker may lead, but whose folders belonged to other topics. So their own logs are gone.
  private var lacking: Set<TopicPartition> = []
  /// The next start must count as unclean. Then this broker may no longer lead the partitions whose logs are gone.
  private var mustEndUncleanly = false
  /// Limits how many files all logs have open together.
  let openFiles: OpenFiles
  private var nextRetention = Instant.zero
  private var nextProducerCount = Instant.zero
  private var nextTimeNote = Instant.zero
  /// Whether an earlier note about the time may still be there.
  private var mayHaveNotedTime = true
  private var random: RandomSource
  private(set) var isClosed = false
  private lazy var upkeep = loop.map {
    LogUpkeep(self, loop: $0, configuration: configuration, random: random.stream("upkeep"), log: log)
  }
  /// Nil without a loop. Then each log syncs its own files.
  package private(set) lazy var journal = loop.map(makeJournal)
  /// Called when damage was found in a log that is in use. The log has recorded the damage.
  package var damageFound: ((TopicPartition) -> Void)?
  /// Called when retention or compaction failed and the log can no longer be used.
  package var logFailed: ((TopicPartition, LogError) -> Void)?
  /// Whether compaction must skip a log for now.
  package var defersCompaction: ((TopicPartition) -> Bool)?
  /// Runs work at the end of the loop's turn, before any output is sent. If nil, the work is done at once.
  package var atEndOfTurn: ((@escaping () -> Void) -> Void)?
  /// The loop that owns this store. It runs work on other threads. Not weak, because a weak reference makes each use of
  /// the loop slower.
  package var loop: (any Loop)? {
    didSet {
      retired.loop = loop
      checkpoints.background = loop.map { BackgroundCheckpoints(directory, $0) }
      openFiles.closeDeleted = { [loop] file in
        let parcel = Parcel(file)
        // In a later turn, because until then the log holds the file too.
        loop?.nextTurn("deleted files") {
          loop?.offload {
            _ = parcel.open()
          } then: {
          }
        }
      }
    }
  }

  package init(
    directory: LogDirectory, files: any FileSystem, openFiles: OpenFiles = OpenFiles(limit: 256),
    reserve: DiskReserve? = nil, nodeID: BrokerID, configuration: SettingSources, wasCleanShutdown: Bool,
    boot: String? = nil, random: RandomSource, log: Logger
  ) {
    room = DiskRoom(reserve ?? DiskReserve(files, in: directory.path), log)
    self.openFiles = openFiles
    self.directory = directory
    self.files = files
    self.nodeID = nodeID
    self.configuration = configuration
    self.wasCleanShutdown = wasCleanShutdown
    self.boot = boot
    self.random = random
    self.log = log
    checkpoints = LogCheckpoints(directory, configuration, log)
    retired = RetiredFolders(directory, configuration, log)
    var draw = random.stream("losses")
    losses = LossLedger(
      in: directory.path, directory.fileSystem, broker: nodeID, origin: Int64(bitPattern: draw.next()))
  }

  private func makeJournal(on loop: any Loop) -> Journal {
    let limits = Journal.Limits(
      segmentBytes: LogConfig(configuration).segmentBytes, age: configuration.span(.logFlushOffsetCheckpointIntervalMs))
    let journal = Journal(
      directory, files, limits, loop: loop, random: random.stream("journal"),
      atEndOfTurn: atEndOfTurn ?? { loop.nextTurn("journal", $0) })
    // The next start then need not check the records that the checkpoint has synced.
    journal.checkpointEnded = { [checkpoints] in checkpoints.write(by: .zero) }
    return journal
  }

  /// The disk's size and free space. Nil if unknown.
  package var space: DiskSpace? { files.space(at: directory.path) }

  /// Returns the partition's log if it was found at the start. Nil if there was none, or if its topic's
  /// `flush.messages` requires a sync first. In that case ``plan(_:topic:config:)`` uses the log.
  package func claim(_ id: TopicIDPartition, topic: String, config: LogConfig) -> PartitionLog? {
    let name = TopicPartition(topic, id.partition)
    guard let found = unclaimed[name], found.id == id, found.log.unflushedRecords < config.flushMessages else {
      return nil
    }
    unclaimed[name] = nil
    found.log.config = config
    return found.log
  }

  /// Whether the name of a partition that is not hosted yet still belongs to another topic's log.
  package func hasEarlierLog(than id: TopicIDPartition, topic: String) -> Bool {
    let name = TopicPartition(topic, id.partition)
    return open[name] != nil && unclaimed[name]?.id != id
  }

  /// The state machine for a log that its partition has claimed.
  package func repair(of name: TopicPartition, hasBackup: Bool = false) -> DamagedLog {
    DamagedLog(isReplacement: lacking.remove(name) != nil, hasBackup: hasBackup)
  }

  /// Passes an event to a log's state machine, and carries out its decisions.
  ///
  /// - Returns: the decisions. The caller must carry out `restart` and `searchReplicas`, and wake readers after
  ///   `continueWithout`.
  package func step(
    _ repair: inout DamagedLog, _ event: DamagedLog.Event, of log: PartitionLog, _ name: TopicPartition
  ) throws(LogError) -> [DamagedLog.Effect] {
    let effects = repair.handle(event, LogCondition(log))
    for effect in effects {
      switch effect {
      case .correctEpochs(let newest):
        let epoch = log.latestEpoch ?? .none
        try log.correctEpochs(above: newest)
        self.log.warn(
          "log had a wrong leader epoch, which is corrected", "partition=\(name) epoch=\(epoch) newest=\(newest)")
      case .restart(let isUnclean): if isUnclean { mustEndUncleanly = true }
      case .forgetLostEnd:
        log.hasLostItsEnd = false
        checkpoints.write(by: now + .seconds(5))
      case .truncate(let offset):
        try log.discardDoubt(from: offset)
        logWasCut(name)
        self.log.info("log truncated where records may be missing", "partition=\(name) to=\(log.logEndOffset)")
      case .beginMending: log.beginMending()
      case .endMending: log.endMending()
      case .countAsComplete(let losesRecords):
        if losesRecords { try giveUp(log.damaged, of: log, name) }
        try log.settleDoubt()
      case .searchReplicas: break
      case .continueWithout(let hole): try giveUp([hole], of: log, name)
      }
    }
    return effects
  }

  /// Records the loss before the log forgets its holes.
  private func giveUp(_ holes: [Range<Offset>], of partition: PartitionLog, _ name: TopicPartition) throws(LogError) {
    for hole in holes {
      log.error(
        "records are lost: neither a replica nor a backup has them, and the log continues without them",
        "partition=\(name) from=\(hole.lowerBound) to=\(hole.upperBound)")
      if flaw("data loss is not recorded") { continue }
      losses.recordSoon(DataLoss(.corrupt, name, hole, at: wallClock))
    }
    try losses.flush()
    for hole in holes {
      try partition.markLostEnd(hole, now: wallClock)
      if partition.damaged.contains(where: { $0.overlaps(hole) }) {
        try partition.giveUpDamage(behind: hole.lowerBound)
      }
    }
  }

  /// Notes the offsets that logs lack below the ends in their checkpoints.
  func suspectShortenedLogs(knownEnds: [TopicPartition: Offset]) {
    let starts = checkpoints.offsets(in: .logStart)
    let missing = shortenedLogs.compactMap { name -> DataLoss? in
      let end = open[name]?.logEndOffset ?? starts[name] ?? .zero
      guard let known = knownEnds[name], end < known else { return nil }
      return DataLoss(.truncated, name, end..<known, at: wallClock)
    }
    // A full disk must not prevent the start. The ledger retries the write.
    try? losses.suspect(missing)
  }

  /// Prepares the creation of a new partition's log, which another thread then carries out.
  package func plan(_ id: TopicIDPartition, topic: String, config: LogConfig) -> NewLog {
    let name = TopicPartition(topic, id.partition)
    if let found = unclaimed[name], found.id == id {
      unclaimed[name] = nil
      // Until `adopt`, the log belongs to another thread.
      open[name] = nil
      found.log.openFiles = OpenFiles(limit: 4)
      checkpoints.beingSynced.insert(name)
      return NewLog(id: id, name: name, config: config, directory: directory, files: files, log: log, found: found.log)
    }
    // Another topic had the same name, and its log is still in the folder.
    if let stale = unclaimed.removeValue(forKey: name) {
      setAside(stale.log, name: name, topicID: stale.id.topic, reason: "another topic has its name")
    }
    var plan = NewLog(id: id, name: name, config: config, directory: directory, files: files, log: log)
    plan.hasLostItsEnd = checkpoints.mayHaveHadRecords(name)
    checkpoints.forgetEarlierLog(name, open)
    if let stray = retired.strays.take(id) {
      plan.stray = stray
      log.info("quarantined log is used again", "partition=\(name) folder=\(stray)")
    }
    return plan
  }

  /// Takes over a log that was created as planned.
  package func adopt(_ log: PartitionLog, name: TopicPartition) {
    log.openFiles = openFiles
    open[name] = log
    checkpoints.beingSynced.remove(name)
    if log.hasLostItsEnd { checkpoints.write(by: now + .seconds(5)) }
  }

  /// Lets the journal copy the appends of a partition's log.
  package func connectJournal(to log: PartitionLog, topic: TopicID, name: TopicPartition) {
    log.journal = journal
    log.owner = (topic, name)
  }

  /// No replay may bring back a log that the node has given up, or write into a later one of its partition.
  private func disconnectJournal(from log: PartitionLog) {
    log.cutJournal(to: .zero)
    log.journal = nil
    log.owner = nil
  }

  /// Removes a partition's log. Its files are deleted a second later.
  package func remove(_ partition: PartitionLog, id: TopicIDPartition, name: TopicPartition) {
    open[name] = nil
    checkpoints.logWasRemoved(name)
    disconnectJournal(from: partition)
    do throws(LogError) {
      try partition.close(clean: false)
      try retired.delete(name, unique: UUID128.random(using: &random), at: now)
    } catch {
      log.error("log cannot be removed", "partition=\(name) reason=\"\(error)\"")
    }
  }

  /// Keeps a log that the metadata does not know under another name, because the metadata may be wrong.
  package func setAside(_ partition: PartitionLog, name: TopicPartition, topicID: TopicID, reason: String) {
    open[name] = nil
    checkpoints.logWasRemoved(name)
    // This may be the last copy of records that are only durable in the journal.
    if partition.cover.heldFrom != nil { try? partition.flush() }
    disconnectJournal(from: partition)
    do throws(LogError) {
      try partition.close(clean: false)
      let folder = try retired.setAside(
        name, topicID: topicID, unique: UUID128.random(using: &random),
        wallClock: max(wallClock, retentionClock.latest))
      log.warn("log quarantined", "partition=\(name) reason=\"\(reason)\" folder=\(folder)")
    } catch {
      log.error("log cannot be quarantined", "partition=\(name) reason=\"\(error)\"")
    }
  }

  /// Removes unclaimed logs of partitions that this broker no longer hosts, because their topics were deleted or their
  /// replicas moved while it was away.
  ///
  /// A log is deleted only if a metadata record deleted its topic. Other logs are set aside: the metadata may have lost
  /// the topic, and this may be the last copy.
  ///
  /// - Parameter deleted: topics whose deletion this broker has read in the metadata log.
  package func removeStrays(keeping image: MetadataImage, deleted: Set<TopicID>) {
    losses.dismissSuspected(unless: { name in
      let id = image.topicID(name.topic).map { TopicIDPartition($0, name.partition) }
      return id.flatMap { image.partition($0) }?.replicas.contains(nodeID) == true
    })
    // Sorting all logs would take long if there are very many.
    let strays = unclaimed.filter { name, found in
      image.topic(found.id.topic)?.name != name.topic
        || image.partition(found.id)?.replicas.contains(nodeID) != true
    }
    for (name, found) in strays.sorted(by: { $0.key < $1.key }) {
      let registration = image.partition(found.id)
      let isCopy = image.topic(found.id.topic).map { $0.name != name.topic } ?? false
      if flaw("unclaimed logs stay") { continue }
      unclaimed[name] = nil
      if let owner = image.topicID(name.topic), owner != found.id.topic,
        let partition = image.partition(TopicIDPartition(owner, name.partition)),
        (partition.isr + partition.elr).contains(nodeID)
      {
        lacking.insert(name)
      }
      if deleted.contains(found.id.topic) {
        log.info("log removed", "partition=\(name) reason=\"its topic was deleted\"")
        remove(found.log, id: found.id, name: name)
      } else {
        setAside(
          found.log, name: name, topicID: found.id.topic,
          reason: isCopy
            ? "it is a copy of another topic's log"
            : registration == nil ? "the metadata has no such topic" : "its replica is elsewhere")
      }
    }
  }

  @discardableResult
  package func noteHighWatermark(_ offset: Offset, of name: TopicPartition) -> NotedHighWatermark {
    checkpoints.noteHighWatermark(offset, of: name)
  }

  // MARK: Upkeep

  private var now: Instant = .zero
  var wallClock: Int64 = 0
  private var nextStartCheck = Instant.zero
  @exclusivity(unchecked) var retentionClock = RetentionClock()
  /// The time that decides what has expired; see `RetentionClock`.
  package var retentionTime: Int64 { retentionClock.now }
  /// New timestamps must not be earlier than this.
  package var latestTime: Int64 { retentionClock.latest }

  package func tick(at moment: Instant, wallClock: Int64) {
    now = moment
    self.wallClock = wallClock
    let wasBehind = retentionClock.isBehind
    retentionClock.tick(at: moment, wallClock: wallClock)
    if retentionClock.isBehind, !wasBehind {
      log.warn(
        "the clock jumped ahead, or the broker did not run for more than a day",
        "next=\"check the machine's time; retention uses the old time for an hour\"")
    }
    if moment >= nextTimeNote { noteTime() }
    if moment >= nextProducerCount {
      nextProducerCount = moment + .seconds(1)
      // The next tick goes on if there is more to do.
      if !boundProducers() { nextProducerCount = moment }
    }
    checkpoints.tick(at: moment, open)
    journal?.tick(at: moment)
    retired.removeDeleted(at: moment) { checkpoints.forgetEnds(of: $0.filter { open[$0] == nil }) }
    losses.tick(at: moment)
    if let loop { room.tick(at: moment, on: loop) }
    if moment >= nextStartCheck {
      nextStartCheck = moment + .seconds(1)
      upkeep?.lookSoon(at: open.compactMap { $1.hasSegmentBelowStart || $1.cover.holdsBack ? $0 : nil }.sorted())
    }
    if moment >= nextRetention {
      let interval = configuration.span(.logRetentionCheckIntervalMs)
      let isFirst = nextRetention == .zero
      if !isFirst { upkeep?.begin() }
      retired.removeOldStrays(wallClock: retentionClock.now)
      // As in Kafka, the first round is soon after the start, because a broker may always run only for minutes.
      nextRetention = moment + (isFirst ? min(interval, .seconds(30)) : interval)
    }
  }

  package var isCompacting: Bool { upkeep?.isCleaning ?? false }

  /// Compacts a log now, if that is worth it.
  package func compact(_ name: TopicPartition) { upkeep?.compact(name) }

  /// Tells the next start what time it is if the wall clock may be wrong. Otherwise it would believe a wrong clock at
  /// once, because this process has written files with that time.
  private func noteTime() {
    let time = retentionClock.assumedTime
    guard time != nil || mayHaveNotedTime else { return }
    nextTimeNote = now + .seconds(60)
    mayHaveNotedTime = true
    do throws(LogError) {
      try directory.note(assumedTime: time)
      mayHaveNotedTime = time != nil
    } catch { log.warn("time cannot be noted", "reason=\"\(error)\"") }
  }

  /// Clients can use any number of producer ids, and each takes about 200 bytes until it expires.
  private static let mostProducers = 1_000_000
  private static let mostProducersOfLog = 50_000

  /// Returns false if there are still too many. Going through fifty thousand takes some milliseconds.
  private func boundProducers() -> Bool {
    var total = 0
    var isOver = false
    for partition in open.values {
      if partition.producers.count > Self.mostProducersOfLog, !isOver {
        isOver = true
        partition.forgetProducers(keeping: Self.mostProducersOfLog / 2)
      }
      total += partition.producers.count
    }
    guard total > Self.mostProducers else { return !isOver }
    // Logs with the most producers forget half of theirs first.
    var looked = 0
    for partition in open.values.sorted(by: { $0.producers.count > $1.producers.count })
    where total > Self.mostProducers && looked < Self.mostProducersOfLog {
      let before = partition.producers.count
      looked += before
      partition.forgetProducers(keeping: before / 2)
      total -= before - partition.producers.count
    }
    log.warn("too many producer ids: the oldest were forgotten", "limit=\(Self.mostProducers)")
    return total <= Self.mostProducers && !isOver
  }

  /// Call this after a truncation, before anything is appended. If thousands of logs are cut in one turn, the file with
  /// their recovery points is written once.
  package func logWasCut(_ name: TopicPartition) {
    guard checkpoints.logWasCut(name, open) else { return }
    guard let atEndOfTurn else { return checkpoints.writeAfterCut(open) }
    atEndOfTurn { [weak self] in
      guard let self else { return }
      self.checkpoints.writeAfterCut(self.open)
    }
  }

  package var unclaimedCount: Int { unclaimed.count }

  /// The logs whose partitions have claimed them. The settings of other logs are not known yet, so retention with the
  /// defaults could delete records that must stay.
  var claimed: [TopicPartition] { open.keys.filter { unclaimed[$0] == nil }.sorted() }

  /// The partition's high watermark. If none is known yet, the log start offset.
  func highWatermark(of name: TopicPartition) -> Offset {
    checkpoints.highWatermark(of: name) ?? open[name]?.logStartOffset ?? .zero
  }

  /// Syncs and closes every log. If none failed, writes the clean-shutdown mark. Then runs `done`.
  package func close(brokerEpoch: BrokerEpoch, done: @escaping () -> Void) {
    checkpoints.writeLostEnds(of: open)
    checkpoints.close()
    noteTime()
    isClosed = true
    guard let loop, let journal else { return done() }
    journal.close {
      LogClosing.close(self.open, on: loop) { failures in
        self.finishClosing(brokerEpoch, failures)
        done()
      }
    }
  }

  private func finishClosing(_ brokerEpoch: BrokerEpoch, _ failures: [LogClosing.Failure]) {
    for (name, error) in failures {
      log.error("log was not closed cleanly", "partition=\(name) reason=\"\(error)\"")
    }
    do throws(LogError) {
      try losses.flush()
      try checkpoints.writeAfterClose(open)
      // Only an unclean start looks for missing records again.
      let isSure = open.values.allSatisfy { $0.doubtfulFrom == nil }
      guard failures.isEmpty, isSure else { return }
      try journal?.remove()
      if checkpoints.beingSynced.isEmpty, !mustEndUncleanly {
        try directory.markCleanShutdown(brokerEpoch: brokerEpoch)
      }
    } catch {
      log.error("clean-shutdown mark cannot be written", "reason=\"\(error)\"")
    }
  }
}
