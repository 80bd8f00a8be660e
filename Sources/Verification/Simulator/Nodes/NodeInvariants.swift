import Broker
import Checker
import CommitLog
import Metadata
import Primitives
import Records

/// Checks three nodes and their clients. A record is committed if the high watermark of any leader has passed it.
///
/// - R10: nodes that have applied the same metadata have equal images, and their snapshots of it have the same epoch.
/// - P1: ISR and ELR have no common members, the ELR is empty while enough replicas are in sync, and no member of the
///   ISR is fenced.
/// - R1: each epoch of a partition has one leader. P4: a new leader has all committed records. P3: All members of ISR and
///   ELR have them, too.
/// - P5: committed records are the same in all replicas. P6: no log loses records below its replica's high watermark.
///   P7: consumers get only committed records. P8: a leader's high watermark never goes back. P9: no high watermark is
///   beyond the log's end. P12: only committed records are acknowledged.
/// - P11: a log knows the epochs of its batches, and a leader's log also its own epoch. A leader knows where the epochs
///   of all committed records began, even if compaction has removed these records. P14: a log knows the producers of
///   its batches. In committed batches, each producer's epochs and sequences have no gaps and no repetitions.
/// - P18: each replica of a compacted log has the last value of every key. A log from which nothing was deleted begins
///   at 0.
/// - G2: a group gets the last offset whose commit was acknowledged, or one that was sent after it.
/// - P21: no partition stands still while nothing is wrong (`NodeProgress`).
/// - P22: if `events` has a `compression.type`, its committed batches have this codec.
/// - P23: no new leader has records whose deletion was acknowledged.
/// - At the end, the checker checks the responses that clients got (`checker`).
final class NodeInvariants {
  private struct Committed {
    /// The header identifies a batch, because it contains the records' checksum.
    var batches: [RecordBatchHeader] = []
    /// The highest start of any replica's log. After a power failure, some records below it may be back.
    var start = Offset.zero
    var end = Offset.zero
    var epochs: [EpochCache.Entry] = []
    /// Only for a compacted log: the last value of each key, and its offset.
    var latest: [[UInt8]: StoredRecord] = [:]
    /// Only for `events`: each producer's last batch.
    var lastOfProducers: [ProducerID: RecordBatchHeader] = [:]
  }

  /// The state of a replica at the last check of its node.
  private struct Seen {
    var life: Int
    var isLeader = false
    var leaderEpoch = LeaderEpoch.none
    var highWatermark = Offset.zero
    var start = Offset.zero
    var end = Offset.zero
    var cleanedUpTo = Offset.zero
    /// Up to here, the log was compared with the committed records.
    var checkedUpTo = Offset.zero
  }

  private enum Commit { case underWay, acknowledged }

  static let capacity = 6000

  /// The `compression.type` of `events`. Nil if its batches keep their producers' codecs.
  var topicCodec: CompressionCodec?
  /// Whether the logs begin with records that were committed in another cluster.
  var isRestored = false
  /// Whether so much time has passed that logs may forget their producers.
  var producersMayExpire = false
  private(set) var violation: String?
  var counters = NodeCounters()
  /// Called with the committed metadata before and after each change.
  var imageObservers: [(_ before: MetadataImage, _ after: MetadataImage) -> Void] = []
  var wasBroken: ((String) -> Void)?
  /// The partitions whose committed records a rejoin has given up. From then on `RegionInvariants` checks their logs.
  private(set) var rejoined: Set<TopicIDPartition> = []
  /// Gives the batches of a replica that are only in the bucket, and perhaps others around them.
  var offloaded: ((Node.Replica, Range<Offset>) -> [UInt8])?
  private var quorumLeaders: [LeaderEpoch: Int] = [:]
  private(set) var image = MetadataImage()
  private(set) var imageEnd = Offset.zero
  private var images: [Offset: MetadataImage] = [:]
  private var snapshots: [Offset: LeaderEpoch] = [:]
  private var applied: [Int: (life: Int, end: Offset)] = [:]
  private var leaders: [TopicIDPartition: [LeaderEpoch: Int]] = [:]
  private(set) var deletedBelow: [TopicPartition: Offset] = [:]
  private var committed: [TopicIDPartition: Committed] = [:]
  private var seen: [Int: [TopicIDPartition: Seen]] = [:]
  private var figures: [Int: (life: Int, replicas: [Node.ReplicaFigures])] = [:]
  /// Partitions that a leader has just given up. The records that it committed in the same turn were not seen. `by` is
  /// this leader. Everything up to `acknowledged` must be committed in the end.
  private var givenAway: [TopicIDPartition: (by: Int, acknowledged: Offset)] = [:]
  private var activeControllers: Set<Int> = []
  // Clients
  private var history = History(capacity: capacity)
  private var lastEvent = 0
  private var lastOrder = 0
  private var seenByGroup = [Bool](repeating: false, count: capacity)
  private var commits: [Int32: [(offset: Int64, state: Commit)]] = [:]

