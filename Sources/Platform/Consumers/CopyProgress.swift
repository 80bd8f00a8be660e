import Erasure
import KafkaClient
import Sinks
import Social

/// How far earlier runs of a `TopicCopy` have come, according to the new topic itself.
///
/// Every copy has a header with its source's topic, partition and offset. That fails for redacted records: a copy loses
/// its headers and perhaps its id, and an original may map to another partition. So a checkpoint follows each round: a
/// probe whose headers name the last event of each source partition.
struct CopyProgress {
  typealias Header = (name: String, value: [UInt8]?)

  /// A record of the source. The timestamp tells it from one that has reused its offset.
  struct Position {
    var offset: Int64
    var timestamp: Int64
  }

  /// What a copy keeps when it is redacted.
  private struct Slot: Hashable {
    var partition: Int32
    var timestamp: Int64
  }

  private let source: String
  private let target: String
  /// How the header of a copy from the new topic begins.
  private let targetMark: [UInt8]
  /// For each source partition and new partition, the last offset that was copied there.
  private var lastCopies: [Int: [Int32: Int64]] = [:]
  /// For each source partition, the event up to which everything was copied.
  private var checkpoints: [Int: Position] = [:]
  /// For each source partition, a bitmap of the offsets that have a copy with a header, in words of 64.
  private var copiedOffsets: [Int: [Int64: UInt64]] = [:]
  /// The redacted records of the new topic that have no header.
  private var redactedSlots: Set<Slot> = []
  /// The ids that these have kept, by timestamp.
  private var redactedIDs: [Int64: Set<EventID>] = [:]
  /// The timestamp of the new topic's oldest event that is neither a copy nor redacted.
  private var oldestOriginal: Int64 = .max
  /// For each new partition that has lost its first records, the time before which its retention deletes a copy.
  var expiredBefore: [Int32: Int64] = [:]
  /// For each new partition, the partitions that a `SourceGap` in it names.
  private var markedGaps: [Int32: Set<String>] = [:]

  init(from source: String, to target: String) {
    self.source = source
    self.target = target
    targetMark = Array("\(target)@".utf8)
  }

  /// Takes the next record of a new partition. Throws if it was copied from another topic.
  mutating func note(_ record: StoredRecord, in partition: Int32) throws(BrokerError) {
    for gap in SourceGap.partitions(in: record) { markedGaps[partition, default: []].insert(gap) }
    if record.headers.isEmpty, let value = record.value, Blank.isMarked(value) {
      redactedSlots.insert(Slot(partition: partition, timestamp: record.timestamp))
      if let id = Self.id(in: value) { redactedIDs[record.timestamp, default: []].insert(id) }
    } else if record.timestamp < oldestOriginal, !record.headers.contains(where: Self.isOwn) {
      if (try? Event(json: record.value ?? [])) != nil { oldestOriginal = record.timestamp }
    }
    for (name, value) in record.headers where Self.isOwn((name, value)) {
      let parts: [Substring] = String(decoding: value ?? [], as: UTF8.self).split(separator: "@")
      guard parts.count >= 3, parts[0] == source, let number = Int(parts[1]), let offset = Int64(parts[2]) else {
        let message: String = "\(target) has copies of \(parts.first ?? ""), not of \(source). Use another --to-prefix"
        throw .refused(code: .topicAlreadyExists, message: message)
      }
      if name == RepartitionHeader.source {
        lastCopies[number, default: [:]][partition] = offset
        copiedOffsets[number, default: [:]][offset / 64, default: 0] |= 1 << UInt64(offset & 63)
      } else if let timestamp = parts.last.flatMap({ Int64($0) }) {
        checkpoints[number] = Position(offset: offset, timestamp: timestamp)
      }
    }
  }

  /// Throws if the new topic has events, but no sign of an earlier run. Call it after all its records were noted.
  func checkTarget() throws(BrokerError) {
    guard oldestOriginal < .max, lastCopies.isEmpty, checkpoints.isEmpty, expiredBefore.isEmpty else { return }
    // Redacted records from before the first event may be the copies of an interrupted run.
    if redactedSlots.contains(where: { $0.timestamp < oldestOriginal }) { return }
    let message: String =
      "\(target) has events of another platform, and no copies of \(source). Use another --to-prefix"
    throw .refused(code: .topicAlreadyExists, message: message)
  }

  /// Throws if more was copied than the source has. `logs` are the offsets of its partitions.
  func checkSource(_ logs: [Range<Int64>]) throws(BrokerError) {
    let copied: [(Int, Int64)] =
      lastCopies.map { ($0.key, $0.value.values.max() ?? -1) } + checkpoints.map { ($0.key, $0.value.offset) }
    for (number, offset) in copied where !logs.indices.contains(number) || offset >= logs[number].upperBound {
      throw replacedSource(number)
    }
  }

