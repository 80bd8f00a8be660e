import ClusterHost
import CommandLineTool
import Monitor

/// The commands that act on a running cluster and its platform: `down`, `kill`, `pause`, `resume`, `start`.
enum Operate {
  static let location: [OptionSpec] = [SharedOptions.dataDirectory.spec, SharedOptions.port.spec]

  /// The cluster in `--data-dir`. Throws if `--port` is given and the cluster uses another port.
  static func directory(_ arguments: Arguments) throws -> SupervisorDirectory {
    let path = arguments[SharedOptions.dataDirectory]
    if arguments.has(SharedOptions.port), let cluster = try ClusterDirectory(path).description(),
      cluster.portBase != arguments[SharedOptions.port]
    {
      throw UsageError(
        "the cluster in \(path) is on port \(cluster.portBase), not \(arguments[SharedOptions.port])",
        path: arguments.path)
    }
    return SupervisorDirectory(path)
  }

  static let down: Command = Command(
    "down", aliases: ["stop"], summary: "Shut down a cluster and its platform cleanly", options: location,
    examples: [
      Example("streamsocial down", "stops the cluster in ./.streamsocial; its data stays"),
      Example("streamsocial down --data-dir /tmp/second", "stops another cluster"),
    ]
  ) { arguments in
    let directory = try directory(arguments)
    // First the platform, because it needs the brokers. If `up` runs both, this also stops the brokers.
    let endedPlatform = try await SupervisorDirectory.ofPlatform(in: directory.path).shutDown()
    let endedCluster = try await directory.shutDown()
    try await ClusterDirectory(directory.path).waitForUnsupervisedBrokers()
    let hasCluster = try ClusterDirectory(directory.path).description() != nil
    switch (endedPlatform, endedCluster || endedPlatform && hasCluster) {
    case (_, true):
      Terminal.print(
        "The cluster in \(directory.path) is down; its data stays. Next: \(place(directory).command("up"))")
    case (true, false): Terminal.print("The platform in \(directory.path) is down; its results stay.")
    case (false, false): Terminal.print("No cluster runs in \(directory.path).")
    }
    return .success
  }

  static let kill = act(
    "kill", "Killed", "Kill a process at once (SIGKILL), like a crash",
    "kills broker 2; it restarts soon, unless `up` has --restart never")
  static let pause = act(
    "pause", "Paused", "Freeze a process (SIGSTOP), like a long pause",
    "broker 2 does nothing until `resume 2`")
  static let resume = act("resume", "Resumed", "Let a paused process continue", "broker 2 works again")
  static let start = act(
    "start", "Started", "Start a stopped process with its old data", "broker 2 catches up and rejoins")

  private static func act(_ verb: String, _ done: String, _ summary: String, _ effect: String) -> Command {
    let names = PlatformCommand.processes
    return Command(
      verb, summary: summary,
      positionals: [
        Positional("PROCESS", help: "A broker by its number, or \(names.joined(separator: ", "))", kind: .choice(names))
      ],
      options: location,
      examples: [
        Example("streamsocial \(verb) 2", effect),
        Example("streamsocial \(verb) search-index", "the same for a consumer"),
      ]
    ) { arguments in
      let name = arguments.positionals[0]
      let isBroker = Int32(name) != nil
      guard isBroker || names.contains(name) else {
        throw UsageError(
          "PROCESS must be a broker's number or one of \(names.joined(separator: ", ")); got “\(name)”"
            + Suggestion.hint(for: name, among: names), path: arguments.path)
      }
      let directory = try directory(arguments)
      _ = try await (isBroker ? directory : .ofPlatform(in: directory.path)).ask("\(verb) \(name)")
      Terminal.print("\(done) \(isBroker ? "broker " : "")\(name). Next: \(place(directory).command("status"))")
      return .success
    }
  }

  /// How the monitor writes suggested commands for the cluster in this directory (nil: it runs elsewhere). `isSecure`:
  /// clients must log in, even if the file with the client properties does not exist yet.
  static func commands(_ directory: String?, isSecure: Bool = false) -> LocalCommands {
    let isUsual = directory.map { ClusterPlace.directory($0) == ClusterPlace.implied } ?? true
    var commands = LocalCommands(program: Shell.program, dataDirectory: isUsual ? nil : directory)
    commands.directory = directory
    commands.clientProperties = CommandConfig.words
    // With --bootstrap-servers, commands do not look for a file in the cluster's directory.
    if let directory, isSecure || ClusterSecurity.isUsed(in: directory) {
      commands.clientProperties = " --command-config \(Shell.word(ClusterSecurity.clientFile(in: directory)))"
    }
    return commands
  }

  private static func place(_ directory: SupervisorDirectory) -> ClusterPlace { .directory(directory.path) }
}