  func broken(_ text: @autoclosure () -> String) {
    guard violation == nil else { return }
    violation = text()
    wasBroken?(text())
  }

  func require(_ holds: Bool, _ text: @autoclosure () -> String) {
    if !holds { broken(text()) }
  }

  static func isCompacted(_ topic: String) -> Bool {
    ["latest", TransactionHistory.compacted, InternalTopics.offsets, InternalTopics.transactions].contains(topic)
  }

  /// Takes over what another cluster has promised, because this one starts on a copy of its disks.
  func inherit(from original: NodeInvariants) {
    image = original.image
    imageEnd = original.imageEnd
    images = original.images
    snapshots = original.snapshots
    quorumLeaders = original.quorumLeaders
    leaders = original.leaders
    deletedBelow = original.deletedBelow
    committed = original.committed
    givenAway = original.givenAway
  }

  // MARK: metadata

  /// Call it after each turn of a node's control loop. `life` is different for each process.
  func look(at node: Node, _ index: Int, life: Int) {
    let (image, end) = node.metadata
    if applied[index]?.life != life || applied[index]?.end != end {
      applied[index] = (life, end)
      lookAt(image, end, index)
    }
    if let (end, epoch) = node.metadataSnapshot, snapshots[end] != epoch {
      let other = snapshots.updateValue(epoch, forKey: end)
      require(
        other == nil,
        "R10: the snapshot to \(end) has epoch \(epoch) on node \(index + 1), and \(other ?? epoch) elsewhere")
    }
    if let epoch = node.quorumLeadership, let other = quorumLeaders.updateValue(index, forKey: epoch) {
      require(other == index, "R1: nodes \(index + 1) and \(other + 1) both lead the quorum in epoch \(epoch)")
    }
    if !node.isActiveController {
      activeControllers.remove(index)
    } else if activeControllers.insert(index).inserted {
      counters.activations += 1
    }
  }

  private func lookAt(_ image: MetadataImage, _ end: Offset, _ index: Int) {
    let known = images.updateValue(image, forKey: end) ?? image
    // The hash takes longer, but leaves out the offset of the last record.
    let isSame = known == image || known.contentHash() == image.contentHash()
    require(isSame, "R10: node \(index + 1) has different metadata at \(end)")
    guard end > imageEnd else { return }
    let before = self.image
    imageEnd = end
    self.image = image
    for observer in imageObservers { observer(before, image) }
    for topic in image.sortedTopics {
      for (number, _) in image.mark(ofTopic: topic.name)?.cuts ?? [:] { rejoined.insert(TopicIDPartition(topic.id, number)) }
      for (number, partition) in topic.partitions.enumerated() {
        let id = TopicIDPartition(topic.id, PartitionID(Int32(number)))
        if before.partition(id)?.isReassigning == true, !partition.isReassigning { counters.reassignmentsEnded += 1 }
        let name = "\(topic.name)-\(number)"
        require(
          partition.elr.isEmpty || partition.isr.count < 2,
          "P1: \(name) has ELR \(partition.elr), but enough replicas in ISR \(partition.isr)")
        require(!partition.isr.contains(where: partition.elr.contains), "P1: ISR and ELR of \(name) overlap")
        require(
          !partition.hasLeader || partition.isr.allSatisfy { image.broker($0)?.fenced == false },
          "P1: ISR \(partition.isr) of \(name) has a fenced broker")
      }
    }
  }

  // MARK: replicas

  /// Call it after each turn of the loop that owns the node's partitions.
  func lookAtReplicas(of node: Node, _ index: Int, life: Int) {
    let now = node.replicaFigures
    let before = figures.updateValue((life, now), forKey: index)
    guard let before, before.life == life, before.replicas.elementsEqual(now, by: { $0.id == $1.id }) else {
      return lookAtAllReplicas(of: node, index, life: life)
    }
    for (old, new) in zip(before.replicas, now) where old != new && !rejoined.contains(new.id) {
      guard let replica = node.replica(new.id), var state = seen[index]?[new.id] else { continue }
      look(at: replica, &state, index)
      seen[index]?[new.id] = state
    }
  }

