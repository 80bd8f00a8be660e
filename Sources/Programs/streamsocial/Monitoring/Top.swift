import ClusterHost
import CommandLineTool
import KafkaClient
import Monitor
import Synchronization

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// `streamsocial top`: shows a cluster's health in the terminal, once a second.
enum Top {
  static let once = Option.flag("once", help: "Print one snapshot and exit; writes no canary events")

  static let command: Command = Command(
    "top", summary: "Monitor a cluster in the terminal: health, brokers, alerts and consumer lag",
    discussion: """
      q or Ctrl-C ends it. If the output is not a terminal, it prints one line a second. With --output json it prints
      one object a second (the model of /api/v1/model, and the alerts). With --once, the exit code is 10 unless the
      verdict is healthy. Without --bootstrap-servers it watches the cluster in --data-dir.
      """,
    options: [
      SharedOptions.bootstrapServers.spec, SharedOptions.dataDirectory.spec, SharedOptions.output.spec, once.spec,
    ] + Watching.options + [Alerting.settings.spec],
    examples: [
      Example("streamsocial top", "the cluster in ./.streamsocial"),
      Example("streamsocial top --bootstrap-servers kafka.example:9092 --no-canary", "any Kafka cluster, without test events"),
      Example("streamsocial top --once && echo healthy", "for scripts"),
      Example("streamsocial top --output json | jq .verdict.sentence", "one object a second"),
    ]
  ) { arguments in
    guard let monitor = MonitorService(try await options(arguments)) else {
      throw UsageError("--bootstrap-servers must have the form host:port,host:port,…", path: arguments.path)
    }
    let end = AsyncStream<Void>.makeStream()
    Signals.onTermination { end.continuation.finish() }
    defer { monitor.stop() }
    let asJSON = arguments[SharedOptions.output] == "json"
    if arguments[once] { return await snapshot(monitor, asJSON: asJSON, end: end.stream) }
    if !asJSON, Terminal.outputIsTerminal {
      await onScreen(monitor, end)
    } else {
      let lines = monitor.subscribe { report in
        Terminal.print(asJSON ? json(report) : TopScreen.line(report))
      }
      monitor.start()
      for await _ in end.stream {}
      lines.cancel()
    }
    return .success
  }

  private static func options(_ arguments: Arguments) async throws -> MonitorOptions {
    var options = try await Watching.monitoring(arguments)
    try Watching.apply(arguments, to: &options)
    try Alerting.applySettings(arguments, to: &options)
    if arguments[once] { options.canary = nil }
    return options
  }

  // MARK: - Output

  private static func onScreen(
    _ monitor: MonitorService, _ end: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation)
  ) async {
    let terminal = TopTerminal()
    terminal.open(onQuit: { end.continuation.finish() })
    defer { terminal.close() }
    let subscription = monitor.subscribe { terminal.draw($0) }
    monitor.start()
    terminal.draw(nil)
    for await _ in end.stream {}
    subscription.cancel()
  }

  /// Prints the second report, because the first has no rates. If the verdict is still unknown, waits for up to three
  /// more. In a cluster with thousands of groups, waits for their turns up to the tenth report.
  private static func snapshot(_ monitor: MonitorService, asJSON: Bool, end: AsyncStream<Void>) async -> ExitCode {
    let reports = AsyncStream<MonitorReport>.makeStream()
    let subscription = monitor.subscribe { reports.continuation.yield($0) }
    monitor.start()
    let ending = Task {
      for await _ in end {}
      reports.continuation.finish()
    }
    defer {
      subscription.cancel()
      ending.cancel()
    }
    for await report in reports.stream {
      let model = report.model
      guard model.sequence >= 2, model.verdict.word != .unknown || model.sequence >= 5 else { continue }
      guard !report.awaitsGroups || model.sequence >= 10 else { continue }
      let screen = TopScreen(
        width: Terminal.outputIsTerminal ? Terminal.width : 120, height: 1_000,
        coloured: Terminal.outputHasColour)
      Terminal.printStyled(asJSON ? json(report) : screen.lines(report).joined(separator: "\n"))
      return model.verdict.word == .healthy ? .success : .unhealthy
    }
    return .failure
  }

  /// The model's fields, and the alerts as one more field.
  private struct Line: Encodable {
    var report: MonitorReport

    enum CodingKeys: CodingKey { case alerts }

    func encode(to encoder: Encoder) throws {
      try report.model.encode(to: encoder)
      var fields = encoder.container(keyedBy: CodingKeys.self)
      try fields.encode(report.alerts, forKey: .alerts)
    }
  }

  private static func json(_ report: MonitorReport) -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    guard let data = try? encoder.encode(Line(report: report)) else { return "{}" }
    return String(decoding: data, as: UTF8.self)
  }
}
