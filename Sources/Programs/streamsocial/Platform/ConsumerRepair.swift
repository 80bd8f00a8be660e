import ClusterHost
import CommandLineTool
import Consumers
import Database
import Results
import Sinks
import Social

/// Commands that repair a consumer's results: `rebuild`, `skip`.
enum ConsumerRepair {
  private static let consumers = Sink.allCases.map(\.rawValue)
  private static let consumer = Positional(
    "CONSUMER", help: consumers.joined(separator: ", "), kind: .choice(consumers))

  static let rebuild: Command = Command(
    "rebuild", summary: "Rebuild a consumer's materialized views from the log",
    discussion: """
      The consumer begins within seconds, or at its next start. Queries use the old views until the new ones have
      caught up. The command first reads the log, and refuses if it was truncated or compacted, because some events
      then exist only in the views. --partial-log discards those events permanently.
      """,
    positionals: [consumer],
    options: [ResultOptions.partialLog.spec, SharedOptions.bootstrapServers.spec] + SharedOptions.platform,
    examples: [Example("streamsocial rebuild search-index", "reads all posts again")]
  ) { arguments in
    let sink = try sink(arguments)
    let place = try SharedOptions.results(arguments)
    do {
      try await requireWholeLog(sink.topics, arguments)
    } catch let unchecked as UncheckedLog {
      guard case .files(let directory) = place, DeferredRebuild(sink, in: directory).order() else { throw unchecked }
      Terminal.print("The log cannot be read now: \(unchecked.reason)")
      Terminal.print("At its next start, \(sink.rawValue) checks the log, and reads it again only if no results would be lost.")
      return .success
    }
    if case .files(let directory) = place { DeferredRebuild(sink, in: directory).cancel() }
    let gaps: AcceptedGaps? = arguments[ResultOptions.partialLog] ? await presentGaps(of: sink, in: place, arguments) : nil
    // First, or the consumer would cancel the rebuild. It also covers lost files, which cannot be ordered to rebuild.
    if case .files(let directory) = place, let gaps, LocalFiles.names(in: "\(directory)/\(sink.rawValue)") != nil {
      try PartialLog.requestForRebuild(gaps, of: sink, in: directory)
      _ = try place.rebuild(sink)
      Terminal.print("\(sink.rawValue) reads all partitions again from their start.")
      return .success
    }
    let count = try place.rebuild(sink)
    if let gaps { try place.database?.accept(gaps, for: sink) }
    guard count > 0 else { throw ClusterError(.notPossible, "\(sink.rawValue) has no results in \(place) yet") }
    Terminal.print("\(sink.rawValue) reads \(count) partitions again from their start.")
    if place.database != nil { Terminal.print("To see its progress: " + Shell.command("results") + ResultOptions.words(arguments)) }
    return .success
  }

  /// Without the brokers, these are only the gaps among the events that the views have.
  private static func presentGaps(of sink: Sink, in place: ResultPlace, _ arguments: Arguments) async -> AcceptedGaps {
    if let gaps = try? await PlatformTopics.presentGaps(on: PlatformWatch.servers(arguments)) { return gaps }
    return AcceptedGaps(below: (try? SocialReader(place).progress(of: sink).mapValues(\.next)) ?? [:])
  }

  private struct UncheckedLog: Error, CustomStringConvertible {
    var reason: String
    var description: String { "cannot check that the log still has all its records: \(reason). Name the brokers with -b" }
  }

  /// Throws if results that are made from these topics would lack events, unless the arguments accept that.
  static func requireWholeLog(_ topics: [SocialTopic], _ arguments: Arguments) async throws {
    if arguments[ResultOptions.partialLog] { return }
    var line = ProgressLine()
    defer { line.clear() }
    let losses: [LogLoss]
    do {
      let servers: String = try await PlatformWatch.servers(arguments)
      losses = try await LogLoss.all(in: topics, on: servers) { line.show("checking \($0)") }
    } catch {
      throw UncheckedLog(reason: "\(error)")
    }
    guard let loss = losses.first else { return }
    if case .hiddenArchive = loss {
      throw ClusterError(.notPossible, "\(loss). Nothing was changed. Grant Read on that topic, and try again")
    }
    throw ClusterError(
      .notPossible,
      "\(loss). The present results may be the only copy of these events, so nothing was changed. "
        + "To make results without them, and lose old posts, blocks and deletions permanently: --partial-log")
  }

  static let skip: Command = Command(
    "skip", summary: "Skip a poison record that keeps crashing a consumer",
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
    let offset: Int64?
    do throws(DatabaseError) { offset = try place.skip(sink, partition) } catch {
      // The stores refuse with an error of their database, which has not failed.
      guard error.message.hasPrefix("no record stops") else { throw error }
      throw ClusterError(.notPossible, error.message)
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
