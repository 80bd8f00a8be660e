import ClusterHost
import CommandLineTool
import Consumers
import KafkaClient
import ProcessResources
import Sinks

/// `streamsocial-platform consumer`: one process of one sink, in the foreground.
enum ConsumerCommand {
  static let bootstrapServers = Option.text(
    "bootstrap-servers", short: "b", "HOST:PORT,…", default: "127.0.0.1:9092",
    help: "The brokers to connect to (default: the cluster in --data-dir, or 127.0.0.1:9092)", showsDefault: false)
  static let dataDirectory = Option.text(
    "data-dir", "DIR", default: ".streamsocial", kind: .directory, help: "Store results in DIR/platform")
  static let instance = Option.integer(
    "instance", in: 1...10_000, default: 1,
    help: "A different number for each process of a group; they share its partitions. With SQLite, they must run on one machine")
  static let createTopics = Option.flag(
    "create-topics", help: "Create missing topics of the platform; user-actions is kept forever, others for 7 days")

  private static let groups = Sink.allCases.map(\.rawValue)

  static let command: Command = Command(
    "consumer", summary: "Run one consumer, which keeps its materialized views up to date",
    discussion: """
      Reads the platform's topics, and commits materialized views (results) and offsets in one transaction, in SQLite
      or PostgreSQL. Each event is therefore applied exactly once, even after a crash. Ctrl-C and SIGTERM stop it
      cleanly.
      """,
    positionals: [Positional("GROUP", help: groups.joined(separator: ", "), kind: .choice(groups))],
    options: [bootstrapServers.spec, dataDirectory.spec, instance.spec, createTopics.spec, ResultOptions.partialLog.spec]
      + ResultOptions.options + [ResultOptions.notificationRetention.spec],
    examples: [
      Example("streamsocial-platform consumer search-index", "for the cluster in ./.streamsocial"),
      Example(
        "streamsocial-platform consumer timeline -b kafka-1:9092,kafka-2:9092 --data-dir /var/lib/streamsocial",
        "for any other Kafka cluster"),
    ]
  ) { arguments in
    let name = arguments.positionals[0]
    guard let sink = Sink(rawValue: name) else {
      throw UsageError(
        "there is no group “\(name)”, only \(groups.joined(separator: ", "))"
          + Suggestion.hint(for: name, among: groups), path: arguments.path)
    }
    let results = try ResultOptions.place(arguments, dataDirectory: arguments[dataDirectory]) { ServiceLog.say(name, $0) }
    var process = ConsumerProcess(
      sink, bootstrapServers: try servers(arguments), directory: arguments[dataDirectory] + "/platform",
      instance: arguments[instance], createsTopics: arguments[createTopics])
    (process.database, process.acceptsPartialLog) = (results.database, arguments[ResultOptions.partialLog])
    process.notificationRetentionDays = ResultOptions.notificationRetentionDays(arguments)
    // Each partition needs three open files.
    ProcessLimits.raiseOpenFiles()
    CommandConfig.logLogins(of: name)
    let stop = Signals.terminationFlag()
    try await process.run(say: { ServiceLog.say(name, $0) }) { stop.isRaised }
    return .success
  }

  /// The brokers to connect to: from the option, or those of the cluster in the data directory.
  static func servers(_ arguments: Arguments) throws -> String {
    if !arguments.has(bootstrapServers), let servers = ClientSecurity.ofThisProcess.bootstrapServers { return servers }
    if !arguments.has(bootstrapServers), let cluster = try ClusterDirectory(arguments[dataDirectory]).description() {
      return cluster.bootstrapServers
    }
    return arguments[bootstrapServers]
  }
}
