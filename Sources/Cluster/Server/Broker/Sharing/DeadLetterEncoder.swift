import Primitives
import Records
import Sharing

/// Builds one batch of dead-letter records (KIP-1191) from batches of the source partition.
struct DeadLetterEncoder: Sendable {
  struct Letters: Sendable {
    var batch: [UInt8] = []
    var count = 0
    /// All abandoned records below this offset are handled.
    var end = Offset.zero
    var isUnreadable = false
    /// Whether a record was left out because it has already been in the target topic.
    var hasLoop = false
    /// Whether the batch may exceed the target's `max.message.bytes`, as it is or after recompression.
    var mayExceedLimit = false
  }

  private typealias Header = RecordBatchBuilder.Header

  let group: String
  let source: TopicPartition
  let target: String
  let copiesRecords: Bool
  let isSourceDeadLetterTopic: Bool
  /// `max.message.bytes` of the source and of the target.
  let sourceMaxBytes: Int
  let maxBytes: Int
  let timestamp: Int64

  private static let topicHeader = "__dlq.errors.topic"

  func letters(for abandoned: [SharePartition.Abandoned], in bytes: [UInt8]) -> Letters {
    var letters = Letters()
    var builder = RecordBatchBuilder()
    do {
      try bytes.withUnsafeBytes { try add(abandoned[...], in: $0, to: &builder, &letters) }
    } catch {
      letters.isUnreadable = true
    }
    guard !builder.isEmpty else { return letters }
    guard let batch = try? builder.build() else { return Letters(isUnreadable: true) }
    letters.batch = batch
    letters.count = Int(builder.recordCount)
    letters.mayExceedLimit = builder.uncompressedSize > maxBytes / 2
    return letters
  }

  private func add(
    _ abandoned: ArraySlice<SharePartition.Abandoned>, in bytes: UnsafeRawBufferPointer,
    to builder: inout RecordBatchBuilder, _ letters: inout Letters
  ) throws {
    var rest = abandoned
    var batches = RecordBatchSequence(bytes)
    while let (header, batch) = try batches.next() {
      var records = try RecordIterator(batch: batch)
      while !header.isControl, let record = try records.next() {
        rest = rest.drop { $0.offsets.upperBound <= record.offset }
        guard let next = rest.first, next.offsets.contains(record.offset) else { continue }
        let own: [Header] = try record.headers().map {
          (String(decoding: $0.key, as: UTF8.self), $0.value.map(Array.init))
        }
        // Either all handled records get a letter or none does, so that dropped ones are reported as lost.
        if isLoop(own) {
          guard builder.isEmpty else { return }
          letters.hasLoop = true
        } else {
          guard !letters.hasLoop, try add(record, own, of: header, next, to: &builder) else { return }
        }
        letters.end = record.offset + 1
      }
      letters.end = header.nextOffset
    }
  }

  /// Each hop adds a topic header, so the headers list the record's route. A redrive to its first topic restarts it.
  private func isLoop(_ headers: [Header]) -> Bool {
    guard isSourceDeadLetterTopic else { return false }
    let earlier = headers.filter { $0.key == Self.topicHeader }.map { String(decoding: $0.value ?? [], as: UTF8.self) }
    let route = earlier + [source.topic]
    return route[(route.lastIndex(of: route[0]) ?? 0)...].contains(target)
  }

  /// Returns false if the batch is full.
  private func add(
    _ record: Record, _ own: [Header], of batch: RecordBatchHeader, _ abandoned: SharePartition.Abandoned,
    to builder: inout RecordBatchBuilder
  ) throws -> Bool {
    // Loop detection and erasure need the route, even without the content.
    let route = own.filter { $0.key == Self.topicHeader }
    let context = contextHeaders(at: record.offset, abandoned)
    // Readers take the last header of a name, so the record's own ones come first.
    let headers = (copiesRecords ? own : route) + context
    let key: [UInt8]? = copiesRecords ? record.key.map(Array.init) : nil
    let value: [UInt8]? = copiesRecords ? record.value.map(Array.init) : nil
    let frame = headers.reduce(32) { $0 + 10 + $1.key.utf8.count + ($1.value?.count ?? 0) }
    let content = (key?.count ?? 0) + (value?.count ?? 0)
    let fits = builder.uncompressedSize + frame + content <= maxBytes
    guard fits || builder.isEmpty else { return false }
    builder.append(key: key, value: value, headers: headers, timestamp: timestamp)
    guard !fits, copiesRecords else { return true }

    builder.codec = batch.codec == .zstd ? .zstd : .gzip
    // The added headers, or weaker compression than the producer's, must not cost a record its content.
    if try min(sourceMaxBytes, batch.totalSize) <= maxBytes || builder.build().count <= maxBytes { return true }
    let omitted: Header = (
      "__dlq.errors.omitted", Array("The record is larger than max.message.bytes of this topic.".utf8)
    )
    builder = RecordBatchBuilder()
    builder.append(key: key, value: nil, headers: route + context + [omitted], timestamp: timestamp)
    return true
  }

  private func contextHeaders(at offset: Offset, _ abandoned: SharePartition.Abandoned) -> [Header] {
    let message =
      switch abandoned.cause {
      case .rejected: "Offset rejected by client."
      case .exhausted: "Offset delivery count exceeded the threshold."
      }
    return [
      ("topic", source.topic), ("partition", "\(source.partition)"), ("offset", "\(offset)"), ("group", group),
      ("delivery.count", "\(abandoned.deliveries)"), ("message", message),
    ].map { ("__dlq.errors.\($0)", Array($1.utf8)) }
  }
}
