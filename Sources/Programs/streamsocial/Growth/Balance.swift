import CommandLineTool
import JSON
import KafkaClient
import Monitor
import Settings
import Wire

/// `streamsocial balance`: shows and steers the moves of replicas.
enum Balance {
  static let wait = Option.flag("wait", help: "Show the progress until all reassignments are complete")
  static let throttle = Option.integer(
    "throttle", "MB/S", in: 1...1_000_000, default: 50, showsDefault: false,
    help: "Set each broker's replication throttle for reassignments (initially 50)")

  static let command: Command = Command(
    "balance", summary: "Show partition reassignments, or turn automatic balancing on or off",
    discussion: """
      The cluster balances replicas and leaders automatically when a broker joins, and when one is 10 % from the mean.
      `on` also starts a check immediately. To exclude a topic, give it the setting streamsocial.balance=false.
      """,
    positionals: [Positional("SWITCH", help: "on or off", kind: .choice(["on", "off"]), optional: true)],
    options: [wait.spec, throttle.spec] + NodeCommands.options,
    examples: [
      Example("streamsocial balance", "the reassignments in progress, and the time left"),
      Example("streamsocial balance on --wait", "lets an upgraded cluster balance itself, and waits for the end"),
      Example("streamsocial balance --throttle 200", "raises the throttle"),
    ]
  ) { arguments in
    var settings: [(name: String, value: String?)] = []
    if let word = arguments.positionals.first {
      guard word == "on" || word == "off" else {
        throw UsageError("SWITCH must be on or off; got “\(word)”", path: arguments.path)
      }
      settings.append((Setting.streamsocialBalance.name, "\(word == "on")"))
    }
    let rates =
      arguments.has(throttle) ? [Setting.leaderReplicationThrottledRate, .followerReplicationThrottledRate] : []
    settings += rates.map { ($0.name, "\(arguments[throttle] * 1_000_000)") }
    let commands = try NodeCommands(arguments)
    // Apache Kafka would store the settings, and do nothing.
    var report = try await commands.admin.report()
    if !settings.isEmpty {
      try await commands.admin.alter(settings)
      // Kafka's tool leaves rates for single brokers, which would win.
      for node in report.nodes where node.isBroker && !rates.isEmpty {
        try await commands.admin.alter(rates.map { ($0.name, nil) }, of: node.id)
      }
      report = try await commands.admin.report()
    }
    if arguments[wait] { report = try await commands.wait { $0.isAtRest ? nil : $0.sentence } }
    commands.show(report.json, or: text(report, commands))
    return .success
  }

  private static func text(_ report: ClusterReport, _ commands: NodeCommands) -> String {
    if report.balancing == "off" { return "\(report.sentence) To turn it on: \(commands.place.command("balance on"))" }
    var table = Table(["PARTITION", "FROM", "TO", ">SIZE", ">COPIED"])
    for move in report.moves {
      table.add([
        "\(move.topic)-\(move.partition)", NodeCommands.list(move.from), NodeCommands.list(move.to),
        Text.bytes(Double(move.bytes)), Text.bytes(Double(move.bytesCopied)),
      ])
    }
    return report.sentence + (report.moves.isEmpty ? "" : "\n\n" + table.rendered(first: 20))
  }
}
