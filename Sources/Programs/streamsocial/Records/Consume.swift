import ClusterHost
import CommandLineTool
import KafkaClient
import Primitives

/// `streamsocial consume`: prints records as JSON lines or in any format.
enum Consume {
  static let offset = Option.text("offset", short: "o", "FROM[:TO]", default: "end", help: OffsetRange.forms)
    .alsoCalled("--from")
  static let format = Option.text(
    "format", short: "f", "FORMAT", default: "json", help: "How to print each record; see above")
  static let keyDelimiter = Option.text(
    "key-delimiter", short: "K", "TEXT", help: "Print key, TEXT, value, like kcat -K: -f '%kTEXT%v\\n'")
  static let values = Option.flag("values", help: "Print only the values: -f '%v\\n'")
  static let partitions = Option.text(
    "partitions", short: "p", "N,N…", help: "Read only these partitions (default: all)"
  ).alsoCalled("--partition")
  static let number = Option.integer(
    "num", short: "n", in: 1...Int.max, default: Int.max, showsDefault: false, help: "Stop after this many records"
  ).alsoCalled("--max-messages", "--count", "-c")
  static let exitAtEnd = Option.flag(
    "exit-at-end", short: "e", help: "Print the records that exist now, and stop (reads from the start, unless you give --offset)"
  ).alsoCalled("--exit")
  static let group = Option.text(
    "group", short: "g", "GROUP", help: "Read as a member of this group, and commit the offsets of printed records")
  static let shareGroup = Option.text(
    "share-group", "GROUP", help: "Be a worker of this share group, and accept each record when it is printed")
  static let exec = Option.text(
    "exec", "COMMAND", help: "With --share-group: run this shell command for each record instead of printing it")
  static let jobTimeout = Option.seconds(
    "job-timeout", default: 0, help: "With --exec: stop a command after this time, and release its record; 0 is no limit")
  static let gracePeriod = Option.seconds(
    "grace-period", default: 5, help: "With --share-group: how long the current job may take after SIGTERM or Ctrl-C")
  static let noDeadLetters = Option.flag(
    "no-dead-letters", help: "With --share-group: give a new group no dead-letter topic, so that it drops failed jobs")
  /// Kafka's own name for `--offset start`.
  static let fromBeginning = Option.flag("from-beginning", help: "").hidden()

  static let command: Command = Command(
    "consume", summary: "Print records: JSON lines, text, or any format",
    discussion: """
      Reads all partitions at the same time. Records are in order only within a partition. Records of open or aborted
      transactions are not shown. With --format json, each line is an object with topic, partition, offset, timestamp
      (ms), key, value and, if there are any, headers. Keys and values that are not UTF-8 are in key_base64 and
      value_base64. Ctrl-C ends it. For a backup, use `topics save`.

      With --schema-registry, keys and values in Confluent's wire format are printed as JSON, which `produce` refuses.
      Those that cannot be decoded stay bytes, with the reason in key_error or value_error. Filters see the decoded
      JSON, and a record must meet all of them. With --group, the records that they reject are committed, too. If the
      registry fails, a filter or a group stops before the record. A registry that the profile or `up` has saved serves
      the filters, and decodes the output on a terminal or with --decode.

      With --share-group, any number of workers share the records, and JSON has their delivery_count. A new group begins
      with the oldest record, unless you give --offset end or it sets share.auto.offset.reset. Unless `groups config`
      says otherwise, it reads only committed records, retries with exponential backoff, and copies failed jobs to the
      topic dlq.GROUP. A record that is printed into a pipe is accepted when the reader has read it.

      --exec gives its command the value as standard input, and RECORD_TOPIC, RECORD_PARTITION, RECORD_OFFSET,
      RECORD_KEY (if it is text), RECORD_KEY_BASE64 and RECORD_DELIVERY_COUNT. The record stays locked while it runs.
      Exit code 0 accepts the record, \(JobCommand.rejectingCode) rejects it, and any other releases it for another attempt. 126 and 127 (the
      shell cannot run a program) stop the worker, unless other jobs succeed. A closed output stops it too. After
      SIGTERM or Ctrl-C, the worker takes no new record. A command that outlasts --grace-period is terminated, and its
      record is released.

      \(RecordFormat.help)
      """,
    positionals: [Topics.name],
    options: [
      offset.spec, format.spec, keyDelimiter.spec, values.spec, partitions.spec, number.spec, exitAtEnd.spec,
      group.spec, shareGroup.spec, exec.spec, jobTimeout.spec, gracePeriod.spec, noDeadLetters.spec,
      fromBeginning.spec,
    ] + SharedOptions.connection + FilterOptions.options + RegistryOptions.options + DecodingChoice.options,
    examples: [
      Example("streamsocial consume posts", "new records, as they arrive"),
      Example("streamsocial consume posts -e", "all existing records"),
      Example("streamsocial consume posts -o -10 -e", "the last ten of each partition"),
      Example("streamsocial consume posts -p 0 -o 0:3 -e", "offsets 0, 1 and 2 of partition 0"),
      Example("streamsocial consume posts -o @-1h -f '%d{strftime[%T]} %p/%o %k: %v\\n'", "the last hour, as text"),
      Example("streamsocial consume posts -e --field user_id=42", "searches the whole topic"),
      Example("streamsocial consume orders -e --schema-registry http://127.0.0.1:8085", "decodes Avro or Protobuf"),
      Example("streamsocial consume posts -g readers", "continues where the group stopped"),
      Example("streamsocial consume mails --share-group mailers --exec ./send-mail", "one of many workers of a queue"),
    ]
  ) { arguments in
    var printer = try Printer(arguments)
    if arguments.has(jobTimeout), !arguments.has(exec) {
      throw UsageError("--job-timeout needs --exec", path: arguments.path)
    }
    if arguments.has(gracePeriod), !arguments.has(shareGroup) {
      throw UsageError("--grace-period needs --share-group", path: arguments.path)
    }
    if arguments[noDeadLetters], !arguments.has(shareGroup) {
      throw UsageError("--no-dead-letters needs --share-group", path: arguments.path)
    }
    if arguments.has(shareGroup) {
      try await ShareLoop(arguments, printer).run()
      return .success
    }
    guard !arguments.has(exec) else {
      throw UsageError("--exec needs --share-group, which remembers the finished records", path: arguments.path)
    }
    if arguments.has(group) {
      try await consumeAsMember(arguments, &printer)
      return .success
    }
    var reader = try await RangeReader(arguments)
    if try range(arguments) == nil, !arguments[exitAtEnd] {
      announceWaiting(arguments, "new records of \(arguments.positionals[0])")
    }
    let total = reader.remaining
    defer { printer.finish() }
    do {
      try await reader.run { try printer.print($0, of: total) }
      try await waitForTransactions(&reader, isCopy: printer.isJSON, arguments)
      try await reader.run { try printer.print($0, of: total) }
    } catch is Enough {}
    return .success
  }

