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
  /// The timeouts of the first and the last tries. After each, the batch is sent again. The first is just longer than a
  /// cluster needs to replace a silent leader.
  private static let firstTry = Duration.milliseconds(1500)
  private static let longestTry = Duration.seconds(10)

  private var leaders: TopicLeaders
  private let codec: CompressionCodec
  private let producer: ProducerIdentity
  private var sequences: [Int32: Int32] = [:]
  private var turn = 0

  package var topic: TopicDescription { leaders.topic }

  /// Finds the topic. Throws UNKNOWN_TOPIC_OR_PARTITION if it does not exist.
  package init(
    _ topic: String, servers: String, clientID: String = "streamsocial-writer", codec: CompressionCodec = .none,
    patience: TopicLeaders.Patience = .init()
  ) async throws(BrokerError) {
    var leaders = try await TopicLeaders(topic, servers: servers, clientID: clientID, patience: patience)
    producer = try await leaders.withAnyBroker { connection, left async throws(BrokerError) in
      try await connection.producerIdentity(timeout: min(left, patience.silence))
    }
    self.leaders = leaders
    self.codec = codec
  }

  /// Writes the records. When all in-sync replicas have them, returns their places, partition by partition.
  package mutating func write(_ records: [Record]) async throws -> [Place] {
    var written: [Place] = []
    var batches: [Int32: Batch] = [:]
    for (index, record) in records.enumerated() {
      let partition = record.partition ?? partition(for: record.key)
      let timestamp = record.timestamp ?? WallClock.milliseconds
      var batch = batches.removeValue(forKey: partition) ?? newBatch(for: partition)
      if !batch.places.isEmpty, batch.builder.uncompressedSize + record.mostBytes > batchBytes {
        written += try await send(batch, of: records, to: partition)
        batch = newBatch(for: partition)
      }
      batch.append(record, at: Place(index: index, partition: partition, offset: 0, timestamp: timestamp))
      batches[partition] = batch
    }
    for (partition, batch) in batches.sorted(by: { $0.key < $1.key }) {
      written += try await send(batch, of: records, to: partition)
    }
    return written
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
  private mutating func send(_ batch: Batch, of records: [Record], to partition: Int32) async throws -> [Place] {
    do {
      return try await send(batch, to: partition)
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
        written += try await send(smaller, of: records, to: partition)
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
      do { return try await send(batch, to: place.partition) } catch BrokerError.refused(.messageTooLarge, _) {}
    }
    return nil
  }

  private mutating func send(_ batch: Batch, to partition: Int32) async throws -> [Place] {
    let bytes = try batch.builder.build()
    let name = topic.name
    var patience = Self.firstTry
    let stored = try await leaders.withLeader(of: partition) { connection, left async throws(BrokerError) in
      defer { patience = min(patience * 2, Self.longestTry) }
      return try await connection.append(bytes, to: name, partition, timeout: min(left, patience))
    }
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