  private func lookAtAllReplicas(of node: Node, _ index: Int, life: Int) {
    var now: [TopicIDPartition: Seen] = [:]
    let before = seen[index] ?? [:]
    for replica in node.replicas where !rejoined.contains(replica.id) {
      var state = before[replica.id] ?? Seen(life: life)
      if state.life != life { state = Seen(life: life) }
      look(at: replica, &state, index)
      now[replica.id] = state
    }
    for (id, state) in before where state.isLeader && state.life == life && now[id] == nil {
      givenAway[id] = (index, givenAway[id]?.acknowledged ?? .zero)
    }
    seen[index] = now
  }

  /// P3. Call it from time to time. A replica that has just lost its page cache leaves ISR and ELR when its broker
  /// registers.
  func lookAtMemberships(of node: Node, _ index: Int) {
    let id = BrokerID(Int32(index + 1))
    guard node.brokerEpoch != .none, image.broker(id)?.epoch == node.brokerEpoch else { return }
    for figures in node.replicaFigures {
      guard let end = committed[figures.id]?.end, figures.end < end, !rejoined.contains(figures.id),
        let partition = image.partition(figures.id), let replica = node.replica(figures.id)
      else { continue }
      require(
        !partition.isr.contains(id) && !partition.elr.contains(id),
        "P3: node \(index + 1) of ISR \(partition.isr), ELR \(partition.elr) has \(replica.name) to "
          + "\(figures.end), not \(end)")
    }
  }

  private func look(at replica: Node.Replica, _ state: inout Seen, _ index: Int) {
    let (mark, end) = (replica.highWatermark, replica.log.logEndOffset)
    let isNewLeader = replica.isLeader && (!state.isLeader || state.leaderEpoch != replica.leaderEpoch)
    require(
      end >= state.highWatermark || (state.highWatermark == state.start && isEmptyMirror(replica)),
      "P6: node \(index + 1) truncated \(replica.name) to \(end) < \(state.highWatermark)")
    require(
      mark >= state.highWatermark || !replica.isLeader || isNewLeader,
      "P8: leader \(index + 1) of \(replica.name) moved its high watermark from \(state.highWatermark) to \(mark)")
    require(mark <= end, "P9: node \(index + 1) has \(replica.name) to \(end), but high watermark \(mark)")
    require(
      replica.name.topic != "events" || replica.log.logStartOffset == .zero,
      "P18: \(replica.name) of node \(index + 1) begins at \(replica.log.logStartOffset), but nothing was deleted")
    state.checkedUpTo = min(state.checkedUpTo, end)
    if replica.log.logStartOffset > state.start {
      counters.retentions += 1
      expired(before: replica.log.logStartOffset, of: replica.id)
    }
    if isNewLeader { leads(replica, index) }
    if isNewLeader || end < state.end || state.end == .zero { checkTables(of: replica, index) }
    if mark > state.checkedUpTo { advanced(replica, &state, index) }
    if end < state.end { counters.truncations += 1 }
    if replica.log.cleanedUpTo > state.cleanedUpTo { counters.compactions += 1 }
    (state.start, state.end, state.cleanedUpTo) = (replica.log.logStartOffset, end, replica.log.cleanedUpTo)
    state.highWatermark = mark
    state.isLeader = replica.isLeader
    state.leaderEpoch = replica.leaderEpoch
  }

  private func isNewest(_ epoch: LeaderEpoch, of id: TopicIDPartition) -> Bool {
    epoch >= image.partition(id)?.leaderEpoch ?? .none
  }

  /// Retention has deleted these records somewhere, so no replica needs to have them.
  func expired(before offset: Offset, of id: TopicIDPartition) {
    let start = max(committed[id]?.start ?? .zero, offset)
    committed[id, default: Committed()].start = start
  }

  /// The highest start that any replica's log has had.
  func highestStart(of id: TopicIDPartition) -> Offset { committed[id]?.start ?? .zero }

  /// Retention also deletes in the bucket, so a cluster that shares it may lack these records, too.
  func shareExpiry(with other: NodeInvariants) {
    for (id, log) in committed where log.start > .zero { other.expired(before: log.start, of: id) }
  }

