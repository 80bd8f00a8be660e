import CommandLineTool
import KafkaClient

/// The table of all sub-commands. Each has its own file.
enum Commands {
  static let root: Command = Command(
    "streamsocial",
    summary: "a Kafka-compatible cluster, a social network backend, and fault tests for both",
    examples: [
      Example("streamsocial demo", "sends events, kills a broker, and checks that nothing was lost"),
      Example("streamsocial up --detach", "starts three brokers, and the social platform on http://127.0.0.1:8081"),
      Example("streamsocial status", "shows whether the cluster is healthy"),
    ],
    subcommands: groups.flatMap { heading, commands in commands.under(heading) },
    equivalents: KafkaNames.commands)

  private static let groups: KeyValuePairs<String, [Command]> = [
    "Commands to start and monitor": [
      Demo.command, Up.command, Operate.down, Status.command, DashboardCommand.command, Top.command,
      BrokerCommand.command,
    ],
    "Commands for the social platform": [
      PlatformCommand.command, ImportCommand.command, EraseCommand.command, Verify.command, ResultsCommand.command,
      AsideCommand.command, ConsumerRepair.rebuild, ConsumerRepair.skip, Repartition.command,
    ],
    "Commands for topics and their clients": [
      Topics.command, Produce.command, Consume.command, ConsumerGroups.command, TransactionsCommand.command,
    ],
    "Commands to scale a cluster": [Join.command, Nodes.command, Voters.command, Balance.command, Replicate.command],
    "Commands for disaster recovery, S3 backup and repair": [
      MirrorCommand.command, BucketCommands.restore, BucketClaim.command, LogDump.command, Losses.command,
    ],
    "Commands for security": [Users.command, Acls.command, Quotas.command, Certificates.command],
    "Commands for fault injection": [TrafficCommand.command, Operate.kill, Operate.pause, Operate.resume, Operate.start],
    "Commands for your shell": [Profiles.command, completion],
  ]

  static let completion: Command = Command(
    "completion", summary: "Print a completion script for a shell",
    discussion: """
      Completes commands, options, their values, and names of topics and groups. The script gets these names from the
      cluster with `completion topics` and `completion groups`, which print one name a line, or nothing if the cluster
      does not answer.
      """,
    positionals: [Positional("SHELL", help: "bash, zsh or fish", kind: .choice(Completion.shells))],
    options: [SharedOptions.bootstrapServers.spec, SharedOptions.connectDirectory.spec],
    examples: [
      Example("source <(streamsocial completion bash)", "for this shell; for all shells, add the line to ~/.bashrc"),
      Example("source <(streamsocial completion zsh)", "the same in zsh"),
      Example("streamsocial completion fish | source", "the same in fish"),
    ]
  ) { arguments in
    switch arguments.positionals[0] {
    case "topics":
      for topic in (try? await known(arguments).topics(timeout: patience)) ?? [] { Terminal.print(topic.name) }
    case "groups":
      let groups = (try? await known(arguments).groups(timeout: patience)) ?? []
      // Anybody can name a group, and bash expands the words that it completes.
      for group in groups where group.id.allSatisfy({ $0.isLetter || $0.isNumber || "._-:,/@+=".contains($0) }) {
        Terminal.print(group.id)
      }
    case let shell:
      guard let script = Completion.script(for: root, shell: shell) else {
        throw UsageError("SHELL must be one of \(Completion.shells.joined(separator: ", "))", path: arguments.path)
      }
      Terminal.print(script, newline: false)
    }
    return .success
  }

  /// A completion must be quick.
  private static let patience = Duration.seconds(1)

  private static func known(_ arguments: Arguments) async throws -> Admin {
    try await Admin.connect(to: try SharedOptions.servers(arguments), timeout: patience)
  }
}
