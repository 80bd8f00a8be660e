import Administration
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives

/// `streamsocial topics delete-records`: moves the log start offsets of a topic forward.
enum RecordDeletion {
  static let before = Option.text(
    "before", "WHERE",
    help: "The first record to keep: N, +N (after the start), -N (before the end) or @TIME; end deletes all"
  ).alsoCalled("--offset").required()
  static let partitions = Option.text("partitions", short: "p", "N,N…", help: "Only these partitions (default: all)")
    .alsoCalled("--partition")

  static let command: Command = Command(
    "delete-records", aliases: ["trim-prefix"], summary: "Delete a topic's records up to an offset or a time",
    discussion: "This cannot be undone. The command says how many records it deletes, and asks for confirmation.",
    positionals: [Topics.name],
    options: [before.spec, partitions.spec] + Confirmation.options + [Topics.force.spec] + SharedOptions.connection
      + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial topics delete-records posts --before @-7d --dry-run", "what is older than a week"),
      Example("streamsocial topics delete-records posts -p 0 --before 5161", "partition 0 then starts at 5161"),
      Example("streamsocial topics delete-records posts --before end --yes", "empties the topic without asking"),
    ]
  ) { arguments in
    let name = arguments.positionals[0]
    let cuts = try await plan(name, arguments)
    let deleting = cuts.filter { $0.count > 0 }
    if !deleting.isEmpty, !arguments[Confirmation.dryRun] {
      let count = deleting.reduce(Int64(0)) { $0.adding(clamping: $1.count) }
      let all = cuts.reduce(Int64(0)) { $0.adding(clamping: $1.log.upperBound - $1.log.lowerBound) }
      let subject = arguments.has(partitions) ? cuts.map { "\($0.place)" }.joined(separator: ", ") : name
      let warning =
        "this permanently deletes \(Text.grouped(Int(count))) of the \(Text.grouped(Int(all))) records of \(subject), "
        + "even if consumers have not read them"
      try await Confirmation.require([warning], arguments)
      try await delete(deleting, arguments)
    }
    show(cuts, arguments)
    return .success
  }

  private struct Cut {
    var place: TopicPartition
    var log: Range<Int64>
    /// The new log start offset.
    var start: Int64

    var count: Int64 { start - log.lowerBound }
  }

  private static func plan(_ name: String, _ arguments: Arguments) async throws -> [Cut] {
    guard let range = OffsetRange(arguments[before], now: WallClock.milliseconds), range.to == nil else {
      throw UsageError("--before must be end, N, +N, -N or @TIME; got “\(arguments[before])”", path: arguments.path)
    }
    let chosen = try chosenPartitions(arguments)
    let admin = try await SharedOptions.connect(arguments)
    let timeout = SharedOptions.patience(arguments)
    let topics = try await Topics.described(arguments, admin)
    try await Topics.checkDeletion(of: topics, admin, arguments)
    let places = try topics.flatMap { try $0.places(chosen) }
    let logs = try await admin.offsetRanges(of: places, timeout: timeout)
    var times: [TopicPartition: Int64] = [:]
    if case .time(let time) = range.from {
      times = try await admin.offsets(of: places, at: .time(time), timeout: timeout)
    }
    return try places.map { place in
      guard let log = logs[place],
        let start = range.from.offset(start: log.lowerBound, end: log.upperBound, atTime: times[place])
      else { throw BrokerError.unknownOffsets(of: place) }
      // A mistyped offset must not empty the partition.
      if case .offset = range.from, start > log.upperBound {
        throw ClusterError(
          .notPossible,
          "\(place) ends at offset \(log.upperBound), before \(start); nothing was deleted. Choose partitions with "
            + "--partitions, or delete all records with --before end")
      }
      return Cut(place: place, log: log, start: min(max(start, log.lowerBound), log.upperBound))
    }
  }

  private static func chosenPartitions(_ arguments: Arguments) throws(UsageError) -> [Int32] {
    guard arguments.has(partitions) else { return [] }
    let words = arguments[partitions].split(separator: ",", omittingEmptySubsequences: false)
    let chosen = words.compactMap { Int32($0) }
    guard chosen.count == words.count else {
      throw UsageError("--partitions must look like 0,2; got “\(arguments[partitions])”", path: arguments.path)
    }
    return chosen
  }

  private static func delete(_ cuts: [Cut], _ arguments: Arguments) async throws {
    let offsets = Dictionary(cuts.map { ($0.place, $0.start) }) { $1 }
    var retries = try await AdminRetries(arguments)
    do {
      _ = try await retries.run {
        try await $0.deleteRecords(before: offsets, timeout: SharedOptions.patience(arguments))
      }
    } catch let error as BrokerError where error.maySoonPass {
      let describe = SharedOptions.place(arguments).command("topics describe \(Shell.word(arguments.positionals[0]))")
      Terminal.printError("warning: some records may have been deleted. To see the start offsets: \(describe)")
      throw error
    }
  }

  private static func show(_ cuts: [Cut], _ arguments: Arguments) {
    if arguments[SharedOptions.output] == "json" {
      let rows = cuts.map { cut -> JSON in
        [
          "topic": cut.place.topic.json, "partition": cut.place.partition.rawValue.json,
          "before": cut.log.lowerBound.json, "after": cut.start.json, "end": cut.log.upperBound.json,
          "deleted": cut.count.json,
        ]
      }
      return Terminal.print(JSON.array(rows).text())
    }
    var table = Table([">PARTITION", ">OLD START", ">NEW START", ">END", ">DELETED"])
    for cut in cuts {
      let figures = [cut.log.lowerBound, cut.start, cut.log.upperBound, cut.count]
      table.add(["\(cut.place.partition)"] + figures.map { "\($0)" })
    }
    Terminal.print(table.rendered())
    if arguments[Confirmation.dryRun] { Terminal.print(Confirmation.unchanged) }
  }
}
