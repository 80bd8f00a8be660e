import Administration
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Settings

/// `streamsocial nodes config`: shows, sets and removes the brokers' dynamic settings.
enum NodeConfig {
  static let node = Option.integer(
    "node", "ID", in: 0...Int(Int32.max), default: 0, showsDefault: false,
    help: "Only this broker (default: the defaults of all brokers)"
  ).alsoCalled("--broker")
  static let all = Option.flag("all", help: "Show all settings of one broker, with the source of each value")
  static let force = Option.flag("force", help: "Set a name that the broker does not list, such as a plugin's")

  static let command: Command = Command(
    "config", summary: "Show or change broker settings without a restart",
    discussion: """
      A broker's own value overrides the default for all brokers, and both override server.properties. A shorter
      retention needs confirmation if it deletes records of topics that inherit it.
      """,
    positionals: [SettingArguments.pairs],
    options: [node.spec, SettingArguments.unset.spec, all.spec] + Confirmation.options + [force.spec]
      + SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial nodes config", "the settings that were changed at run time"),
      Example("streamsocial nodes config log.retention.ms=14d", "for all brokers"),
      Example("streamsocial nodes config --node 2 --unset max.connections", "broker 2 returns to the default"),
      Example("streamsocial nodes config --node 2 --all", "all settings of broker 2"),
    ]
  ) { arguments in
    let changes = try SettingArguments.changes(arguments.positionals, arguments)
    let admin = try await SharedOptions.connect(arguments)
    let brokers = try await chosenBrokers(admin, arguments)
    if changes.isEmpty {
      show(try await rows(of: brokers, admin, arguments), arguments)
    } else {
      try await alter(changes, of: brokers, admin, arguments)
    }
    return .success
  }

  private static func chosenBrokers(_ admin: Admin, _ arguments: Arguments) async throws -> [ClusterState.Broker] {
    let brokers = try await admin.broker.clusterState(ofTopics: [], timeout: SharedOptions.patience(arguments)).brokers
    guard arguments.has(node) else { return brokers }
    guard let chosen = brokers.first(where: { $0.id == arguments[node] }) else {
      let running = brokers.map { "\($0.id)" }.joined(separator: ", ")
      throw ClusterError(.notPossible, "no broker \(arguments[node]) is running; choose one of \(running)")
    }
    return [chosen]
  }

  // MARK: - Changing

  private static func alter(
    _ changes: [SettingChange], of brokers: [ClusterState.Broker], _ admin: Admin, _ arguments: Arguments
  ) async throws {
    let timeout = SharedOptions.patience(arguments)
    let member = arguments.has(node) ? brokers.first : nil
    let subject = member.map { "broker \($0.id)" } ?? "all brokers"
    let showing = "nodes config" + (member.map { " --node \($0.id)" } ?? "")
    func send(_ admin: Admin, validateOnly: Bool) async throws {
      try await SharedOptions.changing("the settings were not changed", by: admin, arguments, shownBy: showing) {
        () throws(BrokerError) in
        try await admin.alterBroker(member, changes, validateOnly: validateOnly, timeout: timeout)
      }
    }
    let listed = try await admin.describeBroker(brokers.first, timeout: timeout).settings.map(\.name)
    if !arguments[force] { try requireKnown(changes, among: listed) }
    try await send(admin, validateOnly: true)
    // Only our brokers list this setting.
    if listed.contains(Setting.streamsocialBalance.name) { warnIfIneffective(changes) }
    let consequences = Consequences(admin, timeout: TopicText.patience(arguments))
    try await Confirmation.require(await consequences.ofAltering(broker: member?.id, changes), arguments)

    let isDry = arguments[Confirmation.dryRun]
    if !isDry { try await send(SharedOptions.connect(arguments), validateOnly: false) }
    // Without the values, which may be passwords.
    let json: JSON = ["node": (member?.id).json, "changed": (isDry ? [] : changes.map(\.name)).json]
    let next = SharedOptions.place(arguments).command(showing)
    let text = isDry ? Confirmation.unchanged : "altered \(subject). Next: \(next)"
    Terminal.print(arguments[SharedOptions.output] == "json" ? json.text() : text)
  }

  /// Apache Kafka stores any name, so a typo would go unnoticed.
  private static func requireKnown(_ changes: [SettingChange], among listed: [String]) throws(ClusterError) {
    for (name, value) in changes where value != nil && !listed.contains(name) {
      if BrokerSettings.forRequests[name] != nil { continue }
      let hint = TopicSettings.table[name]?.inherits.first?.name ?? Suggestion.closest(to: name, among: listed)
      let advice = hint.map { "Did you mean \($0)?" } ?? "To set it anyway, add --force"
      throw ClusterError(.notPossible, "brokers have no setting “\(name)”; nothing was changed. \(advice)")
    }
  }

  private static func warnIfIneffective(_ changes: [SettingChange]) {
    for case (let name, let value?) in changes {
      guard let warning = BrokerSettings.forRequests.warning(name, value) else { continue }
      Terminal.printError("warning: \(name) \(warning.summary): \(warning.reason)")
    }
  }

  // MARK: - Showing

  /// `node` is nil for a default of all brokers.
  private typealias Row = (node: Int32?, setting: BrokerSetting)

  private static func rows(of brokers: [ClusterState.Broker], _ admin: Admin, _ arguments: Arguments) async throws
    -> [Row]
  {
    let timeout = SharedOptions.patience(arguments)
    if arguments[all] {
      return try await admin.describeBroker(brokers.first, timeout: timeout).settings.map { (brokers.first?.id, $0) }
    }
    var rows: [Row] = try await admin.describeBroker(nil, timeout: timeout).settings.map { (nil, $0) }
    for broker in brokers {
      let settings = try await admin.describeBroker(broker, timeout: timeout).settings
      rows += settings.filter { $0.source == .brokerAtRunTime }.map { (broker.id, $0) }
    }
    return rows
  }

  private static func show(_ rows: [Row], _ arguments: Arguments) {
    if arguments[SharedOptions.output] == "json" {
      let objects = rows.map { node, setting -> JSON in
        ["node": node.json, "name": setting.name.json, "value": setting.value.json, "source": setting.source.name.json]
      }
      return Terminal.print(JSON.array(objects).text())
    }
    var table = Table(["NODE", "SETTING", "SOURCE", "VALUE"])
    for (node, setting) in rows {
      let value = setting.isSecret ? "(secret)" : setting.value ?? ""
      table.add([node.map { "\($0)" } ?? "all", setting.name, setting.source.name, value])
    }
    let everything = "nodes config --all" + (arguments.has(node) ? " --node \(arguments[node])" : "")
    let none = "No setting was changed at run time. To see all: \(SharedOptions.place(arguments).command(everything))"
    Terminal.print(rows.isEmpty ? none : table.rendered())
  }
}
