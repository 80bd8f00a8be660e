import Primitives
import Records

/// Writes records to one topic, directly to its partitions' leaders, and finds new leaders. Batches are idempotent
/// (KIP-98): if an answer is lost, the batch is sent again and stored once.
package struct TopicWriter {
  package struct Record: Sendable {
    /// If nil, the key decides, as in Kafka's own clients. Records without a key go to all partitions in turn.
    package var partition: Int32?
    package var key: [UInt8]?
    package var value: [UInt8]?
    package var headers: [(name: String, value: [UInt8]?)]
    /// Milliseconds since 1970. Nil for now.
    package var timestamp: Int64?

    package init(
      partition: Int32? = nil, key: [UInt8]? = nil, value: [UInt8]?, headers: [(name: String, value: [UInt8]?)] = [],
      timestamp: Int64? = nil
    ) {
      self.partition = partition
      self.key = key
      self.value = value
      self.headers = headers
      self.timestamp = timestamp
    }

    /// No uncompressed batch with only this record is larger.
    package var mostBytes: Int {
      let (recordFields, headerFields) = (36, 10)
      var bytes = RecordBatchHeader.size + recordFields
      bytes += (key?.count ?? 0) + (value?.count ?? 0)
      for header in headers { bytes += headerFields + header.name.utf8.count + (header.value?.count ?? 0) }
      return bytes
    }
  }

  /// The partition and offset of a record.
  package struct Place: Sendable, Equatable {
    /// The index of the record in the given list.
    package var index: Int
    package var partition: Int32
    package var offset: Int64
    package var timestamp: Int64
    /// Whether it is a dead-letter record that was written without its `__dlq.errors.*` headers, in order to fit.
    package var isStripped = false
  }

  /// The largest size of a batch of several records, below the broker's usual limit of one megabyte.
  package var batchBytes = 900_000
  /// Batches that are sent together have about this many bytes at most, which bounds the size of a request.
  private static let roundBytes = 8 << 20

  private var leaders: TopicLeaders
  private let codec: CompressionCodec
  private var producer: ProducerIdentity
  /// Whether the last write has failed. The brokers may then have batches that `sequences` does not count.
  private var isInDoubt = false
  private var sequences: [Int32: Int32] = [:]
  private var turn = 0

  package var topic: TopicDescription { leaders.topic }

  /// Finds the topic. Throws UNKNOWN_TOPIC_OR_PARTITION if it does not exist.
  package init(
    _ topic: String, servers: String, clientID: String = "streamsocial-writer", codec: CompressionCodec = .none,
    patience: TopicLeaders.Patience = .init()
  ) async throws(BrokerError) {
    var leaders = try await TopicLeaders(topic, servers: servers, clientID: clientID, patience: patience)
    producer = try await Self.newIdentity(&leaders)
    self.leaders = leaders
    self.codec = codec
  }

  private static func newIdentity(_ leaders: inout TopicLeaders) async throws(BrokerError) -> ProducerIdentity {
    let silence = leaders.patience.silence
    return try await leaders.withAnyBroker { connection, left async throws(BrokerError) in
      try await connection.producerIdentity(timeout: min(left, silence))
    }
  }

  /// Writes the records. When all in-sync replicas have them, returns their places, partition by partition.
  ///
  /// It works in rounds. A round sends the next batch of each partition, with one request for each leader.
  package mutating func write(_ records: [Record]) async throws -> [Place] {
    if isInDoubt {
      producer = try await Self.newIdentity(&leaders)
      sequences = [:]
    }
    isInDoubt = true
    let now = WallClock.milliseconds
    var waiting: [Int32: ArraySlice<Place>] = [:]
    for index in records.indices {
      let partition = records[index].partition ?? partition(for: records[index].key)
      let place = Place(index: index, partition: partition, offset: 0, timestamp: records[index].timestamp ?? now)
      waiting[partition, default: []].append(place)
    }
    var written: [Int32: [Place]] = [:]
    while !waiting.isEmpty {
      let round = nextRound(of: records, from: &waiting)
      let results = try await leaders.append(try round.mapValues { try $0.builder.build() })
      for (partition, result) in results.sorted(by: { $0.key < $1.key }) {
        guard let batch = round[partition] else { continue }
        let places = try await settle(batch, result, of: records, in: partition)
        written[partition, default: []] += places
      }
    }
    isInDoubt = false
    return written.sorted { $0.key < $1.key }.flatMap(\.value)
  }

  private func nextRound(of records: [Record], from waiting: inout [Int32: ArraySlice<Place>]) -> [Int32: Batch] {
    var round: [Int32: Batch] = [:]
    var bytes = 0
    for (partition, places) in waiting.sorted(by: { $0.key < $1.key }) where bytes < Self.roundBytes {
      var batch = newBatch(for: partition)
      for place in places {
        let record = records[place.index]
        if !batch.places.isEmpty, batch.builder.uncompressedSize + record.mostBytes > batchBytes { break }
        batch.append(record, at: place)
      }
      waiting[partition] = batch.places.count < places.count ? places.dropFirst(batch.places.count) : nil
      bytes += batch.builder.uncompressedSize
      round[partition] = batch
    }
    return round
  }

  private struct Batch {
    var builder: RecordBatchBuilder
    var places: [Place] = []

    mutating func append(_ record: Record, at place: Place) {
      places.append(place)
      builder.append(
        key: record.key, value: record.value, headers: record.headers.map { ($0.name, $0.value) },
        timestamp: place.timestamp)
    }
  }

  private func newBatch(for partition: Int32) -> Batch {
    Batch(
      builder: RecordBatchBuilder(
        codec: codec, producerID: producer.id, producerEpoch: producer.epoch, baseSequence: sequences[partition] ?? 0))
  }

  /// Splits a batch that exceeds the topic's `max.message.bytes`, which a writer may not be authorized to read.
  private mutating func settle(
    _ batch: Batch, _ result: Result<StoredBatch, BrokerError>, of records: [Record], in partition: Int32
  ) async throws -> [Place] {
    do {
      return confirm(batch, try result.get(), in: partition)
    } catch BrokerError.refused(.messageTooLarge, let message) {
      let places = batch.places
      guard places.count > 1 else {
        if let written = try await sendOriginal(ofDeadLetter: records[places[0].index], at: places[0]) { return written }
        throw BrokerError.refused(code: .messageTooLarge, message: message)
      }
      var written: [Place] = []
      for half in [places.prefix(places.count / 2), places.dropFirst(places.count / 2)] {
        var smaller = newBatch(for: partition)
        for place in half { smaller.append(records[place.index], at: place) }
        let outcome = try await send(smaller, to: partition)
        written += try await settle(smaller, outcome, of: records, in: partition)
      }
      return written
    }
  }

  /// A redriven record once fitted its topic, without the brokers' headers and perhaps compressed. Nil if it is no
  /// dead-letter record, or is still too large.
  private mutating func sendOriginal(ofDeadLetter record: Record, at place: Place) async throws -> [Place]? {
    var original = record
    original.headers.removeAll { $0.name.hasPrefix("__dlq.errors.") }
    guard original.headers.count < record.headers.count else { return nil }
    var place = place
    place.isStripped = true
    for codec in [CompressionCodec.none, .gzip, .zstd, .lz4, .snappy] {
      var batch = newBatch(for: place.partition)
      batch.builder.codec = codec
      batch.append(original, at: place)
      let outcome = try await send(batch, to: place.partition)
      if case .failure(.refused(.messageTooLarge, _)) = outcome { continue }
      return confirm(batch, try outcome.get(), in: place.partition)
    }
    return nil
  }

  private mutating func send(_ batch: Batch, to partition: Int32) async throws -> Result<StoredBatch, BrokerError> {
    let results = try await leaders.append([partition: try batch.builder.build()])
    guard let result = results[partition] else { throw BrokerError.refused(code: .unknownServerError, message: topic.name) }
    return result
  }

  private mutating func confirm(_ batch: Batch, _ stored: StoredBatch, in partition: Int32) -> [Place] {
    // Sequence numbers start again at 0 after 2³¹ − 1.
    sequences[partition] = ((sequences[partition] ?? 0) &+ batch.builder.recordCount) & .max
    return batch.places.enumerated().map { number, place in
      var place = place
      place.offset = stored.baseOffset.adding(clamping: Int64(number))
      place.timestamp = stored.timestamp ?? place.timestamp
      return place
    }
  }

  private mutating func partition(for key: [UInt8]?) -> Int32 {
    let partitions = topic.partitions
    guard !partitions.isEmpty else { return 0 }
    if let key { return Murmur2.partition(of: key, count: Int32(clamping: partitions.count)) }
    turn = (turn + 1) % partitions.count
    return partitions[turn].id
  }
}
