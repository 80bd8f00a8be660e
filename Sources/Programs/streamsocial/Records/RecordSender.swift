import ClusterHost
import CommandLineTool
import KafkaClient
import Primitives
import Records

/// Writes the records of `produce`. It adds key, headers and partition from the options, and refuses records that would
/// be lost, or would reach the wrong queue.
struct RecordSender {
  /// The number of dead-letter records that could not be redriven.
  private(set) var skipped = 0
  private(set) var written = 0
  private var writer: TopicWriter
  private let arguments: Arguments
  /// Nil until they are needed.
  private var knownSettings: [String: String]?
  /// The other topics whose dead-letter records were in the input.
  private var otherOrigins: Set<String> = []
  private var name: String { writer.topic.name }

  /// Kafka's defaults, for a writer that may not read the topic's settings.
  private static let usualRetention = ["cleanup.policy": "delete", "retention.ms": "604800000"]
  /// No format needs more bytes of input for one byte of a record. JSON needs up to six.
  private static let inputBytesPerByte = 8
  /// The longest input of a record that may yet fit, because it is compressed or the topic's limit is unknown.
  private static let generousInputBytes = 64 << 20

  init(_ arguments: Arguments) async throws {
    self.arguments = arguments
    let codec: CompressionCodec =
      switch arguments[Produce.codec] {
      case "gzip": .gzip
      case "snappy": .snappy
      case "lz4": .lz4
      case "zstd": .zstd
      default: .none
      }
    writer = try await SharedOptions.writer(arguments, codec: codec)
    let partitions = writer.topic.partitions
    if arguments.has(Produce.partition), !partitions.contains(where: { Int($0.id) == arguments[Produce.partition] }) {
      throw BrokerError.refused(
        code: .unknownTopicOrPartition, message: "\(name) has only \(partitions.count) partitions, numbered from 0")
    }
  }

  /// Returns the records with partition and offset, partition by partition. With `--quiet`, it returns none.
  mutating func send(_ input: [RecordFields]) async throws -> [RecordFields] {
    var records = try input.compactMap { try redriven($0) }
    fill(&records)
    if !arguments[Produce.allowExpired] { try await checkAge(of: records) }
    let places = try await writer.write(records.map { TopicWriter.Record($0) })
    written += places.count
    for place in places where place.isStripped {
      Terminal.printError(
        "warning: \(name)-\(place.partition) offset \(place.offset) exceeded max.message.bytes, "
          + "and was written without its __dlq.errors.* headers")
    }
    guard !arguments[Produce.quiet] else { return [] }
    let topic = name
    return places.map { place in
      var record = records[place.index]
      record.topic = topic
      record.partition = place.partition
      record.offset = place.offset
      record.timestamp = place.timestamp
      return record
    }
  }

  /// Throws once a record's input is too long for the topic, so that a file without line ends is not read whole.
  mutating func checkLength(ofUnfinishedRecord bytes: Int) async throws {
    guard bytes > 1 << 20 else { return }
    let limit = await settings()["max.message.bytes"].flatMap { Int($0) }
    let mayFit = limit == nil || arguments[Produce.codec] != "none" || arguments[Produce.redrive]
    let longest = max((limit ?? 0) * Self.inputBytesPerByte, mayFit ? Self.generousInputBytes : 0)
    guard bytes > longest else { return }
    throw RecordInputError(
      reason: "a record has not ended after \(Text.bytes(Double(bytes))), which is too large for max.message.bytes of "
        + "\(name). Put each record on a line of its own. For large records, raise that setting or use --compression")
  }

  /// Empty if the writer may not read them.
  private mutating func settings() async -> [String: String] {
    if let knownSettings { return knownSettings }
    let all = (try? await SharedOptions.connect(arguments).settings(ofTopic: name)) ?? []
    let settings = Dictionary(all.map { ($0.name, $0.value) }) { $1 }
    knownSettings = settings
    return settings
  }

  /// Brokers acknowledge expired records, and delete them minutes later.
  private mutating func checkAge(of records: [RecordFields]) async throws {
    guard let oldest = records.compactMap(\.timestamp).min() else { return }
    let settings = await self.settings()
    let retention = Retention(settings.isEmpty ? Self.usualRetention : settings)
    guard settings["message.timestamp.type"] != "LogAppendTime", retention.hasExpired(oldest),
      let limit = retention.milliseconds
    else { return }
    let source = settings.isEmpty ? "Kafka's default; the settings of \(name) cannot be read" : "of \(name)"
    throw refusal(
      "the timestamp \(oldest) (ms since 1970) is older than retention.ms=\(limit) (\(source)), so the brokers can "
        + "delete its record at once. To write it anyway, add --allow-expired. To keep old records: "
        + SharedOptions.place(arguments).command("topics alter \(Shell.word(name)) --config retention.ms=-1"))
  }

  private func refusal(_ reason: String) -> ClusterError {
    ClusterError(.notPossible, "stopped after \(TopicSave.records(written)): \(reason)")
  }

  /// Gives a dead-letter record its original's partition. Nil if it must be skipped.
  private mutating func redriven(_ record: RecordFields) throws -> RecordFields? {
    guard !record.headers.isEmpty else { return record }
    guard let original = RedrivenRecord(record, to: name) else { return try admits(record) ? record : nil }
    guard original.hasContent else {
      skipped += 1
      Terminal.printError(
        "warning: skipping \(record.topic)-\(record.partition ?? 0) offset \(record.offset), which has no copy of "
          + "the failed record")
      return nil
    }
    var record = record
    if record.partition != nil {
      record.partition = writer.topic.partitions.first { $0.id == original.partition }?.id
    }
    // The job may have waited for longer than its topic's retention.
    record.timestamp = nil
    return record
  }

  /// A group has one dead-letter topic for all its topics, so the input may have another queue's jobs.
  private mutating func admits(_ record: RecordFields) throws -> Bool {
    guard let origin = RedrivenRecord.origin(of: record), origin != name, !arguments[Produce.copyDeadLetters] else {
      return true
    }
    guard arguments[Produce.redrive] else {
      throw refusal(
        "the input has jobs that failed in \(origin), not in \(name). To skip them, add --redrive. To write them to "
          + "\(name), add --copy-dead-letters")
    }
    if otherOrigins.insert(origin).inserted {
      Terminal.printError("warning: skipping the records that failed in \(origin). Redrive them to that topic")
    }
    return false
  }

  private func fill(_ records: inout [RecordFields]) {
    let key = arguments.has(Produce.key) ? Array(arguments[Produce.key].utf8) : nil
    let partition = arguments.has(Produce.partition) ? Int32(clamping: arguments[Produce.partition]) : nil
    let sendsTombstones = arguments[Produce.tombstone]
    let headers = arguments[Produce.header].map { text -> RecordFields.Header in
      let halves = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      return (Array((halves.first ?? "").utf8), Array((halves.last ?? "").utf8))
    }
    for index in records.indices {
      if let key, records[index].key == nil { records[index].key = key }
      if let partition { records[index].partition = partition }
      if sendsTombstones, records[index].value?.isEmpty == true { records[index].value = nil }
      if !headers.isEmpty { records[index].headers += headers }
    }
  }
}

extension TopicWriter.Record {
  init(_ record: RecordFields) {
    self.init(
      partition: record.partition, key: record.key, value: record.value,
      headers: record.headers.map { (String(decoding: $0.name, as: UTF8.self), $0.value) }, timestamp: record.timestamp)
  }
}
