import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Libc
import Primitives
import Records

/// `streamsocial produce`: writes standard input or files as records.
enum Produce {
  static let format = Option.text(
    "format", short: "f", "FORMAT", default: "json", help: "How the input is split into records; see above")
  static let keyDelimiter = Option.text(
    "key-delimiter", short: "K", "TEXT", help: "Each line is key, TEXT, value; a line without TEXT is only a value")
  static let raw = Option.flag("raw", help: "Each line is a value: -f '%v\\n'")
  static let binary = Option.flag("binary", help: "Keep byte order marks and carriage returns, and never decode UTF-16")
  static let key = Option.text("key", short: "k", "KEY", help: "The key for records without a key")
  static let header = Option.repeated("header", short: "H", "K=V", kind: .keyValue, help: "A header for every record")
  static let partition = Option.integer(
    "partition", short: "p", in: 0...Int(Int32.max), default: 0, showsDefault: false,
    help: "The partition for all records (default: depends on the key; without a key, all partitions in turn)")
  static let tombstone = Option.flag("tombstone", short: "Z", help: "Send null for an empty value")
  static let codec = Option.choice(
    "compression", short: "z", ["none", "gzip", "snappy", "lz4", "zstd"], default: "none",
    help: "How to compress batches")
  static let outputFormat = Option.text(
    "output-format", short: "o", "FORMAT", default: "json",
    help: "How to print each record's partition and offset: json, or text with %t %p %o %d %k %v")
  static let allowExpired = Option.flag(
    "allow-expired", help: "Also write records from `consume` that are older than the topic's retention.ms")
  static let redrive = Option.flag("redrive", help: "Skip dead-letter records that failed in another topic")
  static let quiet = Option.flag("quiet", short: "q", help: "Do not print partitions and offsets")

