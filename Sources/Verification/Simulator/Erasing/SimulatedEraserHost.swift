import ClusterQueries
import Erasure
import Primitives
import Records
import Sinks
import Social
import Wire

/// The machine of one eraser or writer in the simulated world. Its platform has no results and no transactions;
/// `ErasureSimulation` has those.
final class SimulatedEraserHost: EraserHost {
  struct Killed: Error {}

  /// Called with each line of progress.
  var reported: (String) -> Void = { _ in }
  private let region: Region
  private let mirror: Region?
  private let access: ClusterAccess
  private let killedAt: Instant
  private var random: RandomSource
  private var knownTopics: Set<String> = []
  private var producer: ProducerID?
  private var sequences: [LogName: Int32] = [:]

  init(_ region: Region, mirror: Region?, killedAfter life: TimeSpan, seed: UInt64) {
    self.region = region
    self.mirror = mirror
    access = ClusterAccess(region)
    killedAt = region.storm.now + life
    random = RandomSource(seed: seed)
  }

  var now: Int64 { region.client.data.wallClock }
  var isKilled: Bool { region.storm.now >= killedAt }

  func newID() -> EventID { EventID(milliseconds: now, using: &random) }

  func pause(milliseconds: Int64) throws {
    region.storm.run(for: .milliseconds(milliseconds)) { isKilled }
    try checkStop()
  }

  func checkStop() throws {
    try region.storm.stopIfBroken()
    if isKilled { throw Killed() }
  }

  func report(_ progress: String) {
    region.cluster.narrate("the eraser shows: \(progress)")
    reported(progress)
  }

  func connect(toMirror servers: String) throws -> any ClusterLink {
    guard let mirror, mirror.seeds.contains(servers) else { throw QueryError(.passing, "nobody is at \(servers)") }
    return mirror
  }

  func resultReaders() -> [Erasure.LogReader] { [] }
  func clean(_ cleaning: ResultCleaning) {}

  // MARK: logs

  /// Repeats a request until it works, or this machine is killed.
  func insist<Value>(renewsFirst: Bool = false, _ work: (ClusterAccess) throws -> Value) throws -> Value {
    try checkStop()
    return try access.insist(about: .allTopics, renewsFirst: renewsFirst, work) { _ in try pause(milliseconds: 30) }
  }

  func offset(of log: LogName, at edge: LogEdge) throws -> Int64 {
    if !knownTopics.contains(log.topic) {
      knownTopics.formUnion(try insist(renewsFirst: true) { $0.metadata.topics.keys })
      guard knownTopics.contains(log.topic) else { return 0 }
    }
    return try insist { cluster in
      let places = [log.place]
      let found = try edge == .start ? cluster.logs.starts(of: places) : cluster.logs.knownHighWatermarks(of: places)
      guard let offset = found[log.place] else { throw QueryError(.passing, "no leader tells the end of \(log)") }
      return offset
    }
  }

  func read(_ log: LogName, from offset: Int64, upTo end: Int64) throws -> Erasure.LogPiece {
    let fetched: FetchedBatches = try insist { cluster in
      guard let fetched = try cluster.logs.fetch([log.place: offset])[log.place], fetched.start <= offset else {
        throw ErasureError.outOfRange(log)
      }
      if fetched.bytes.isEmpty, offset < fetched.highWatermark { throw QueryError(.passing, "the bucket is slow") }
      return fetched
    }
    var piece = Erasure.LogPiece(next: offset)
    try fetched.withBatches { batches in
      for (header, bytes) in batches where header.baseOffset.rawValue < end {
        var records = try RecordIterator(batch: bytes, maxDecompressedBytes: RecordBatch.maxUnfoldedBytes)
        while let record = try records.next() {
          guard (offset..<end).contains(record.offset.rawValue) else { continue }
          piece.records.append(try Self.copy(of: record))
        }
        piece.next = min(end, header.nextOffset.rawValue)
        piece.bytes += Int64(bytes.count)
      }
    }
    return piece
  }

  private static func copy(of record: Record) throws -> Erasure.StoredRecord {
    Erasure.StoredRecord(
      offset: record.offset.rawValue, timestamp: record.timestamp, key: record.key.map { Array($0) },
      value: record.value.map { Array($0) },
      headers: try record.headers().map { (String(decoding: $0.key, as: UTF8.self), $0.value.map { Array($0) }) })
  }

  /// Writes one idempotent batch. It is not compressed, so that a search of the disks finds its words.
  func append(_ records: [Erasure.StoredRecord], to log: LogName) throws -> Int64 {
    var batch = RecordBatchBuilder(
      codec: .none, producerID: try producerID(), producerEpoch: 0, baseSequence: sequences[log] ?? 0)
    for record in records {
      let headers = record.headers.map { ($0.name, $0.value) }
      batch.append(key: record.key, value: record.value, headers: headers, timestamp: record.timestamp)
    }
    var row = ProduceRequest.PartitionProduceData()
    row.index = log.partition
    row.records = .owned(try batch.build())
    var topic = ProduceRequest.TopicProduceData()
    topic.name = log.topic
    topic.partitionData = [row]
    var request = ProduceRequest()
    request.transactionalId = nil
    request.acks = -1
    request.timeoutMs = 600
    request.topicData = [topic]
    let base: Int64 = try insist { cluster in
      guard let leader = cluster.metadata.leader(of: log.place)?.address,
        let answer = try cluster.ask(request, at: leader, versions: 11...11).responses.first?.partitionResponses.first
      else { throw QueryError(.passing, "\(log) has no leader") }
      try QueryError.check(answer.errorCode, "\(log) takes no records")
      return answer.baseOffset
    }
    knownTopics.insert(log.topic)
    sequences[log, default: 0] += Int32(records.count)
    return base + Int64(records.count) - 1
  }

  private func producerID() throws -> ProducerID {
    if let producer { return producer }
    var request = InitProducerIdRequest()
    request.transactionalId = nil
    let new: ProducerID = try insist { cluster in
      let response = try cluster.ask(request, versions: 4...4)
      try QueryError.check(response.errorCode, "no producer id")
      return ProducerID(response.producerId)
    }
    producer = new
    return new
  }
}
