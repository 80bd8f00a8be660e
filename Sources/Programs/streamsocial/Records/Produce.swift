import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Libc
import Primitives

/// `streamsocial produce`: writes standard input or files as records.
enum Produce {
  static let format = Option.text(
    "format", short: "f", "FORMAT", default: "json", help: "How the input is split into records; see above")
  static let keyDelimiter = Option.text(
    "key-delimiter", short: "K", "TEXT", help: "Each line is key, TEXT, value; a line without TEXT is only a value")
  static let raw = Option.flag("raw", help: "Each line is a value: -f '%v\\n'")
  static let binary = Option.flag(
    "binary", help: "Keep a byte order mark and the CR of CR LF, and let fields span lines")
  static let key = Option.text("key", short: "k", "KEY", help: "The key for records without a key")
  static let header = Option.repeated("header", short: "H", "K=V", kind: .keyValue, help: "A header for every record")
  static let partition = Option.integer(
    "partition", short: "p", in: 0...Int(Int32.max), default: 0, showsDefault: false,
    help: "The partition for all records (default: depends on the key; without a key, all partitions in turn)")
  static let tombstone = Option.flag("tombstone", short: "Z", help: "Send null for an empty or missing value")
  static let codec = Option.choice(
    "compression", short: "z", ["none", "gzip", "snappy", "lz4", "zstd"], default: "none",
    help: "How to compress batches")
  static let outputFormat = Option.text(
    "output-format", short: "o", "FORMAT", default: "json",
    help: "How to print each record's partition and offset: json, or text with %t %p %o %d %k %v")
  static let allowExpired = Option.flag(
    "allow-expired", help: "Also write records that are older than the topic's retention.ms")
  static let redrive = Option.flag("redrive", help: "Skip dead-letter records that failed in another topic")
  static let copyDeadLetters = Option.flag(
    "copy-dead-letters", help: "Also write dead-letter records that failed in another topic")
  static let quiet = Option.flag("quiet", short: "q", help: "Do not print partitions and offsets")

  static let command: Command = Command(
    "produce", summary: "Write records from files or standard input: text, JSON lines, or any format",
    discussion: """
      With --format json, each line is an object with a value, and optionally key, headers, partition and timestamp
      (ms). Binary data goes in key_base64 and value_base64. A value that is not text is sent as JSON. `produce` can
      read the output of `consume`. If no line begins with {, each is itself a value. For your own JSON, use --raw.
      Without a partition, the key decides, as in Kafka's own clients; records without a key go to all partitions in
      turn. Batches are idempotent: if a leader dies, no record is lost or stored twice.

      Keys and values are bytes, and are never converted. The input may begin with UTF-8's byte order mark, and its
      lines may end with CR LF if the first one does. These bytes are kept with --binary, and in formats that have
      lengths or do not end with \\n.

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
      codec.spec, outputFormat.spec, allowExpired.spec, redrive.spec, copyDeadLetters.spec, quiet.spec,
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
    let input = try Produce.input(arguments)
    let report = try outputFormat(arguments)
    guard !arguments[redrive] || !arguments[copyDeadLetters] else {
      throw UsageError("use only one of --redrive and --copy-dead-letters", path: arguments.path)
    }
    let files = arguments.positionals.count > 1 ? Array(arguments.positionals.dropFirst()) : ["-"]
    let sources = try files.map { path throws(ClusterError) in try InputSource(path) }
    var sender = try await RecordSender(arguments)
    var count = 0
    for source in sources {
      try await send(source, cutBy: input, to: &sender) { records in
        var out: [UInt8] = []
        for sent in records {
          count += 1
          if let report {
            report.write(sent, count: count, escapes: Terminal.outputIsTerminal, into: &out)
          } else {
            out += "\(position(sent).text())\n".utf8
          }
        }
        if !out.isEmpty { Terminal.write(out, to: 1) }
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

  /// Writes whenever the input pauses, or enough of it has been read.
  private static func send(
    _ source: InputSource, cutBy unused: RecordInput, to sender: inout RecordSender, each: ([RecordFields]) -> Void
  ) async throws {
    var input = unused
    var pending = PendingRecords()
    var lastWrite = ContinuousClock.now
    if source.isTerminal {
      Terminal.printError(
        "Type records, one on each line, then Ctrl-D. For keys and more: \(Shell.command("produce --help"))")
    }
    while true {
      let chunk = try await source.chunk()
      do {
        pending.add(try input.records(chunk), inputBytes: chunk.count)
        try await sender.checkLength(ofUnfinishedRecord: input.unfinishedBytes)
      } catch let error as RecordInputError {
        guard source.isTerminal else {
          let done = sender.written == 0 ? "Nothing was written" : "Stopped after \(TopicSave.records(sender.written))"
          throw source.locating(RecordInputError(reason: "\(error). \(done)"))
        }
        // A person at the terminal can try again.
        Terminal.printError("error: \(error)")
        input = unused
      }
      // A program that writes whole blocks into a pipe needs a moment to refill it.
      let mayRefill = chunk.count >= 4096 && ContinuousClock.now < lastWrite + .seconds(1)
      if !chunk.isEmpty, !pending.isFull, await source.isReady(withinMilliseconds: mayRefill ? 20 : 0) { continue }
      each(try await sender.send(pending.take()))
      lastWrite = .now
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

  private static func input(_ arguments: Arguments) throws -> RecordInput {
    let given = [arguments.has(format), arguments.has(keyDelimiter), arguments[raw]].count { $0 }
    guard given <= 1 else {
      throw UsageError("use only one of --format, --key-delimiter and --raw", path: arguments.path)
    }
    do {
      return try RecordInput(form(arguments), isBinary: arguments[binary])
    } catch {
      throw UsageError("--\(arguments.has(keyDelimiter) ? "key-delimiter" : "format"): \(error)", path: arguments.path)
    }
  }

  private static func form(_ arguments: Arguments) throws -> RecordInput.Form {
    if arguments[raw] { return .values }
    if arguments.has(keyDelimiter) {
      var delimiter: [UInt8] = []
      try RecordFormat(parsing: arguments[keyDelimiter].replacing("%", with: "%%"))
        .write(RecordFields(), count: 0, into: &delimiter)
      return .keyed(delimiter: delimiter)
    }
    if arguments[format] == "json" { return .json(JSONLines(allowsMissingValue: arguments[tombstone])) }
    return .format(try RecordFormat(parsing: arguments[format]))
  }
}
