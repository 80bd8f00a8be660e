import BrokerLogs
import Erasure
import KafkaClient
import Primitives
import Records
import Sinks
import Social

/// Copies one of the platform's topics to a topic with another number of partitions, each event to its new partition.
///
/// The partitions are merged by their records' times, because consumers measure time by their log.
public struct TopicCopy {
  private struct Waiting: Comparable {
    var timestamp: Int64
    var source: Int

    static func < (a: Waiting, b: Waiting) -> Bool { (a.timestamp, a.source) < (b.timestamp, b.source) }
  }

  private struct Source {
    /// The offset to read next, and the one at which this round ends.
    var range: Range<Int64>
    /// Where the log ended when the round began.
    var end: Int64 = 0
    /// Where it began. Erasure has moved the earlier records to the history.
    var start: Int64 = 0
    /// The last record that was read. The next round reads it again, to notice a truncation.
    var last: CopyProgress.Position?
    /// Where the log ended at the start, when the caller checked it. No later event may be missing.
    var checkedEnd: Int64 = .max
    var records: ArraySlice<TopicWriter.Record> = []
  }

  private static let batchCount = 50_000

  private let topic: SocialTopic
  private let counts: PartitionCounts
  private let servers: String
  private var reader: TopicReader
  /// The source at the start. The reader would also follow a recreated topic.
  private let original: TopicDescription
  private let histories: Histories
  private var writer: TopicWriter
  private var sources: [Source] = []
  private var progress: CopyProgress
  /// The last event that this run has read in each source partition.
  private var lastEvents: [Int: CopyProgress.Position] = [:]
  /// The partitions that have lost events: those of the source, and of the topics that it was copied from.
  package private(set) var gaps: Set<String> = []

  /// The records that this run has copied, and all that it has read.
  public private(set) var (written, read) = (0, 0)
  /// The offsets that the present round still has to read.
  public var remaining: Int { sources.reduce(0) { $0 + $1.range.count } }

  /// Whether an open transaction has kept the last round from its end.
  public var isHeldBack: Bool { sources.contains { $0.range.upperBound < $0.end } }

  /// Reads the whole new topic. `counts` are those of the new topics.
  public init(_ topic: SocialTopic, to prefix: String, _ counts: PartitionCounts, servers: String) async throws {
    self.topic = topic
    self.counts = counts
    self.servers = servers
    histories = Histories(servers: servers)
    reader = try await TopicReader(topic.nameInCluster, servers: servers, clientID: "streamsocial-repartition")
    original = reader.topic
    writer = try await TopicWriter(
      prefix + topic.name, servers: servers, clientID: "streamsocial-repartition", codec: .lz4)
    sources = reader.topic.partitions.map { _ in Source(range: 0..<0) }
    progress = CopyProgress(from: topic.nameInCluster, to: prefix + topic.name)
    let settings = try await CopySettings.read(of: prefix + topic.name, servers: servers)
    let sourceSettings = try await CopySettings.read(of: topic.nameInCluster, servers: servers)
    try settings.checkFitness(for: sourceSettings)
    progress = try await readProgress(in: prefix, expiredBefore: settings.expiryTime(now: WallClock.milliseconds))
    // The other topics may have been empty during an earlier run.
    if topic == .userActions { try progress.checkTarget() }
    let present: [Range<Int64>] = try await logs(of: original)
    try progress.checkSource(present)
    for (number, log) in present.enumerated() where topic == .userActions {
      sources[number].checkedEnd = log.upperBound
    }
    guard topic == .userActions else { return }
    gaps = try await partitionsWithReportedLoss()
    for number in sources.indices {
      let archive: ArchiveState = try await histories.archiveState(of: name(number))
      if archive != .matching, archive != .hidden(hasErased: false) { gaps.insert("\(original.name)-\(number)") }
    }
  }

  private func partitionsWithReportedLoss() async throws -> Set<String> {
    let logs = BrokerLogs(servers: servers, clientID: "streamsocial-repartition")
    let count = Int32(sources.count)
    let names: [PartitionName] = try await WorkerThread.run { try logs.partitionsWithReportedLoss(among: count) }
    return Set(names.map { "\(LogName.events($0))" })
  }

