import Machine
import Metadata
import Partitions
import Primitives
import Records
import Settings
import Sharing
import Wire

/// Writes dead letters (KIP-1191) for the first of a window's abandoned records, however long that takes.
///
/// A record is archived only after its letter is replicated. So a letter may be written twice, but is never missing.
/// While the topic cannot take letters, the records hold their window.
final class DeadLetters {
  /// Gets the offsets that need no letter any more, and the number of letters.
  typealias Done = (_ finished: [Range<Offset>], _ written: Int) -> Void

  /// Why the last attempt has failed. Nil if none has.
  private(set) var trouble: String?
  private let key: ShareKey
  private let partition: HostedPartition
  private let group: HostedShareGroup
  private let parts: SharingParts
  private let isWanted: () -> Bool
  private var failures = 0
  private var data: DataLoop { parts.data }

  /// How much of the log one attempt reads. Bytes.
  private static let readBytes = 256 << 10

  init(
    _ key: ShareKey, _ partition: HostedPartition, _ group: HostedShareGroup, _ parts: SharingParts,
    while isWanted: @escaping () -> Bool
  ) {
    self.key = key
    self.partition = partition
    self.group = group
    self.parts = parts
    self.isWanted = isWanted
  }

  func write(_ abandoned: [SharePartition.Abandoned], _ done: @escaping Done) {
    guard isWanted(), let first = abandoned.first, let last = abandoned.last else { return done([], 0) }
    let rules = group.rules
    guard let topic = rules.deadLetterTopic else { return done(abandoned.map(\.offsets), 0) }
    // The window counts these records as lost.
    guard first.offsets.lowerBound >= partition.logStartOffset else { return done([], 0) }
    let target: Target
    do throws(Trouble) { target = try self.target(named: topic) } catch { return retry(abandoned, error.reason, done) }
    let offsets = first.offsets.lowerBound..<last.offsets.upperBound
    let end = partition.readableEnd(from: offsets.lowerBound, isReadCommitted: false)
    guard offsets.lowerBound < end else { return retry(abandoned, nil, done) }
    var room = ShareRead.Room(bytes: Self.readBytes)
    switch ShareRead(offsets.clamped(to: offsets.lowerBound..<end), below: end, of: partition, &room, wake: {}) {
    case .nothing, .later: retry(abandoned, nil, done)
    case .failure: retry(abandoned, "the records cannot be read", done)
    case .gap(let end): done(Self.offsets(of: abandoned, below: end), 0)
    case .batches(let payload, _):
      let bytes = Array(payload.bytes[..<payload.count])
      let form = LetterForm(
        group: key.group, source: partition.name, copiesRecords: rules.lettersCopyRecords, mostBytes: target.mostBytes,
        timestamp: data.wallClock)
      // The batches may decompress to many megabytes.
      data.loop.offload {
        form.letters(for: abandoned, in: bytes)
      } then: { [self] letters in
        send(letters, to: target) { trouble in
          guard let trouble else { return done(Self.offsets(of: abandoned, below: letters.end), letters.count) }
          self.retry(abandoned, trouble, done)
        }
      }
    }
  }

  private static func offsets(of abandoned: [SharePartition.Abandoned], below end: Offset) -> [Range<Offset>] {
    abandoned.map { $0.offsets.clamped(to: .zero..<end) }.filter { !$0.isEmpty }
  }

  /// Without a reason, it only waits for the disk or the bucket.
  private func retry(_ abandoned: [SharePartition.Abandoned], _ reason: String?, _ done: @escaping Done) {
    failures += 1
    trouble = reason ?? trouble
    // The first failures are usually those of a topic that is being created, or of a new leader.
    if let reason, failures > 20 {
      group.warn("dead letters cannot be written", "partition=\(partition.name) reason=\"\(reason)\"")
    }
    data.retry(after: failures) { self.write(abandoned, done) }
  }

  // MARK: the topic

  private struct Target {
    let name: String
    let id: TopicIDPartition
    let leader: BrokerID
    let mostBytes: Int
  }

  private struct Trouble: Error { let reason: String }

  private func target(named name: String) throws(Trouble) -> Target {
    let cluster = data.cluster
    let settings = cluster.settings
    let prefix = settings.value(.deadLetterTopicNamePrefix)?.text ?? ""
    if let problem = GroupSettings.problem(withDeadLetterTopic: name, prefix: prefix) { throw Trouble(reason: problem) }
    let consent = TopicSettings.takesDeadLetters
    guard let topic = cluster.topic(named: name), !topic.partitions.isEmpty else {
      if settings.flag(.deadLetterAutoCreateTopicsEnable) { parts.automaticTopics.create(forDeadLetters: name) }
      throw Trouble(reason: "the topic \(name) does not exist; create it with \(consent)=true")
    }
    guard cluster.image.setting(consent, ofTopic: name)?.flag == true else {
      throw Trouble(reason: "the topic \(name) needs \(consent)=true")
    }
    let index = Int(key.partition.partition.rawValue) % topic.partitions.count
    guard let leader = cluster.liveLeader(of: topic.partitions[index]) else {
      throw Trouble(reason: "\(name)-\(index) has no leader")
    }
    return Target(
      name: name, id: TopicIDPartition(topic.id, PartitionID(Int32(index))), leader: leader,
      mostBytes: cluster.logConfig(name).maxMessageBytes)
  }