  func deleted(before offset: Offset, of name: TopicPartition) {
    deletedBelow[name] = max(offset, deletedBelow[name] ?? .zero)
  }

  private func leads(_ replica: Node.Replica, _ index: Int) {
    counters.partitionLeaders += 1
    let other = leaders[replica.id, default: [:]].updateValue(index, forKey: replica.leaderEpoch)
    require(
      other == nil || other == index,
      "R1: nodes \(index + 1) and \((other ?? 0) + 1) both lead \(replica.name) in epoch \(replica.leaderEpoch)")
    // A node that learns late of its old leadership need not have the records that later leaders committed.
    guard isNewest(replica.leaderEpoch, of: replica.id), let known = committed[replica.id] else { return }
    require(
      replica.log.logEndOffset >= known.end,
      "P4: leader \(index + 1) of \(replica.name) has records to \(replica.log.logEndOffset), not \(known.end)"
    )
    require(
      replica.log.logStartOffset >= deletedBelow[replica.name] ?? .zero,
      "P23: leader \(index + 1) of \(replica.name) has deleted records again, from \(replica.log.logStartOffset) on")
    compare(replica, from: .zero, upTo: known.end, "P4: leader \(index + 1) lacks committed records")
    // Otherwise a follower could keep records that were never committed.
    for entry in known.epochs where entry.startOffset > replica.log.logStartOffset {
      require(
        replica.log.epochs.entries.contains(entry),
        "P11: leader \(index + 1) of \(replica.name) does not know that epoch \(entry.epoch) began at "
          + "\(entry.startOffset): it knows \(replica.log.epochs.entries)")
    }
  }

  private func checkTables(of replica: Node.Replica, _ index: Int) {
    guard violation == nil, replica.name.topic == "events" else { return }
    // Otherwise the leader could not tell followers where their logs differ, until somebody writes. A copy has its
    // source's epochs instead.
    require(
      !replica.isLeader || !isNewest(replica.leaderEpoch, of: replica.id)
        || replica.log.latestEpoch == replica.leaderEpoch || image.mark(ofTopic: "events") != nil,
      "P11: leader \(index + 1) of \(replica.name) has not recorded its epoch \(replica.leaderEpoch)")
    var replay = LogReplay()
    read(replica, from: .zero, upTo: replica.log.logEndOffset) { header, _ in replay.add(header) }
    if let difference = replay.difference(from: replica.log, comparesProducers: !producersMayExpire) {
      broken("\(difference); node \(index + 1), \(replica.name) to \(replica.log.logEndOffset)")
    }
  }

  /// An empty mirror moves its start and high watermark to the source's log start offset. That commits no record, so
  /// the next leader may begin lower.
  private func isEmptyMirror(_ replica: Node.Replica) -> Bool {
    committed[replica.id]?.end ?? .zero == .zero && image.mark(ofTopic: replica.name.topic) != nil
  }

  private func advanced(_ replica: Node.Replica, _ state: inout Seen, _ index: Int) {
    let mark = replica.highWatermark
    let known = committed[replica.id]?.end ?? .zero
    let isEmptyCopy = mark == replica.log.logStartOffset && isEmptyMirror(replica)
    if mark > known, !isEmptyCopy {
      let isFromBackup = isRestored && known == .zero
      guard replica.isLeader || state.isLeader || givenAway[replica.id] != nil || isFromBackup else {
        return broken("P5: follower \(index + 1) of \(replica.name) has high watermark \(mark), not \(known)")
      }
      commit(replica, from: known, upTo: mark)
    }
    compare(replica, from: state.checkedUpTo, upTo: mark, "P5: node \(index + 1) has other committed records")
    state.checkedUpTo = mark
  }

