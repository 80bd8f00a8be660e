import Primitives
import Records

/// Reads and writes the table as a `.snapshot` file. It begins with Kafka's version 1, which has only the last batch of
/// each producer. The earlier batches follow, and Kafka ignores them. Without them, a client that repeats several
/// unanswered batches after a restart would be rejected for ever.
///
/// | field | bytes |
/// |-|-|
/// | version | 2 |
/// | CRC-32C of everything after it | 4 |
/// | number of producers | 4 |
/// | a row for each producer, by id | 46 each |
/// | the producers' earlier batches, oldest first | 32 each |
extension ProducerStateTable {
  private static let headSize = 2 + 4 + 4
  private static let entrySize = 8 + 2 + 4 + 8 + 4 + 8 + 4 + 8
  private static let earlierBatchSize = 8 + 4 + 8 + 4 + 8

  public func snapshot() -> [UInt8] {
    let sorted = producers.sorted { $0.key < $1.key }
    var body: [UInt8] = []
    body.reserveCapacity(4 + producers.count * (Self.entrySize + (Self.remembered - 1) * Self.earlierBatchSize))
    body.put(Int32(truncatingIfNeeded: producers.count))
    for (id, producer) in sorted {
      let last = producer.batches.last
      body.put(id.rawValue)
      body.put(producer.epoch)
      body.put(last?.lastSequence ?? -1)
      body.put(last?.lastOffset.rawValue ?? -1)
      body.put(last?.offsetDelta ?? 0)
      body.put(producer.lastTimestamp)
      body.put(producer.coordinatorEpoch)
      body.put(producer.currentTransactionFirstOffset?.rawValue ?? -1)
    }
    for (id, producer) in sorted where !flaw("snapshots have only a producer's last batch") {
      for batch in producer.batches.dropLast() {
        body.put(id.rawValue)
        body.put(batch.lastSequence)
        body.put(batch.lastOffset.rawValue)
        body.put(batch.offsetDelta)
        body.put(batch.timestamp)
      }
    }
    var file: [UInt8] = []
    file.reserveCapacity(6 + body.count)
    file.put(Int16(1))
    file.put(body.withUnsafeBytes { CRC32C.checksum($0) })
    file += body
    return file
  }

  /// Reads a `.snapshot` file from us or from Kafka. Nil if its checksum or structure is wrong.
  public init?(snapshot file: [UInt8]) {
    guard file.count >= Self.headSize,
      let producers = file.withUnsafeBytes({ Self.producers(in: $0) })
    else { return nil }
    self.init(producers)
  }

  private static func producers(in bytes: UnsafeRawBufferPointer) -> [ProducerID: Producer]? {
    func load<T: FixedWidthInteger>(_ offset: Int, _: T.Type) -> T {
      T(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: T.self))
    }
    /// Reads a sequence, an offset and a delta, which follow each other. Nil if they are impossible.
    func batch(_ at: Int, timestamp: Int64) -> Batch? {
      let lastSequence = load(at, Int32.self)
      let lastOffset = Offset(load(at + 4, Int64.self))
      let delta = load(at + 12, Int32.self)
      guard delta >= 0, lastOffset.rawValue >= Int64(delta) else { return nil }
      return Batch(
        firstSequence: lastSequence < 0 ? -1 : SequenceNumber.subtracting(delta, from: lastSequence),
        lastSequence: lastSequence, firstOffset: lastOffset - Int64(delta), lastOffset: lastOffset, timestamp: timestamp
      )
    }
    guard load(0, Int16.self) == 1,
      load(2, UInt32.self) == CRC32C.checksum(UnsafeRawBufferPointer(rebasing: bytes[6...]))
    else { return nil }
    let count = Int(load(6, Int32.self))
    guard count >= 0, count <= bytes.count / entrySize else { return nil }
    let end = headSize + count * entrySize
    guard bytes.count >= end, (bytes.count - end).isMultiple(of: earlierBatchSize) else { return nil }

    var producers: [ProducerID: Producer] = [:]
    var newest: [ProducerID: Batch] = [:]
    for at in stride(from: headSize, to: end, by: entrySize) {
      let id = ProducerID(load(at, Int64.self))
      var producer = Producer(epoch: load(at + 8, Int16.self))
      producer.lastTimestamp = load(at + 26, Int64.self)
      producer.coordinatorEpoch = load(at + 34, Int32.self)
      let transaction = load(at + 38, Int64.self)
      producer.currentTransactionFirstOffset = transaction >= 0 ? Offset(transaction) : nil
      producers[id] = producer
      guard load(at + 14, Int64.self) >= 0 else { continue }
      guard let last = batch(at + 10, timestamp: producer.lastTimestamp) else { return nil }
      newest[id] = last
    }
    for at in stride(from: end, to: bytes.count, by: earlierBatchSize) {
      let id = ProducerID(load(at, Int64.self))
      guard let earlier = batch(at + 8, timestamp: load(at + 24, Int64.self)), let last = newest[id],
        earlier.lastOffset < last.firstOffset, producers[id]?.batches.count ?? remembered < remembered - 1
      else { return nil }
      producers[id]?.batches.append(earlier)
    }
    for (id, last) in newest { producers[id]?.batches.append(last) }
    return producers
  }
}

extension ProducerStateTable.Batch {
  fileprivate var offsetDelta: Int32 { Int32(truncatingIfNeeded: lastOffset - firstOffset) }
}

extension [UInt8] {
  fileprivate mutating func put(_ value: some FixedWidthInteger) {
    Swift.withUnsafeBytes(of: value.bigEndian) { append(contentsOf: $0) }
  }
}
