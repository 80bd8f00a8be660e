import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Wire

/// `streamsocial voters …`: changes the membership of the KRaft quorum (KIP-853).
enum Voters {
  static let command: Command = Command(
    "voters", summary: "Manage the voters of the KRaft controller quorum",
    discussion: """
      A new voter must have the controller role: see `join --roles`. A broker that `up` runs is restarted with it.
      After the first change, the voters are stored in the metadata, and controller.quorum.voters no longer defines
      them.
      """,
    examples: [Example("streamsocial voters replace 1 4", "adds node 4 to the quorum, and then removes node 1")],
    subcommands: [list, add, remove, replace])

  static let list: Command = Command(
    "list", summary: "List the voters", options: NodeCommands.options,
    examples: [Example("streamsocial voters list", "their ids")]
  ) { arguments in try await change(arguments, adding: nil, removing: nil) }

  static let add: Command = Command(
    "add", summary: "Add a controller to the quorum", positionals: [Positional("ID", help: "The node")],
    options: NodeCommands.options, examples: [Example("streamsocial voters add 4", "one more voter")]
  ) { arguments in try await change(arguments, adding: 0, removing: nil) }

  static let remove: Command = Command(
    "remove", summary: "Remove a running or dead voter from the quorum",
    positionals: [Positional("ID", help: "The node")],
    options: NodeCommands.options,
    examples: [Example("streamsocial voters remove 1", "node 1 stays in the cluster as an observer")]
  ) { arguments in try await change(arguments, adding: nil, removing: 0) }

  static let replace: Command = Command(
    "replace", summary: "Replace one voter with another",
    positionals: [Positional("OLD", help: "The voter, running or dead"), Positional("NEW", help: "Its successor")],
    options: NodeCommands.options, examples: [Example("streamsocial voters replace 1 4", "node 4 instead of node 1")]
  ) { arguments in try await change(arguments, adding: 1, removing: 0) }

  /// `adding` and `removing` are argument positions. Completed steps are skipped, so a command can be
  /// repeated after an interruption.
  private static func change(_ arguments: Arguments, adding: Int?, removing: Int?) async throws -> ExitCode {
    let commands = try NodeCommands(arguments)
    let named = try commands.named(in: try await commands.admin.report())
    guard Set(named.map(\.id)).count == named.count else {
      throw UsageError("OLD and NEW must differ", path: arguments.path)
    }
    if let adding, let removing, !named[removing].isVoter, !named[adding].isVoter {
      throw ClusterError(
        .notPossible, "node \(named[removing].id) is not a voter. See: \(commands.place.command("voters list"))")
    }
    if let node = adding.map({ named[$0] }), !node.isVoter { try await giveVote(to: node, commands) }
    if let node = removing.map({ named[$0] }) {
      try await commands.refusing { () throws(BrokerError) in try await commands.admin.removeVoter(node.id) }
    }
    let report = try await commands.admin.report()
    let voters = report.nodes.filter(\.isVoter).map(\.id)
    let active = report.nodes.first(where: \.isActiveController)?.id
    commands.show(
      ["voters": voters.json, "active_controller": active.json, "fixed": report.hasFixedVoters.json],
      or: summary(voters, commands.place))
    // `up` writes the settings of its nodes itself.
    if !named.isEmpty, report.nodes.contains(where: { !$0.isRemoved && commands.supervisor(of: $0.id) == nil }) {
      Terminal.printError(
        "A node that loses its disk finds the cluster through its settings. Put this line into those of every node:\n"
          + "  controller.quorum.bootstrap.servers=\(report.controllerAddresses.map(\.description).joined(separator: ","))"
      )
    }
    return .success
  }

  private static func giveVote(to node: ClusterReport.Node, _ commands: NodeCommands) async throws {
    guard node.isLive || node.standing == "joining" else {
      throw ClusterError(.notPossible, "node \(node.id) is down. Start it first")
    }
    if node.isBroker, !node.isController {
      guard let supervisor = commands.supervisor(of: node.id) else {
        throw ClusterError(
          .notPossible,
          "node \(node.id) is only a broker. Let another node join with --roles controller; or give this one the role and "
            + "a listener for controllers in its settings, remove controller.quorum.voters there, and restart it")
      }
      _ = try await supervisor.ask("promote \(node.id)")
      _ = try await NodeRestart(commands: commands).restart([node])
    }
    var registered = node
    try await commands.wait(atMost: SharedOptions.patience(commands.arguments)) { report in
      registered = report.nodes.first { $0.id == node.id } ?? node
      return registered.controllerPort > 0 ? nil : "Node \(node.id) has not registered as a controller."
    }
    let settings = JoinedSettings(
      model: try await commands.admin.filesOfBrokers(also: JoinedSettings.needed, most: 1)[0].settings)
    try await commands.refusing { () throws(BrokerError) in
      try await commands.admin.addVoter(registered, listener: settings.controllerListener)
    }
  }

  static func summary(_ voters: [Int32], _ place: ClusterPlace) -> String {
    let warning = " None of them may fail. To add one: \(place.command("voters add ID"))"
    return "Voters: \(NodeCommands.list(voters))." + (voters.count < 3 ? warning : "")
  }
}