  /// JSON is what `produce` reads back, so it must be complete. Other formats are for a look at what can be read now.
  private static func waitForTransactions(_ reader: inout RangeReader, isCopy: Bool, _ arguments: Arguments) async throws {
    let patience = arguments.has(SharedOptions.timeout) ? SharedOptions.patience(arguments) : .seconds(5)
    do {
      try await reader.waitForTransactions(isCopy ? patience : .zero)
    } catch let error as ClusterError where !isCopy {
      Terminal.printError("warning: \(error)")
    }
  }

  /// The range in `--offset`. Nil if the option is missing.
  static func range(_ arguments: Arguments) throws -> OffsetRange? {
    guard arguments.has(offset) else { return arguments[fromBeginning] ? OffsetRange(from: .start) : nil }
    let text = arguments[offset]
    guard let range = OffsetRange(text, now: WallClock.milliseconds) else {
      throw UsageError("--offset must be one of: \(OffsetRange.forms); got “\(text)”", path: arguments.path)
    }
    return range
  }

  /// The partitions in `--partitions`. Nil if the option is missing.
  static func chosen(_ arguments: Arguments) throws -> [Int32]? {
    guard arguments.has(partitions) else { return nil }
    let text = arguments[partitions]
    let numbers = text.split(separator: ",", omittingEmptySubsequences: false).map { Int32($0) }
    guard numbers.allSatisfy({ $0.map { $0 >= 0 } ?? false }) else {
      throw UsageError("--partitions must be a list of numbers like 0,2; got “\(text)”", path: arguments.path)
    }
    return numbers.compactMap { $0 }
  }

  /// Without this message, waiting would look like an error.
  private static func announceWaiting(_ arguments: Arguments, _ what: String) {
    let topic = Shell.word(arguments.positionals[0])
    let all = SharedOptions.place(arguments).command("consume \(topic) -e")
    Terminal.printError("Waiting for \(what); Ctrl-C ends it. To print existing records: \(all)")
  }

  /// Stop: enough records were printed, or the reader of our output has gone.
  struct Enough: Error {}

  private static func consumeAsMember(_ arguments: Arguments, _ printer: inout Printer) async throws {
    let range = try range(arguments)
    guard try chosen(arguments) == nil else {
      throw UsageError(
        "--partitions does not work with --group, because the group assigns the partitions", path: arguments.path)
    }
    guard range == nil || range == OffsetRange(from: .start) || range == OffsetRange(from: .end) else {
      throw UsageError(
        "with --group, --offset must be start or end: where to begin in partitions that the group never read",
        path: arguments.path)
    }
    // Fails if the topic does not exist. A group would wait for it forever.
    var reader = try await SharedOptions.reader(arguments)
    // librdkafka would try again without a word.
    for error in await reader.unreachableLeaders() { Terminal.printError("streamsocial: \(error); retrying") }
    if !arguments[exitAtEnd] {
      announceWaiting(arguments, "records of \(arguments.positionals[0]) that group \(arguments[group]) has not read")
    } else if var existing = try? await RangeReader(arguments) {
      try await waitForTransactions(&existing, isCopy: false, arguments)
    }
    var start = GroupStart(arguments)
    if range == OffsetRange(from: .end) { try await start.commitEnds(of: &reader) }
    let loop = GroupLoop(
      servers: try SharedOptions.servers(arguments), topic: arguments.positionals[0], group: arguments[group],
      start: start, stopsAtEnd: arguments[exitAtEnd], printer: printer)
    try await loop.run()
  }
}