  private func readProgress(in prefix: String, expiredBefore: Int64?) async throws -> CopyProgress {
    var progress = progress
    let archives = Histories(servers: servers, prefix: prefix)
    var target = try await TopicReader(prefix + topic.name, servers: servers, clientID: "streamsocial-repartition")
    for (partition, var range) in try await logs(of: target.topic).enumerated() {
      // The new platform may have erased already.
      var offset = range.lowerBound == 0 ? 0 : try await archives.beginning(of: name(partition)).first
      if offset > 0 { progress.expiredBefore[Int32(partition)] = expiredBefore }
      while offset < range.lowerBound {
        let piece = try await archives.read(name(partition), from: offset)
        for record in piece.records { try progress.note(record, in: Int32(partition)) }
        offset = piece.next
      }
      let end = range.upperBound
      var stalls = 0
      while !range.isEmpty {
        let records = try await Self.read(&target, partition, &range).records
        for record in records { try progress.note(record, in: Int32(partition)) }
        guard range.upperBound < end else { continue }
        range = range.lowerBound..<end
        stalls = stalls + 1
        guard stalls < 25 else {
          throw BrokerError.refused(
            code: .concurrentTransactions,
            message:
              "an open transaction in \(prefix + topic.name)-\(partition) hides what was copied. Try again after its end"
          )
        }
        try await Task.sleep(for: .milliseconds(200))
      }
    }
    return progress
  }

  /// Copies the records that the topic has now. `report` is called after each batch.
  public mutating func copyToTheEnd(_ report: (TopicCopy) -> Void) async throws {
    // The reader keeps its connections, whereas `logs` authenticates at every leader.
    let ends = await reader.ends()
    if sources.indices.allSatisfy({ ends[Int32($0)] == sources[$0].range.lowerBound }), !isHeldBack { return }
    var order = Heap<Waiting>()
    for (number, log) in try await logs(of: original).enumerated() {
      var start = sources[number].range.lowerBound
      guard start <= log.upperBound else { throw truncation(of: number) }
      if start < log.upperBound, let last = sources[number].last, log.contains(last.offset) { start = last.offset }
      if start < log.lowerBound {
        let beginning = try await histories.beginning(of: name(number))
        let wholeFrom: Int64 = max(beginning.first, beginning.edition?.completeFrom ?? 0)
        if wholeFrom > max(start, sources[number].checkedEnd) { throw loss(in: number) }
        if !beginning.isWhole {
          noteGap(in: number, below: beginning.edition.map { $0.completeFrom ?? $0.cut.offset } ?? wholeFrom)
        }
        start = max(start, beginning.first)
      }
      sources[number].start = log.lowerBound
      sources[number].range = start..<max(start, log.upperBound)
      sources[number].end = log.upperBound
      if let next = try await next(of: number) { order.insert(next) }
    }
    var batch = [TopicWriter.Record]()
    var bytes = 0
    while let first = order.popFirst(), let record = sources[first.source].records.popFirst() {
      batch.append(record)
      bytes += record.value?.count ?? 0
      if let next = try await next(of: first.source) { order.insert(next) }
      guard order.isEmpty || batch.count == Self.batchCount || bytes > 32 << 20 else { continue }
      try await write(batch)
      batch = []
      bytes = 0
      report(self)
    }
    try await markGaps(at: lastEvents.values.map(\.timestamp).max() ?? WallClock.milliseconds)
    if let checkpoint = progress.advance(to: lastEvents) { _ = try await writer.write([checkpoint]) }
  }

  private mutating func noteGap(in number: Int, below end: Int64) {
    guard topic == .userActions, !progress.isCheckpointed(end - 1, in: number) else { return }
    gaps.insert("\(original.name)-\(number)")
  }

  /// Marks every partition, because an export reads only one. `timestamp` is that of a nearby copy, because
  /// consumers measure time by their log.
  private mutating func markGaps(at timestamp: Int64) async throws {
    guard !gaps.isEmpty else { return }
    let probes: [TopicWriter.Record] = (0..<counts[topic]).compactMap { partition in
      progress.mark(gaps: gaps, in: partition, at: timestamp)
    }
    if !probes.isEmpty { _ = try await writer.write(probes) }
  }

  private mutating func write(_ batch: [TopicWriter.Record]) async throws {
    if let timestamp = batch.first?.timestamp { try await markGaps(at: timestamp) }
    do {
      written += try await writer.write(batch).count
    } catch BrokerError.refused(.messageTooLarge, _) {
      let size: Int = batch.map(\.mostBytes).max() ?? 0
      let message: String =
        "a record of \(original.name) does not fit into \(writer.topic.name) with the header of a copy. "
        + "Raise max.message.bytes of \(writer.topic.name) to \(size), and run this command again"
      throw BrokerError.refused(code: .messageTooLarge, message: message)
    }
  }

  private func truncation(of number: Int) -> BrokerError {
    .refused(code: .offsetOutOfRange, message: "\(original.name)-\(number) was truncated during the copy")
  }

  private func loss(in number: Int) -> BrokerError {
    let message: String =
      "\(original.name)-\(number) has lost events before they were copied, possibly blocks and deletions. "
      + "Keep the old platform, and do not use the new topics"
    return .refused(code: .offsetOutOfRange, message: message)
  }

