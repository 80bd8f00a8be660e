import KafkaClient
import Primitives
import Sinks
import Social

/// Reads the partitions that the group assigns to this process, and writes their results into the sink's files.
///
/// The files store their own offsets, so nothing depends on offsets committed to Kafka. After any error in a partition,
/// the consumer does the same: it closes the file, claims it again later, and continues from the file's offset.
package final class SinkConsumer<Source: RecordSource> {
  private struct Holding {
    var file: PartitionFile
    var records: [LogRecord] = []
    /// The last offset committed to Kafka.
    var committed: Int64 = -1
  }

  /// The limits of a batch. Only a consumer that catches up reaches them.
  private static var batchRecords: Int { 30_000 }
  private static var batchBytes: Int { 8 << 20 }
  /// When a smaller batch is written. A transaction writes each changed page once, so few large ones cost much less than
  /// many small ones. After a quiet time, a record waits only for those that arrive with it.
  private var batchIsDue: Int64 { max(gatheredSince + 5_000_000, writtenAt + 150_000_000) }
  private static var commitNanoseconds: Int64 { 1_000_000_000 }
  /// The pause after a failed claim or transaction, before the partition is tried again.
  private static var pause: Int64 { 1_000_000_000 }
  /// The same after another process has taken the partition. A process that was paused for long learns with the next
  /// heartbeat that it has lost its partitions. If it claimed them before that, it would take them from their owner.
  private static var pauseWhenFenced: Int64 { 2_000_000_000 }

  private let sink: Sink
  private let directory: String
  private let instance: Int
  private let counts: PartitionCounts
  private let source: Source
  private let now: () -> Int64
  private let say: (String) -> Void
  private let eachSecond: (_ hasFirstPartition: Bool) -> Void
  private var errors: SinkErrors

  private var held: [GroupMember.Partition: Holding] = [:]
  /// Assigned partitions that are not claimed yet, with the time for the next try.
  private var waiting: [GroupMember.Partition: Int64] = [:]
  /// Partitions whose offsets the brokers did not return at the last try.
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
  /// The last reported error of each partition, so that each is reported once.
  private var complaints: [GroupMember.Partition?: String] = [:]

  /// - Parameters:
  ///   - instance: distinguishes the processes of one sink.
  ///   - now: a monotonic clock, in nanoseconds.
  ///   - say: gets messages for the operator.
  ///   - eachSecond: called each second, with true if this process has the sink's first partition. Only one process of the
  ///     group has it, and does work that is needed once.
  package init(
    _ sink: Sink, counts: PartitionCounts, directory: String, instance: Int = 1, source: Source,
    now: @escaping () -> Int64, say: @escaping (String) -> Void,
    eachSecond: @escaping (_ hasFirstPartition: Bool) -> Void = { _ in }
  ) {
    self.sink = sink
    self.counts = counts
    self.directory = directory
    self.instance = instance
    self.source = source
    self.now = now
    self.say = say
    self.eachSecond = eachSecond
    errors = SinkErrors(of: sink, instance: instance, in: directory)
    // Clear old errors of earlier processes. If they still exist, they will be reported again.
    note()
  }

  /// Handles the next event, records that have arrived with it, and all work that is due. Waits at most 100 ms.
  package func step() throws(ConsumerError) {
    try claimWhatIsDue()
    var patience = patience()
    for _ in 0..<100 {
      guard let event = source.next(timeoutMilliseconds: patience) else { break }
      try handle(event)
      guard case .record = event, !batchIsFull else { break }
      patience = 0
    }
    if batchIsFull || gatheredRecords > 0 && now() >= batchIsDue { write() }
    if now() - committedAt >= Self.commitNanoseconds {
      commit()
      letGoOfTheLost()
      lookForBrokers()
      eachSecond(held[GroupMember.Partition(topic: 0, partition: 0)] != nil)
    }
    if mustStart { try start() }
  }

  /// Writes all records that were read, and closes all files.
  package func finish() {
    write()
    commit()
    held = [:]
    waiting = [:]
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
      try claimWhatIsDue()
    case .revoked:
      if source.hasLostPartitions {
        // Until the answer, librdkafka may send heartbeats without a member id, which would end this process. So do not
        // write first. The records will be read again.
        held = [:]
        waiting = [:]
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
      // The log was truncated or replaced. The next claim compares the file with the current log.
      if let place = failure.place, held[place] != nil { letGo(place, until: now() + Self.pause / 10) }
    case .fenced: throw .fenced(sink)
    case .final: throw .kafka(failure.error)
    case .passing: complain("\(failure.error)", about: failure.place)
    }
  }

  // MARK: - Claims

  private func claimWhatIsDue() throws(ConsumerError) {
    guard !waiting.isEmpty else { return }
    let begun = now()
    let due = waiting.filter { $0.value <= begun }.sorted {
      ($0.value, $0.key.topic, $0.key.partition) < ($1.value, $1.key.topic, $1.key.partition)
    }
    for (place, _) in due {
      // A partition without a leader must not delay the others for long.
      if now() - begun >= Self.pause { break }
      try claim(place)
    }
  }

  private func claim(_ place: GroupMember.Partition) throws(ConsumerError) {
    let log: Range<Int64>
    do throws(ClientError) {
      if !countsAreFresh { changedCounts = try findChangedCounts() }
      log = try source.range(of: place, timeoutMilliseconds: 500)
    } catch {
      unreached.insert(place)
      return putOff(place, "\(error)")
    }
    if let changedCounts { throw .results(changedCounts) }
    do throws(SinkError) {
      let file = try PartitionFile.claim(sink, of: name(place), counts: counts, log: log, in: directory)
      held[place] = Holding(file: file)
      waiting[place] = nil
      mustStart = true
      // Without new records, no write would notice that the brokers are back.
      if unreached.remove(place) != nil { recovered(place) }
    } catch {
      guard case .database(let reason) = error else { throw .results(error) }
      putOff(place, "\(reason)")
    }
  }

  /// Finds topics that got more partitions, which causes a rebalance. Users and posts have then moved to other
  /// partitions, so the consumer must stop.
  private func findChangedCounts() throws(ClientError) -> SinkError? {
    for (index, topic) in sink.topics.enumerated() {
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
    complain("\(reason); retrying every second", about: place)
  }

  /// Closes the file and claims it again at `time`, unless the partition is revoked before.
  private func letGo(_ place: GroupMember.Partition, until time: Int64) {
    held[place] = nil
    waiting[place] = time
    mustStart = true
  }

  /// Reads every partition from the offset of its file.
  private func start() throws(ConsumerError) {
    write()
    mustStart = false
    do throws(ClientError) { try source.start(at: held.mapValues { $0.file.position }) } catch { throw .kafka(error) }
  }

  // MARK: - Results

  private func write() {
    guard gatheredRecords > 0 else { return }
    gatheredRecords = 0
    gatheredBytes = 0
    writtenAt = now()
    for place in held.keys {
      guard let holding = held[place], !holding.records.isEmpty else { continue }
      held[place]?.records = []
      do {
        switch try holding.file.apply(holding.records) {
        case .applied: recovered(place)
        case .readAgain: mustStart = true
        case .fenced: letGo(place, until: now() + Self.pauseWhenFenced)
        }
      } catch {
        letGo(place, until: now() + Self.pause)
        complain("\(error); retrying every second", about: place)
      }
    }
  }

  private func commit() {
    committedAt = now()
    var offsets: [GroupMember.Partition: Int64] = [:]
    for (place, holding) in held where holding.file.next != holding.committed {
      offsets[place] = holding.file.next
      held[place]?.committed = holding.file.next
    }
    if !offsets.isEmpty { source.commit(offsets) }
  }

  /// Closes files that another process has claimed, for example to rebuild the results. Without new records, no write
  /// would notice this.
  private func letGoOfTheLost() {
    for (place, holding) in held where (try? holding.file.isOwned()) == false {
      letGo(place, until: now() + Self.pauseWhenFenced)
    }
  }

  /// Ends the complaint about an outage when a broker answers again, also without new records.
  private func lookForBrokers() {
    guard complaints.keys.contains(nil), let place = held.keys.first,
      (try? source.range(of: place, timeoutMilliseconds: 100)) != nil
    else { return }
    complaints.removeValue(forKey: nil)
    say("reading works again")
    note()
  }

  // MARK: - Messages

  private func name(_ place: GroupMember.Partition) -> PartitionName {
    PartitionName(sink.topics[place.topic], place.partition)
  }

  private func complain(_ text: String, about place: GroupMember.Partition?) {
    guard complaints[place] != text else { return }
    complaints[place] = text
    errors.count += 1
    say(words(place, text))
    note()
  }

  private func words(_ place: GroupMember.Partition?, _ text: String) -> String {
    (place.map { "\(name($0)): " } ?? "") + text
  }

  private func note() {
    errors.present = complaints.min { words($0.key, "") < words($1.key, "") }.map(words)
    errors.note(for: sink, instance: instance, in: directory)
  }

  private func recovered(_ place: GroupMember.Partition) {
    guard !complaints.isEmpty else { return }
    if complaints.removeValue(forKey: nil) != nil { say("reading works again") }
    if complaints.removeValue(forKey: place) != nil { say("\(name(place)): works again") }
    note()
  }
}