  static let command: Command = Command(
    "produce", summary: "Write records from files or standard input: text, JSON lines, or any format",
    discussion: """
      With --format json, a line that begins with { is an object. All its fields are optional: value, key, headers,
      partition and timestamp (ms), and key_base64 and value_base64 for binary data. A value that is not text is sent as
      JSON. Any other line is itself a value; with --raw every line is. `produce` can read the output of `consume`.
      Without a partition, the key decides, as in Kafka's own clients; records without a key go to all partitions in
      turn. Batches are idempotent: if a leader dies, no record is lost or stored twice.

      Lines may be saved with a byte order mark, as UTF-16, or with CR LF; the first line decides. With --binary, and in
      formats that have lengths or do not end with \\n, no byte is changed.

      \(RecordFormat.help)
      A field ends where the text after it in the format begins, or after the length that was read before it
      (%K{big4}%k).
      """,
    positionals: [
      Topics.name,
      Positional("FILE", help: "The files to read (default: standard input)", kind: .path, optional: true, repeats: true),
    ],
    options: [
      format.spec, keyDelimiter.spec, raw.spec, binary.spec, key.spec, header.spec, partition.spec, tombstone.spec,
      codec.spec, outputFormat.spec, allowExpired.spec, redrive.spec, quiet.spec,
    ] + SharedOptions.connection,
    examples: [
      Example("echo hello | streamsocial produce posts", "one record"),
      Example(#"echo '{"key": "ada", "value": "hello"}' | streamsocial produce posts"#, "the same with a key"),
      Example("streamsocial produce posts /etc/hosts", "a record for each line of a file"),
      Example("while sleep 1; do date; done | streamsocial produce posts --raw", "a record for each new line, until Ctrl-C"),
      Example("echo 'ada:hello' | streamsocial produce posts -K :", "key and value, like kcat -K"),
      Example(
        "printf '0 ada 686921\\n' | streamsocial produce posts -f '%p %k %v{hex}\\n'", "a record for partition 0, with a value in hex"),
      Example("streamsocial consume posts -e > saved; streamsocial produce posts saved", "writes all records again"),
    ]
  ) { arguments in
    // `produce … | head` must still write all records.
    signal(SIGPIPE, SIG_IGN)
    let input = try Input(arguments)
    let report = try outputFormat(arguments)
    let files = arguments.positionals.count > 1 ? Array(arguments.positionals.dropFirst()) : ["-"]
    let sources = try files.map { path throws(ClusterError) in try InputSource(path) }
    var sender = try await Sender(arguments)
    var count = 0
    for source in sources {
      try await send(source, cutBy: input, to: &sender) { sent in
        guard !arguments[quiet] else { return }
        count += 1
        var out: [UInt8] = []
        if let report {
          report.write(sent, count: count, escapes: Terminal.outputIsTerminal, into: &out)
        } else {
          out = Array("\(position(sent).text())\n".utf8)
        }
        Terminal.write(out, to: 1)
      }
    }
    guard sender.skipped == 0 else {
      throw ClusterError(
        .notPossible,
        "skipped \(TopicSave.records(sender.skipped)) without content, and wrote all others. Their __dlq.errors.* "
          + "headers locate the originals. To keep the content, set errors.deadletterqueue.copy.record.enable=true "
          + "for the group, and give the dead-letter topic the max.message.bytes of its source")
    }
    return .success
  }

  private static func send(
    _ source: InputSource, cutBy input: Input, to sender: inout Sender, each: (RecordFields) -> Void
  ) async throws {
    var input = input
    if source.isTerminal {
      Terminal.printError("Type records, one on each line, then Ctrl-D. For keys and more: \(Shell.command("produce --help"))")
    }
    while true {
      let chunk = try await source.chunk()
      var records: [RecordFields] = []
      do { records = try input.records(chunk) } catch let error as RecordInputError {
        guard source.isTerminal else {
          let done = sender.written == 0 ? "Nothing was written" : "Stopped after \(TopicSave.records(sender.written))"
          throw source.locating(RecordInputError(reason: "\(error). \(done)"))
        }
        // A person at the terminal can try again.
        Terminal.printError("error: \(error)")
      }
      for sent in try await sender.send(records) { each(sent) }
      if chunk.isEmpty { return }
    }
  }

  private static func outputFormat(_ arguments: Arguments) throws -> RecordFormat? {
    let text = arguments[outputFormat]
    if text == "json" { return nil }
    do throws(RecordFormatError) { return try RecordFormat(parsing: text) } catch {
      throw UsageError("--output-format: \(error)", path: arguments.path)
    }
  }

  private static func position(_ record: RecordFields) -> JSON {
    [
      "topic": .string(record.topic), "partition": .integer(Int(record.partition ?? -1)),
      "offset": .integer(Int(record.offset)),
    ]
  }

  /// Splits the input into records.
  private struct Input {
    private enum Splitter {
      case json(JSONLines)
      case text(RecordReader)
    }

    private var splitter: Splitter
    /// Nil if the input's bytes are used as they are.
    private var lines: SavedLines?

    init(_ arguments: Arguments) throws {
      let given = [arguments.has(format), arguments.has(keyDelimiter), arguments[raw]].count { $0 }
      guard given <= 1 else {
        throw UsageError("use only one of --format, --key-delimiter and --raw", path: arguments.path)
      }
      if !arguments[binary] { lines = SavedLines() }
      do {
        if arguments.has(keyDelimiter) {
          var out: [UInt8] = []
          try RecordFormat(parsing: arguments[keyDelimiter].replacing("%", with: "%%"))
            .write(RecordFields(), count: 0, into: &out)
          splitter = .text(try RecordReader(keyDelimiter: out))
        } else if arguments[raw] || arguments[format] != "json" {
          let parsed = try RecordFormat(parsing: arguments[raw] ? "%v\\n" : arguments[format])
          if !parsed.isLines { lines = nil }
          splitter = .text(try RecordReader(parsed))
        } else {
          splitter = .json(JSONLines(isText: !arguments[binary]))
        }
      } catch {
        throw UsageError(
          "--\(arguments.has(keyDelimiter) ? "key-delimiter" : "format"): \(error)", path: arguments.path)
      }
    }

    /// An empty chunk ends the input.
    mutating func records(_ chunk: [UInt8]) throws -> [RecordFields] {
      let text: [UInt8]
      do throws(RecordInputError) { text = try lines?.add(chunk) ?? chunk } catch {
        throw RecordInputError(reason: "\(error). Save it as UTF-8, or send its bytes unchanged with --binary")
      }
      var records = text.isEmpty ? [] : try split(text)
      if chunk.isEmpty { records += try split([]) }
      return records
    }

    private mutating func split(_ chunk: [UInt8]) throws -> [RecordFields] {
      switch splitter {
      case .json(var objects):
        let records = try objects.records(chunk)
        splitter = .json(objects)
        return records
      case .text(var reader):
        if chunk.isEmpty { reader.end() } else { reader.add(chunk) }
        var records: [RecordFields] = []
        let earlier = reader.count
        while let record = try reader.next() { records.append(record) }
        if lines != nil, let number = reader.firstJoinedRecord, number > earlier {
          Terminal.printError(
            "warning: a line of record \(number) lacks a delimiter of --format, so its field continues in the next "
              + "line. If each line is a record, use --key-delimiter")
        }
        splitter = .text(reader)
        return records
      }
    }
  }

  /// Adds key, headers and partition from the options, and writes the records.
  private struct Sender {
    /// The number of dead-letter records that could not be redriven.
    private(set) var skipped = 0
    private var writer: TopicWriter
    private let arguments: Arguments
    /// Nil until a record brings a timestamp of its own.
    private var retention: Retention?
    private(set) var written = 0
    /// The other topics whose dead-letter records were in the input.
    private var otherOrigins: Set<String> = []
    private var hasWarned = false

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
      if arguments.has(partition), !writer.topic.partitions.contains(where: { Int($0.id) == arguments[partition] }) {
        throw BrokerError.refused(
          code: .unknownTopicOrPartition,
          message: "\(writer.topic.name) has only \(writer.topic.partitions.count) partitions, numbered from 0")
      }
    }

    /// Returns the records with partition and offset, partition by partition.
    mutating func send(_ records: [RecordFields]) async throws -> [RecordFields] {
      let records = records.compactMap { redriven($0) }.map(filled)
      if !arguments[allowExpired] { try await checkAge(of: records) }
      let places = try await writer.write(records.map { TopicWriter.Record($0) })
      written += places.count
      for place in places where place.isStripped {
        Terminal.printError(
          "warning: \(writer.topic.name)-\(place.partition) offset \(place.offset) exceeded max.message.bytes, "
            + "and was written without its __dlq.errors.* headers")
      }
      return places.map { place in
        var record = records[place.index]
        record.topic = writer.topic.name
        record.partition = place.partition
        record.offset = place.offset
        record.timestamp = place.timestamp
        return record
      }
    }

    /// Brokers acknowledge expired records, and delete them minutes later. Records with an offset come from `consume`,
    /// so they are being restored or copied, and must not be lost.
    private mutating func checkAge(of records: [RecordFields]) async throws {
      let name = writer.topic.name
      if retention == nil, records.contains(where: { $0.timestamp != nil }) {
        // A writer need not have the right to see the settings.
        let all = (try? await SharedOptions.connect(arguments).settings(ofTopic: name)) ?? []
        let settings = Dictionary(all.map { ($0.name, $0.value) }) { $1 }
        retention = Retention(settings["message.timestamp.type"] == "LogAppendTime" ? [:] : settings)
      }
      guard let retention, let limit = retention.milliseconds,
        let expired = records.first(where: { retention.hasExpired($0.timestamp ?? .max) })
      else { return }
      let text =
        "records are older than retention.ms=\(limit) of \(name), so the brokers can delete them at once. To keep them: "
        + SharedOptions.place(arguments).command("topics alter \(Shell.word(name)) --config retention.ms=-1")
      guard expired.offset < 0 else {
        throw ClusterError(
          .notPossible,
          "stopped after \(TopicSave.records(written)): further \(text). To write them anyway, add --allow-expired")
      }
      if !hasWarned { Terminal.printError("warning: \(text)") }
      hasWarned = true
    }

    /// Gives a dead-letter record its original's partition. Nil if it must be skipped.
    private mutating func redriven(_ record: RecordFields) -> RecordFields? {
      guard let original = RedrivenRecord(record, to: writer.topic.name) else { return admits(record) ? record : nil }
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
      return record
    }

    /// A group has one dead-letter topic for all its topics, so the input may have another queue's jobs.
    private mutating func admits(_ record: RecordFields) -> Bool {
      let name = writer.topic.name
      guard let origin = RedrivenRecord.origin(of: record), origin != name else { return true }
      if otherOrigins.insert(origin).inserted {
        Terminal.printError(
          arguments[redrive]
            ? "warning: skipping the records that failed in \(origin). Redrive them to that topic"
            : "warning: writing records that failed in \(origin) to \(name). To skip them, add --redrive")
      }
      return !arguments[redrive]
    }

    private func filled(_ record: RecordFields) -> RecordFields {
      var record = record
      if arguments.has(key), record.key == nil { record.key = Array(arguments[key].utf8) }
      if arguments[tombstone], record.value?.isEmpty ?? false { record.value = nil }
      for text in arguments[header] {
        let halves = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        record.headers.append((Array((halves.first ?? "").utf8), Array((halves.last ?? "").utf8)))
      }
      if arguments.has(partition) { record.partition = Int32(clamping: arguments[partition]) }
      return record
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