  /// `done` gets the reason for a failure, or nil.
  private func send(_ letters: LetterForm.Letters, to target: Target, _ done: @escaping (String?) -> Void) {
    guard letters.count > 0 else { return done(letters.isUnreadable ? "the records cannot be decoded" : nil) }
    var row = ProduceRequest.PartitionProduceData()
    row.index = target.id.partition.rawValue
    row.records = .owned(letters.batch)
    var topic = ProduceRequest.TopicProduceData()
    topic.name = target.name
    topic.topicId = target.id.topic
    topic.partitionData = [row]
    var request = ProduceRequest()
    request.acks = -1
    request.timeoutMs = 3000
    request.topicData = [topic]
    parts.letterChannels.send(request, to: target.leader) { response in
      guard let answer = response?.responses.first?.partitionResponses.first else {
        return done("broker \(target.leader) does not answer")
      }
      let code = ErrorCode(rawValue: answer.errorCode) ?? .unknownServerError
      done(code == .none ? nil : "\(target.name) answers \(code.name)")
    }
  }
}

/// Makes one batch of dead letters.
private struct LetterForm: Sendable {
  struct Letters: Sendable {
    var batch: [UInt8] = []
    var count = 0
    /// No abandoned record below this offset lacks its letter.
    var end = Offset.zero
    var isUnreadable = false
  }

  let group: String
  let source: TopicPartition
  let copiesRecords: Bool
  /// The topic's `max.message.bytes`.
  let mostBytes: Int
  let timestamp: Int64

  /// - Parameter bytes: batches of the source.
  func letters(for abandoned: [SharePartition.Abandoned], in bytes: [UInt8]) -> Letters {
    var letters = Letters()
    var builder = RecordBatchBuilder()
    do {
      try bytes.withUnsafeBytes { try add(abandoned[...], in: $0, to: &builder, end: &letters.end) }
    } catch {
      letters.isUnreadable = true
    }
    guard !builder.isEmpty else { return letters }
    guard let batch = try? builder.build() else { return Letters(isUnreadable: true) }
    letters.batch = batch
    letters.count = Int(builder.recordCount)
    return letters
  }

  private func add(
    _ abandoned: ArraySlice<SharePartition.Abandoned>, in bytes: UnsafeRawBufferPointer,
    to builder: inout RecordBatchBuilder,
    end: inout Offset
  ) throws {
    var rest = abandoned
    var batches = RecordBatchSequence(bytes)
    while let (header, batch) = try batches.next() {
      var records = try RecordIterator(batch: batch)
      while !header.isControl, let record = try records.next() {
        rest = rest.drop { $0.offsets.upperBound <= record.offset }
        guard let next = rest.first, next.offsets.contains(record.offset) else { continue }
        guard add(record, next, to: &builder) else { return }
        end = record.offset + 1
      }
      end = header.nextOffset
    }
  }

  /// Returns false if the batch is full. A record that does not fit even alone gets a letter without its content,
  /// and a header says so.
  private func add(_ record: Record, _ abandoned: SharePartition.Abandoned, to builder: inout RecordBatchBuilder)
    -> Bool
  {
    let message =
      switch abandoned.cause {
      case .rejected: "Offset rejected by client."
      case .exhausted: "Offset delivery count exceeded the threshold."
      }
    let headers: [RecordBatchBuilder.Header] = [
      ("topic", source.topic), ("partition", "\(source.partition)"), ("offset", "\(record.offset)"), ("group", group),
      ("delivery.count", "\(abandoned.deliveries)"), ("message", message),
    ].map { ("__dlq.errors.\($0)", Array($1.utf8)) }
    // Readers take the last header of a name, so the record's own ones come first.
    let own: [RecordBatchBuilder.Header] = (copiesRecords ? (try? record.headers()) ?? [] : []).map {
      (String(decoding: $0.key, as: UTF8.self), $0.value.map(Array.init))
    }
    let frame = (own + headers).reduce(32) { $0 + 10 + $1.key.utf8.count + ($1.value?.count ?? 0) }
    let content = copiesRecords ? (record.key?.count ?? 0) + (record.value?.count ?? 0) : 0
    let fits = builder.uncompressedSize + frame + content <= mostBytes
    guard fits || builder.isEmpty else { return false }
    if copiesRecords, fits {
      builder.append(
        key: record.key.map(Array.init), value: record.value.map(Array.init), headers: own + headers,
        timestamp: timestamp)
    } else {
      let reason = Array("The record is larger than max.message.bytes of this topic.".utf8)
      let omission: [RecordBatchBuilder.Header] = copiesRecords ? [("__dlq.errors.omitted", reason)] : []
      builder.append(key: nil, value: nil, headers: headers + omission, timestamp: timestamp)
    }
    return true
  }
}