  /// Reads on until the source has a record to copy. Nil at the end of the round.
  private mutating func next(of number: Int) async throws -> Waiting? {
    while sources[number].records.isEmpty, !sources[number].range.isEmpty {
      // An emptied slice would keep its old records in memory.
      sources[number].records = []
      let records: [StoredRecord]
      let range = sources[number].range
      let isArchived = range.lowerBound < sources[number].start
      if isArchived {
        let piece = try await histories.read(name(number), from: range.lowerBound)
        records = piece.records.filter { range.contains($0.offset) }
        sources[number].range = min(piece.next, range.upperBound)..<range.upperBound
      } else {
        let piece: LogPiece = try await Self.read(&reader, number, &sources[number].range)
        if piece.hasHoles, range.lowerBound >= sources[number].checkedEnd { throw loss(in: number) }
        if piece.hasHoles { noteGap(in: number, below: piece.next) }
        records = piece.records
      }
      for record in records { try take(record, from: number, isArchived: isArchived) }
    }
    return sources[number].records.first.map { Waiting(timestamp: $0.timestamp ?? 0, source: number) }
  }

  private mutating func take(_ record: StoredRecord, from number: Int, isArchived: Bool) throws {
    if let last = sources[number].last, record.offset == last.offset {
      guard record.timestamp == last.timestamp else { throw truncation(of: number) }
      return
    }
    let position = CopyProgress.Position(offset: record.offset, timestamp: record.timestamp)
    sources[number].last = position
    read += 1
    try progress.checkSource(record, in: number)
    gaps.formUnion(SourceGap.partitions(in: record))
    if EventLog.isRenumberedCut(at: record.offset, record.value) { noteGap(in: number, below: 1) }
    guard let partition = Self.partition(of: record.value ?? [], from: number, in: topic, counts) else { return }
    lastEvents[number] = position
    guard progress.needsCopy(record, of: number, in: partition, isArchived: isArchived) else { return }
    let copy = TopicWriter.Record(
      partition: partition, key: record.key, value: record.value,
      headers: progress.headers(forCopyOf: record, in: number), timestamp: record.timestamp)
    sources[number].records.append(copy)
  }

  private func name(_ number: Int) -> PartitionName { PartitionName(topic, Int32(number)) }

  /// Nil for the gateways' own records, which mean nothing in another topic. Invalid ones are kept, too. An event in a
  /// wrong partition gets its right one, because somebody may have added partitions to the old topic.
  private static func partition(of value: [UInt8], from old: Int, in topic: SocialTopic, _ counts: PartitionCounts)
    -> Int32?
  {
    do throws(EventError) {
      let event = try Event(json: value)
      if event.topic == topic { return event.partition(counts) }
    } catch {
      if error.isOfProbe { return nil }
    }
    return Int32(old) % counts[topic]
  }

  private static func read(_ reader: inout TopicReader, _ partition: Int, _ range: inout Range<Int64>) async throws
    -> LogPiece
  {
    var piece = LogPiece(next: range.lowerBound)
    let fetched = try await reader.read(Int32(partition), from: range.lowerBound, maxBytes: 256 << 10)
    let next = try fetched.records(at: range) { record, _ in
      piece.records.append(StoredRecord(record))
      return true
    }
    (piece.next, piece.hasHoles) = (next, try fetched.extent(of: range).hasHoles)
    // Without progress, an open transaction holds back the rest. The next round tries again.
    range = next > range.lowerBound ? min(next, range.upperBound)..<range.upperBound : next..<next
    return piece
  }

  private func logs(of topic: TopicDescription) async throws -> [Range<Int64>] {
    let places = topic.partitions.indices.map { TopicPartition(topic.name, PartitionID(Int32($0))) }
    var failure = BrokerError.refused(code: .leaderNotAvailable, message: "a partition of \(topic.name) has no leader")
    let deadline = ContinuousClock.now + .seconds(30)
    while .now < deadline {
      do throws(BrokerError) {
        let admin = try await Admin.connect(to: servers)
        let starts = try await admin.offsets(of: places, at: .earliest, timeout: .seconds(2))
        let ends = try await admin.offsets(of: places, at: .latest, timeout: .seconds(2))
        let present = try await admin.broker.clusterState(ofTopics: [topic.name], timeout: .seconds(2)).topics
        if present.contains(where: { $0.error == nil && $0.id != topic.id }) {
          throw .refused(code: .topicAlreadyExists, message: "\(topic.name) was recreated during the copy")
        }
        let logs = places.compactMap { place in ends[place].flatMap { end in starts[place].map { min($0, end)..<end } }
        }
        // A partition is missing while its leader changes.
        if logs.count == places.count { return logs }
      } catch {
        guard error.maySoonPass else { throw error }
        failure = error
      }
      try await Task.sleep(for: .seconds(1))
    }
    throw failure
  }
}
