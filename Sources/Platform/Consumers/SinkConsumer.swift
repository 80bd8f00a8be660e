import KafkaClient
import Postgres
import Primitives
import SQLiteResults
import Sinks
import Social

/// Reads the partitions that the group assigns to this process, and writes their results.
///
/// The results have their own offsets, so nothing depends on offsets committed to Kafka. After any error in a partition,
/// the consumer does the same: it lets go, claims it again later, and continues from the offset of the results.
package final class SinkConsumer<Source: RecordSource> {
  private struct Holding {
    var records: [LogRecord] = []
    /// The last offset committed to Kafka.
    var committed: Int64 = -1
  }

  /// The limits of a batch. Only a consumer that catches up reaches them.
  private static var batchRecords: Int { 30_000 }
  private static var batchBytes: Int { 8 << 20 }
  /// When a smaller batch is written. A transaction writes each changed page once, so few large ones cost much less than
  /// many small ones. After a quiet time, a record waits only for those that arrive with it. With many partitions, each
  /// broker answers every 100 ms, and most batches should have the answers of all.
  private var batchIsDue: Int64 {
    guard counts.makeFetchesCostly else { return max(gatheredSince + 5_000_000, writtenAt + 90_000_000) }
    return gatheredSince + (gatheredSince - writtenAt < 110_000_000 ? 50_000_000 : 5_000_000)
  }
  private static var commitNanoseconds: Int64 { 1_000_000_000 }
  /// The pause after a failed claim or transaction, before the partition is tried again.
  private static var pause: Int64 { 1_000_000_000 }
  /// The same after another process has taken the partition. A process that was paused for long learns with the next
  /// heartbeat that it has lost its partitions. If it claimed them before that, it would take them from their owner.
  private static var pauseWhenFenced: Int64 { 2_000_000_000 }

  private let sink: Sink
  private let topics: [SocialTopic]
  private let writer: any ResultWriter
  private let counts: PartitionCounts
  private let source: Source
  private let now: () -> Int64
  private let eachSecond: (_ hasFirstPartition: Bool) -> Void
  private var complaints: Complaints

  private var held: [GroupMember.Partition: Holding] = [:]
  /// Assigned partitions that are not claimed yet, with the time for the next try.
  private var waiting: [GroupMember.Partition: Int64] = [:]
  /// Partitions whose brokers or database did not answer at the last try.
  private var unreached: Set<GroupMember.Partition> = []
  /// Whether the numbers of partitions were checked since the last rebalance.
  private var countsAreFresh = false
  private var changedCounts: SinkError?
  private var mustStart = false
  private var gatheredRecords = 0
  private var gatheredBytes = 0
  private var gatheredSince: Int64 = 0
  private var writtenAt: Int64 = 0
  private var committedAt: Int64 = 0
  private var commits = 0

  /// - Parameters:
  ///   - directory: has the sinks' folders, with the errors of each `instance`.
  ///   - writer: nil for files in this directory.
  ///   - now: a monotonic clock, in nanoseconds.
  ///   - say: gets messages for the operator.
  ///   - eachSecond: called each second, with true if this process has the sink's first partition. Only one process of the
  ///     group has it, and does work that is needed once.
  package init(
    _ sink: Sink, counts: PartitionCounts, directory: String, instance: Int = 1, source: Source,
    writer: (any ResultWriter)? = nil, now: @escaping () -> Int64, say: @escaping (String) -> Void,
    eachSecond: @escaping (_ hasFirstPartition: Bool) -> Void = { _ in }
  ) {
    self.sink = sink
    topics = sink.topics
    self.counts = counts
    self.writer = writer ?? FileWriter(sink, counts: counts, directory: directory)
    self.source = source
    self.now = now
    self.eachSecond = eachSecond
    complaints = Complaints(sink, instance: instance, directory: directory, say: say)
  }

  /// Handles the next event, records that have arrived with it, and all work that is due. Waits at most 100 ms.
  package func step() throws(ConsumerError) {
    try claimWhatIsDue()
    var (patience, taken) = (patience(), 0)
    while taken < 100, let event = source.next(timeoutMilliseconds: patience) {
      try handle(event)
      guard case .record = event, !batchIsFull else { break }
      (patience, taken) = (0, taken + 1)
    }
    // While more records are ready, the batch grows.
    if batchIsFull || gatheredRecords > 0 && taken < 100 && now() >= batchIsDue { write() }
    if now() - committedAt >= Self.commitNanoseconds {
      // Each offset is a record for the brokers. With many partitions, these would outnumber the events.
      commit(oneIn: counts.areMany ? 4 : 1)
      letGoOfTheLost()
      lookForBrokers()
      complaints.renew()
      eachSecond(held[GroupMember.Partition(topic: 0, partition: 0)] != nil)
    }
    if mustStart { try start() }
  }

  /// Writes all records that were read, and lets go of all partitions.
  package func finish() {
    write()
    commit()
    releaseAll()
  }

  private func releaseAll() {
    for place in held.keys { writer.release(name(place)) }
    (held, waiting) = ([:], [:])
  }

  private var batchIsFull: Bool { gatheredRecords >= Self.batchRecords || gatheredBytes >= Self.batchBytes }

  private func patience() -> Int32 {
    guard gatheredRecords > 0 else { return 100 }
    return Int32(min(100, max(0, batchIsDue - now() + 999_999) / 1_000_000))
  }

  private func handle(_ event: GroupMember.Event) throws(ConsumerError) {
    switch event {
    case .record(let place, let record):
      guard let index = held.index(forKey: place) else { return }
      if gatheredRecords == 0 { gatheredSince = now() }
      gatheredRecords += 1
      let value = record.value ?? []
      gatheredBytes += value.count
      held.values[index].records.append(LogRecord(offset: record.offset, timestamp: record.timestamp, value: value))
    case .assigned(let places):
      finish()
      countsAreFresh = false
      mustStart = true
      for place in places { waiting[place] = now() }
      complaints.drop(PartitionNumbers(counts).names.filter { place(of: $0).map { waiting[$0] == nil } ?? false })
      try claimWhatIsDue()
    case .revoked:
      if source.hasLostPartitions {
        // Until the answer, librdkafka may send heartbeats without a member id, which would end this process. So do not
        // write first. The records will be read again.
        releaseAll()
      } else {
        finish()
      }
      mustStart = false
      do throws(ClientError) { try source.stop() } catch { throw .kafka(error) }
    case .failed(let failure): try handle(failure)
    }
  }

  private func handle(_ failure: GroupMember.Failure) throws(ConsumerError) {
    switch failure.kind {
    case .offsetOutOfRange:
      // The log was truncated or replaced. The next claim compares the results with the current log.
      if let place = failure.place, held[place] != nil { letGo(place, until: now() + Self.pause / 10) }
    case .fenced: throw .fenced(sink)
    case .final: throw .kafka(failure.error)
    case .passing: complaints.add("\(failure.error)", about: failure.place.map(name))
    }
  }

  // MARK: - Claims

  private func claimWhatIsDue() throws(ConsumerError) {
    guard !waiting.isEmpty else { return }
    let begun = now()
    let due = waiting.filter { $0.value <= begun }.sorted {
      ($0.value, $0.key.topic, $0.key.partition) < ($1.value, $1.key.topic, $1.key.partition)
    }
    guard !due.isEmpty else { return }
    let logs = logs(of: due.map(\.key), until: begun + Self.pause)
    if let changedCounts { throw .results(changedCounts) }
    guard !logs.isEmpty else { return }
    let failures = writer.claim(Dictionary(uniqueKeysWithValues: logs.map { (name($0.key), $0.value) }))
    for place in logs.keys {
      switch failures[name(place)] {
      case .database(let reason):
        if reason.state != nil { unreached.insert(place) }
        putOff(place, "\(reason)")
      case let error?: throw .results(error)
      case nil:
        (held[place], waiting[place], mustStart) = (Holding(), nil, true)
        // Without new records, no write would notice that the trouble has ended.
        if unreached.remove(place) != nil { complaints.end(name(place)) }
      }
    }
  }

  /// The present offsets of partitions. If one has no leader, the others are found by halves, until the deadline.
  private func logs(of places: [GroupMember.Partition], until deadline: Int64) -> [GroupMember.Partition: Range<Int64>] {
    do throws(ClientError) {
      if !countsAreFresh { changedCounts = try findChangedCounts() }
      return try source.ranges(of: places, timeoutMilliseconds: 500 + Int32(clamping: places.count))
    } catch {
      guard places.count > 1, now() < deadline else {
        unreached.formUnion(places)
        for place in places { putOff(place, "\(error)") }
        return [:]
      }
      let halves = [places[..<(places.count / 2)], places[(places.count / 2)...]]
      return halves.reduce(into: [:]) { $0.merge(logs(of: Array($1), until: deadline)) { $1 } }
    }
  }

  /// Finds topics that got more partitions, which causes a rebalance. Users and posts have then moved to other
  /// partitions, so the consumer must stop.
  private func findChangedCounts() throws(ClientError) -> SinkError? {
    for (index, topic) in topics.enumerated() {
      let count = try source.partitionCount(ofTopic: index, timeoutMilliseconds: 500)
      if count != counts[topic] {
        return .partitionsChanged(topic: topic.name, was: Int64(counts[topic]), now: Int64(count))
      }
    }
    countsAreFresh = true
    return nil
  }

  private func putOff(_ place: GroupMember.Partition, _ reason: String) {
    waiting[place] = now() + Self.pause
    complaints.add("\(reason); retrying every second", about: name(place))
  }

  /// Claims the partition again at `time`, unless it is revoked before.
  private func letGo(_ place: GroupMember.Partition, until time: Int64) {
    held[place] = nil
    writer.release(name(place))
    waiting[place] = time
    mustStart = true
  }

  /// Reads every partition from the offset of its results.
  private func start() throws(ConsumerError) {
    write()
    mustStart = false
    var positions: [GroupMember.Partition: Int64] = [:]
    for place in held.keys { positions[place] = writer.offsets(of: name(place))?.position }
    do throws(ClientError) { try source.start(at: positions) } catch { throw .kafka(error) }
  }

  // MARK: - Results

  private func write() {
    guard gatheredRecords > 0 else { return }
    gatheredRecords = 0
    gatheredBytes = 0
    writtenAt = now()
    var records: [PartitionName: [LogRecord]] = [:]
    for index in held.indices where !held.values[index].records.isEmpty {
      records[name(held[index].key)] = held.values[index].records
      held.values[index].records = []
    }
    for (partition, outcome) in writer.apply(records) {
      guard let place = place(of: partition) else { continue }
      switch outcome {
      case .success(.applied): complaints.end(partition)
      case .success(.readAgain): mustStart = true
      case .success(.fenced): letGo(place, until: now() + Self.pauseWhenFenced)
      case .failure(let error):
        letGo(place, until: now() + Self.pause)
        if error.isAway { unreached.insert(place) }
        complaints.add("\(error); retrying every second", about: partition)
      }
    }
  }

  private func commit(oneIn turns: Int = 1) {
    (committedAt, commits) = (now(), commits + 1)
    var offsets: [GroupMember.Partition: Int64] = [:]
    for index in held.indices where (Int(held[index].key.partition) + commits) % turns == 0 {
      let place = held[index].key
      guard let next = writer.offsets(of: name(place))?.next, next != held.values[index].committed else { continue }
      offsets[place] = next
      held.values[index].committed = next
    }
    if !offsets.isEmpty { source.commit(offsets) }
  }

  /// Another process may have claimed partitions, for example to rebuild the results.
  private func letGoOfTheLost() {
    for place in writer.lost().compactMap(place(of:)) { letGo(place, until: now() + Self.pauseWhenFenced) }
  }

  /// Ends the complaint about an outage when a broker answers again, also without new records.
  private func lookForBrokers() {
    guard complaints.concernBrokers, let place = held.keys.first,
      (try? source.ranges(of: [place], timeoutMilliseconds: 100)) != nil
    else { return }
    complaints.end(nil)
  }

  private func name(_ place: GroupMember.Partition) -> PartitionName { PartitionName(topics[place.topic], place.partition) }

  private func place(of name: PartitionName) -> GroupMember.Partition? {
    topics.firstIndex(of: name.topic).map { GroupMember.Partition(topic: $0, partition: name.partition) }
  }
}