  private func commit(_ replica: Node.Replica, from: Offset, upTo end: Offset) {
    // Take it out of the dictionary, so that appending does not copy it.
    var all = committed.removeValue(forKey: replica.id) ?? Committed()
    let isCompacted = Self.isCompacted(replica.name.topic)
    read(replica, from: max(from, replica.log.logStartOffset), upTo: end) { header, batch in
      if all.epochs.last?.epoch != header.leaderEpoch {
        all.epochs.append(.init(epoch: header.leaderEpoch, startOffset: header.baseOffset))
      }
      if isCompacted {
        // Whether these stay depends on their markers; see `TransactionHistory`.
        guard !header.isTransactional else { return }
        for record in StoredRecord.all(in: batch) { if let key = record.key { all.latest[key] = record } }
      } else {
        all.batches.append(header)
        guard replica.name.topic == "events" else { return }
        require(
          topicCodec == nil || header.codec == topicCodec,
          "P22: \(replica.name) has a batch with codec \(header.attributes & 7) at \(header.baseOffset)")
        let last = all.lastOfProducers.updateValue(header, forKey: header.producerID)
        require(
          Self.follows(header, last),
          "P14: \(replica.name) has sequence \(header.baseSequence) of epoch \(header.producerEpoch) of producer "
            + "\(header.producerID) at \(header.baseOffset), after sequence \(last?.lastSequence ?? -1) of epoch "
            + "\(last?.producerEpoch ?? 0)")
      }
    }
    all.end = end
    committed[replica.id] = all
  }

  /// Whether a batch may follow this producer's last one.
  private static func follows(_ header: RecordBatchHeader, _ last: RecordBatchHeader?) -> Bool {
    if let last, last.producerEpoch >= header.producerEpoch {
      return last.producerEpoch == header.producerEpoch && header.baseSequence == last.lastSequence + 1
    }
    return header.baseSequence == 0
  }

  func read(
    _ replica: Node.Replica, from: Offset, upTo end: Offset,
    _ found: (RecordBatchHeader, UnsafeRawBufferPointer) -> Void
  ) {
    var offset = from
    if from >= replica.log.logStartOffset, case let limit = min(end, replica.log.localStartOffset), from < limit {
      offloaded?(replica, from..<limit).withUnsafeBytes { raw in
        var batches = RecordBatchSequence(raw)
        while let (header, batch) = try? batches.next() {
          if header.nextOffset > from, header.nextOffset <= limit { found(header, batch) }
        }
      }
      offset = limit
    }
    replica.log.eachBatch(from: offset, upTo: end, found)
  }

  /// Compares a replica's records in a range with the committed ones.
  private func compare(_ replica: Node.Replica, from: Offset, upTo end: Offset, _ text: @autoclosure () -> String) {
    guard violation == nil, let known = committed[replica.id], !Self.isCompacted(replica.name.topic) else { return }
    let start = max(from, replica.log.logStartOffset, known.start)
    let first = known.batches.binarySearch { $0.baseOffset >= start }
    let last = known.batches.binarySearch { $0.baseOffset >= end }
    guard first < last else { return }
    var place = first
    var other: RecordBatchHeader?
    read(replica, from: known.batches[first].baseOffset, upTo: end) { header, _ in
      guard other == nil, place < last else { return }
      if header == known.batches[place] { place += 1 } else { other = header }
    }
    guard place < last else { return }
    broken(
      "\(text()): \(replica.name) from \(start) to \(end) should have \(known.batches[place]), but has "
        + (other.map { "\($0)" } ?? "nothing there"))
  }

  // MARK: clients

  func nextOrder() -> Int {
    lastOrder += 1
    return lastOrder
  }

  /// Numbers for this many new events. Nil if the limit is reached.
  func sent(_ count: Int, to topic: String, _ partition: Int32, order: Int) -> Range<Int>? {
    guard lastEvent + count <= Self.capacity else { return nil }
    let events = lastEvent..<(lastEvent + count)
    lastEvent += count
    if topic == "events" { for event in events { history.sent(event, key: Int32(order), partition: partition) } }
    return events
  }

  func acknowledged(_ events: Range<Int>, at base: Offset, _ topic: String, _ partition: Int32, by node: Int) {
    counters.acknowledged += 1
    guard base >= .zero else { return }
    let end = base + Int64(events.count)
    let known = committedEnd(topic, partition)
    if end > known, let id = image.topicID(topic).map({ TopicIDPartition($0, PartitionID(partition)) }),
      let given = givenAway[id], given.by == node
    {
      givenAway[id] = (node, max(given.acknowledged, end))
    } else {
      require(
        end <= known, "P12: node \(node + 1) acknowledged \(topic)-\(partition) to \(end), committed up to \(known)")
    }
    guard topic == "events" else { return }
    for (place, event) in events.enumerated() { history.acknowledged(event, offset: (base + Int64(place)).rawValue) }
  }

  var committedLogs: [TopicIDPartition: (end: Offset, latest: [[UInt8]: StoredRecord])] {
    committed.mapValues { ($0.end, $0.latest) }
  }

