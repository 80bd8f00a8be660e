import ClusterHost
import CommandLineTool
import Consumers
import Sinks

/// Commands that repair a consumer's results: `rebuild`, `skip`.
enum ConsumerRepair {
  private static let consumers = Sink.allCases.map(\.rawValue)
  private static let consumer = Positional(
    "CONSUMER", help: consumers.joined(separator: ", "), kind: .choice(consumers))

  static let rebuild: Command = Command(
    "rebuild", summary: "Rebuild a consumer's results from the log",
    discussion: """
      The consumer begins within some seconds, or at its next start. Queries use the old results until the new ones
      have reached the current end of the log. Results of events that the log no longer has are lost. With a database,
      this needs --partial-log.
      """,
    positionals: [consumer],
    options: [ResultOptions.partialLog.spec, SharedOptions.bootstrapServers.spec] + SharedOptions.platform,
    examples: [Example("streamsocial rebuild search-index", "reads all posts again")]
  ) { arguments in
    let sink = try sink(arguments)
    let place = try SharedOptions.results(arguments)
    var count = 0
    switch place {
    case .files(let directory): count = try PartitionFile.rebuild(sink, in: directory).count
    case .database(let store):
      guard let newest = try store.generations(of: sink).last else { break }
      if !arguments[ResultOptions.partialLog] { try await requireWholeLog(arguments) }
      try store.rebuild(after: newest)
      count = sink.topics.reduce(0) { $0 + Int(newest.counts[$1]) }
    }
    guard count > 0 else { throw ClusterError(.notPossible, "\(sink.rawValue) has no results in \(place) yet") }
    Terminal.print("\(sink.rawValue) reads \(count) partitions again from their start.")
    if place.database != nil { Terminal.print("To see its progress: " + Shell.command("results") + ResultOptions.words(arguments)) }
    return .success
  }

  private static func requireWholeLog(_ arguments: Arguments) async throws {
    let isWhole: Bool
    do {
      isWhole = try await PlatformTopics.haveTheirStart(on: PlatformWatch.servers(arguments))
    } catch {
      throw ClusterError(
        .notPossible,
        "cannot check that the log still has its first records: \(error). Name the brokers with -b, or add --partial-log")
    }
    guard isWhole else { throw SinkError.logStartIsGone }
  }

  static let skip: Command = Command(
    "skip", summary: "Skip a record that crashes a consumer again and again",
    discussion: """
      Use this if the consumer's process ends each time with the same last lines in its log. The record stays in the
      topic, and a copy goes to the table `aside` of the results.
      """,
    positionals: [consumer, Positional("PARTITION", help: "Such as user-actions-1")],
    options: SharedOptions.platform,
    examples: [Example("streamsocial skip timeline user-actions-1", "timeline continues after the record that stops it")]
  ) { arguments in
    let sink = try sink(arguments)
    let name = arguments.positionals[1]
    guard let partition = PartitionName(name), sink.topics.contains(partition.topic) else {
      throw UsageError(
        "PARTITION must be a topic of \(sink.rawValue) (\(sink.topics.map(\.name).joined(separator: ", "))) and a number, "
          + "such as user-actions-1; got “\(name)”", path: arguments.path)
    }
    let place = try SharedOptions.results(arguments)
    let offset =
      switch place {
      case .files(let directory): try PartitionFile.skip(sink, partition, in: directory) as Int64?
      case .database(let store): try store.skip(sink, partition)
      }
    guard let offset else { throw ClusterError(.notPossible, "\(sink.rawValue) has no results for \(partition) in \(place)") }
    Terminal.print("\(sink.rawValue) will skip offset \(offset) of \(partition).")
    return .success
  }

  private static func sink(_ arguments: Arguments) throws -> Sink {
    let name = arguments.positionals[0]
    if let sink = Sink(rawValue: name) { return sink }
    throw UsageError(
      "CONSUMER must be one of \(consumers.joined(separator: ", ")); got “\(name)”"
        + Suggestion.hint(for: name, among: consumers), path: arguments.path)
  }
}