  /// Throws if the record came from the new topic, or another one was copied from its offset.
  func checkSource(_ record: StoredRecord, in number: Int) throws(BrokerError) {
    if record.headers.contains(where: { Self.isOwn($0) && $0.value?.starts(with: targetMark) == true }) {
      let message: String =
        "\(source) has copies of \(target). Copying back would duplicate events and restore erased ones. "
        + "Use another --to-prefix"
      throw .refused(code: .topicAlreadyExists, message: message)
    }
    guard let last = checkpoints[number], last.offset == record.offset else { return }
    if last.timestamp != record.timestamp { throw replacedSource(number) }
  }

  /// Only redacted records rely on checkpoints, so a new partition's lost tail is copied again.
  func needsCopy(_ record: StoredRecord, of number: Int, in partition: Int32, isArchived: Bool) -> Bool {
    if record.offset <= lastCopies[number]?[partition] ?? -1 { return false }
    if record.timestamp < expiredBefore[partition] ?? .min { return false }
    let value: [UInt8] = record.value ?? []
    let isCheckpointed: Bool = isCheckpointed(record.offset, in: number)
    if isArchived, Blank.isMarked(value), isCheckpointed || hasCopy(of: record.offset, in: number) { return false }
    if let ids = redactedIDs[record.timestamp], let id = Self.id(in: value), ids.contains(id) { return false }
    guard redactedSlots.contains(Slot(partition: partition, timestamp: record.timestamp)) else { return true }
    // Another record may have the same millisecond. An invalid one is not worth the risk of restoring erased text.
    return !isCheckpointed && Self.id(in: value) != nil
  }

  /// Whether all events up to this offset of a source partition were copied.
  func isCheckpointed(_ offset: Int64, in number: Int) -> Bool { offset <= checkpoints[number]?.offset ?? -1 }

  private func hasCopy(of offset: Int64, in number: Int) -> Bool {
    (copiedOffsets[number]?[offset / 64] ?? 0) & 1 << UInt64(offset & 63) != 0
  }

  func headers(forCopyOf record: StoredRecord, in number: Int) -> [Header] {
    let kept: [Header] = record.headers.filter { !Self.isOwn($0) }
    return kept + [(RepartitionHeader.source, Array("\(source)@\(number)@\(record.offset)".utf8))]
  }

  /// Call it when all events up to these are copied. Returns the checkpoint to write, unless it has no news.
  mutating func advance(to lastEvents: [Int: Position]) -> TopicWriter.Record? {
    let news: [Int: Position] = lastEvents.filter { $0.value.offset > checkpoints[$0.key]?.offset ?? -1 }
    guard let timestamp = news.values.map(\.timestamp).max() else { return nil }
    checkpoints.merge(news) { _, new in new }
    let headers: [Header] = news.map { number, event in
      (RepartitionHeader.checkpoint, Array("\(source)@\(number)@\(event.offset)@\(event.timestamp)".utf8))
    }
    return Self.probe(with: headers, in: 0, at: timestamp)
  }

  /// Returns the `SourceGap` to write, unless the new partition names all these partitions.
  mutating func mark(gaps: Set<String>, in partition: Int32, at timestamp: Int64) -> TopicWriter.Record? {
    let unmarked: [String] = gaps.subtracting(markedGaps[partition] ?? []).sorted()
    markedGaps[partition, default: []].formUnion(unmarked)
    return unmarked.isEmpty ? nil : Self.probe(with: unmarked.map(SourceGap.header), in: partition, at: timestamp)
  }

  private static func probe(with headers: [Header], in partition: Int32, at timestamp: Int64) -> TopicWriter.Record {
    var random = SystemRandomNumberGenerator()
    let value: [UInt8] = Array(#"{"id":"\#(EventID(milliseconds: timestamp, using: &random))","type":"probe"}"#.utf8)
    return TopicWriter.Record(partition: partition, value: value, headers: headers, timestamp: timestamp)
  }

  private static func id(in value: [UInt8]) -> EventID? {
    ((try? Event(json: value)) ?? Blank.event(ofStub: value))?.id
  }

  private static func isOwn(_ header: Header) -> Bool {
    header.name == RepartitionHeader.source || header.name == RepartitionHeader.checkpoint
  }

  private func replacedSource(_ number: Int) -> BrokerError {
    let message: String =
      "\(source)-\(number) was recreated or truncated after it was copied to \(target), so it is unknown which of its "
      + "events are missing there. Keep the old topics, and produce those events again, or use another --to-prefix"
    return .refused(code: .offsetOutOfRange, message: message)
  }
}