  /// Whether the batch was committed, and retention or DeleteRecords has removed it since.
  func wasDeleted(_ sent: RecordBatchHeader, _ topic: String, _ partition: Int32) -> Bool {
    guard let id = image.topicID(topic), let known = committed[TopicIDPartition(id, PartitionID(partition))] else {
      return false
    }
    return known.batches.contains { $0.crc == sent.crc && $0.nextOffset <= known.start }
  }

  func committedEnd(_ topic: String, _ partition: Int32) -> Offset {
    image.topicID(topic).flatMap { committed[TopicIDPartition($0, PartitionID(partition))]?.end } ?? .zero
  }

  func shown(_ records: [StoredRecord], _ partition: Int32, by node: Int) {
    guard let last = records.last else { return }
    counters.consumed += records.count
    let end = committedEnd("events", partition)
    require(last.offset < end, "P7: node \(node + 1) sent a consumer offset \(last.offset), committed up to \(end)")
    for record in records where seenByGroup.indices.contains(record.event) { seenByGroup[record.event] = true }
  }

  /// Records that the group has sent a commit. Returns the commit's number.
  func commits(_ offset: Int64, of partition: Int32) -> Int {
    commits[partition, default: []].append((offset, .underWay))
    return (commits[partition]?.count ?? 1) - 1
  }

  func committed(_ number: Int, of partition: Int32) {
    counters.commits += 1
    commits[partition]?[number].state = .acknowledged
  }

  func fetched(_ offset: Int64, of partition: Int32, by node: Int) {
    let all = commits[partition] ?? []
    let last = all.lastIndex { $0.state == .acknowledged }
    // A commit without a response may have arrived at any time since, even after a later one.
    let isRight = all.indices.contains { index in
      all[index].offset == offset && (index >= last ?? 0 || all[index].state == .underWay)
    }
    require(
      isRight || last == nil && offset == -1,
      "G2: node \(node + 1) has offset \(offset) of events-\(partition), committed is \(last.map { all[$0].offset } ?? -1)"
    )
  }

  /// Whether the group has read all committed records.
  func isReadToEnd(_ positions: [Int32: Int64], partitions: Int32) -> Bool {
    (0..<partitions).allSatisfy { positions[$0] ?? 0 >= committedEnd("events", $0).rawValue }
  }

  // MARK: the end

  /// Checks the final state of all logs. The responses that clients got are checked by the checker for real clusters.
  func judge(_ nodes: [Node]) {
    var judged: Set<TopicIDPartition> = []
    for (id, given) in givenAway where image.partition(id) != nil {
      let known = committed[id]?.end ?? .zero
      require(
        given.acknowledged <= known, "P12: \(id) acknowledged up to \(given.acknowledged), committed up to \(known)")
    }
    for (index, node) in nodes.enumerated() {
      for replica in node.replicas {
        compare(replica, from: .zero, upTo: replica.log.logEndOffset, "P18: node \(index + 1) differs at the end")
        if Self.isCompacted(replica.name.topic) { judgeCompacted(replica, index) }
        guard replica.name.topic == "events", replica.isLeader, judged.insert(replica.id).inserted else { continue }
        read(replica, from: .zero, upTo: replica.log.logEndOffset) { _, batch in
          for record in StoredRecord.all(in: batch) {
            history.read(
              .init(
                partition: replica.name.partition.rawValue, offset: record.offset.rawValue, event: record.event,
                isIntact: topicCodec == nil || record.key == SimulatedProducer.key(of: record.event)))
          }
        }
      }
    }
    history.group(SimulatedGroupMember.group, saw: seenByGroup)
    let findings = Checker.check(history)
    require(findings.holds, "checker: \(findings)")
  }

  private func judgeCompacted(_ replica: Node.Replica, _ index: Int) {
    var latest: [[UInt8]: StoredRecord] = [:]
    read(replica, from: replica.log.logStartOffset, upTo: replica.log.logEndOffset) { _, batch in
      for record in StoredRecord.all(in: batch) { if let key = record.key { latest[key] = record } }
    }
    for (key, record) in committed[replica.id]?.latest ?? [:] where record.value != nil {
      require(
        latest[key] == record,
        "P18: node \(index + 1) lacks the last value of key \(key) in \(replica.name), which is at \(record.offset)")
    }
  }
}
