import BrokerLogs
import Erasure
import KafkaClient
import Primitives
import Records
import Sinks
import Social

/// Copies one of the platform's topics to a topic with another number of partitions, each event to its new partition.
///
/// Every copy has a header with its source's topic, partition and offset. So the new topic itself says where to continue after
/// an interruption. The partitions are merged by their records' times, because consumers measure time by their log.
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
    var records: ArraySlice<TopicWriter.Record> = []
  }

  private static let header = "streamsocial_source"
  private static let batchCount = 50_000

  private let topic: SocialTopic
  private let counts: PartitionCounts
  private let servers: String
  private var reader: TopicReader
  private let histories: Histories
  private var writer: TopicWriter
  private var sources: [Source] = []
  /// For each source and new partition, the last offset that an earlier run has copied there.
  private var copied: [[Int32: Int64]] = []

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
    writer = try await TopicWriter(
      prefix + topic.name, servers: servers, clientID: "streamsocial-repartition", codec: .lz4)
    sources = reader.topic.partitions.map { _ in Source(range: 0..<0) }
    copied = sources.map { _ in [:] }
    var target = try await TopicReader(prefix + topic.name, servers: servers, clientID: "streamsocial-repartition")
    for (partition, var range) in try await logs(of: target.topic).enumerated() {
      let end = range.upperBound
      var (stalls, stranger): (Int, Substring?) = (0, nil)
      while !range.isEmpty {
        try await Self.read(&target, partition, &range) { record in
          guard let value = record.headers.last(where: { $0.name == Self.header })?.value else { return }
          let parts = String(decoding: value, as: UTF8.self).split(separator: "@")
          guard parts.count == 3, parts[0] == topic.nameInCluster, let source = Int(parts[1]),
            copied.indices.contains(source)
          else {
            stranger = parts.first
            return
          }
          copied[source][Int32(partition)] = Int64(parts[2])
        }
        if let stranger {
          throw BrokerError.refused(
            code: .topicAlreadyExists,
            message:
              "\(prefix + topic.name) has copies of \(stranger), not of \(topic.nameInCluster). Use another --to-prefix"
          )
        }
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
  }

  /// Copies the records that the topic has now. `report` is called after each batch.
  public mutating func copyToTheEnd(_ report: (TopicCopy) -> Void) async throws {
    // The reader keeps its connections, whereas `logs` authenticates at every leader.
    let ends = await reader.ends()
    if sources.indices.allSatisfy({ ends[Int32($0)] == sources[$0].range.lowerBound }), !isHeldBack { return }
    var order = Heap<Waiting>()
    for (number, log) in try await logs(of: reader.topic).enumerated() {
      var start = sources[number].range.lowerBound
      if start < log.lowerBound { start = max(start, try await histories.beginning(of: name(number)).first) }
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
      written += try await writer.write(batch).count
      batch = []
      bytes = 0
      report(self)
    }
  }

  /// Reads on until the source has a record to copy. Nil at the end of the round.
  private mutating func next(of number: Int) async throws -> Waiting? {
    while sources[number].records.isEmpty, !sources[number].range.isEmpty {
      var records = [TopicWriter.Record]()
      var count = 0
      let (topic, counts, copied) = (topic, counts, copied[number])
      let name = topic.nameInCluster
      func take(_ record: StoredRecord) {
        count += 1
        let value = record.value
        let offset = record.offset
        guard let partition = Self.partition(of: value ?? [], from: number, in: topic, counts),
          offset > copied[partition] ?? -1
        else { return }
        let headers =
          record.headers.filter { $0.name != Self.header } + [
            (Self.header, Array("\(name)@\(number)@\(offset)".utf8))
          ]
        records.append(
          .init(
            partition: partition, key: record.key, value: value, headers: headers,
            timestamp: record.timestamp))
      }
      if case let range = sources[number].range, range.lowerBound < sources[number].start {
        let piece = try await histories.read(self.name(number), from: range.lowerBound)
        piece.records.filter { range.contains($0.offset) }.forEach(take)
        sources[number].range = min(piece.next, range.upperBound)..<range.upperBound
      } else {
        try await Self.read(&reader, number, &sources[number].range, take)
      }
      sources[number].records = records[...]
      read += count
    }
    return sources[number].records.first.map { Waiting(timestamp: $0.timestamp ?? 0, source: number) }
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

  private static func read(
    _ reader: inout TopicReader, _ partition: Int, _ range: inout Range<Int64>, _ take: (StoredRecord) -> Void
  )
    async throws
  {
    let fetched = try await reader.read(Int32(partition), from: range.lowerBound, maxBytes: 256 << 10)
    let next = try fetched.records(at: range) { record, _ in
      take(StoredRecord(record))
      return true
    }
    // Without progress, an open transaction holds back the rest. The next round tries again.
    range = next > range.lowerBound ? min(next, range.upperBound)..<range.upperBound : next..<next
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
