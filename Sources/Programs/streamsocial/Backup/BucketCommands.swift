import ClusterHost
import CommandLineTool

/// `streamsocial restore` and `streamsocial log download`. The broker's program does the work, for one stopped node
/// after the other.
enum BucketCommands {
  private static let config = Option.repeated(
    "config", "FILE", kind: .path, help: "A node's server.properties; by default all nodes in --data-dir")
  private static let from = Option.text(
    "from", "URL", help: "Copy the backup from this address into the nodes' own bucket")
  private static let cluster = Option.text("cluster", "ID", help: "The old cluster's id, if the bucket has several")
  private static let brokerIDs = Option.text(
    "broker-ids", "1,2,3", help: "The new cluster's brokers; by default those in controller.quorum.voters")
  private static let allowLoss = Option.flag("allow-loss", help: "Go on without objects that are missing or damaged")
  private static let copy = Option.flag("copy", help: "Leave the old objects behind, and give the nodes a copy of them")
  private static let undo = Option.flag("undo", help: "Let the downloaded records leave the disk again; nodes may run")

  static let restore: Command = Command(
    "restore", summary: "Fill an empty cluster from the backup in a bucket",
    discussion: """
      Brings back records at their offsets, topics, settings, users, rights and the offsets of groups, and says up to
      which moment everything is there. The nodes must be stopped, and their directories empty. Restore every node, one
      after the other, before you start any. The nodes take the old cluster's id and objects over. For a drill
      beside a running cluster, add --copy: no later deletion or erasure in a copy reaches the old objects.
      """,
    options: [
      config.spec, from.spec, cluster.spec, brokerIDs.spec, allowLoss.spec, copy.spec, SharedOptions.output.spec,
    ] + SharedOptions.cluster,
    examples: [
      Example("streamsocial restore --config /etc/streamsocial/server.properties", "on each machine"),
      Example("streamsocial restore", "the cluster in ./.streamsocial, whose brokers have lost their data"),
      Example("streamsocial restore --config drill.properties --copy", "nodes with another cluster.id"),
    ]
  ) { arguments in
    var files = try configurations(arguments)
    if arguments[config].isEmpty, arguments.has(SharedOptions.brokerProperty) {
      files = try await SharedOptions.clusterOptions(arguments).makeCluster()?.writeSettings() ?? []
    }
    guard !files.isEmpty else {
      throw UsageError(
        "\(arguments[SharedOptions.dataDirectory]) has no cluster. Name a node's settings with --config, or add the "
          + "--broker-property options that `up` had, and its --port, --brokers and --secure", path: arguments.path)
    }
    let named = [("--from", from), ("--cluster", cluster), ("--brokers", brokerIDs)].filter { arguments.has($0.1) }
    let flags = [allowLoss, copy].filter { arguments[$0] }.map { "--\($0.spec.name)" }
    let place = ClusterPlace.directory(arguments[SharedOptions.dataDirectory])
    // The nodes' files have the --broker-property options by now. These may be secrets.
    let typed =
      arguments[config].map { "--config \(Shell.word($0))" }
      + named.map { "--\($0.1.spec.name) \(Shell.word(arguments[$0.1]))" } + flags
    let command = (["restore"] + typed).joined(separator: " ")
    var words = named.flatMap { [$0.0, arguments[$0.1]] } + flags + ["--program", Shell.word(Shell.program)]
    if arguments[config].isEmpty {
      let id = LocalFiles.read("\(arguments[SharedOptions.dataDirectory])/cluster.id") ?? ""
      words += ["--typed", place.command(command), "--place", place.options]
      // The next `up` takes the id from the restored nodes.
      words += ["--made-up-id", String(id.prefix { !$0.isNewline })]
    } else {
      words += ["--typed", Shell.command(command)]
    }
    // All nodes find the same, so only the last one says it.
    let code = try run(files, arguments) { file in
      ["--restore", "--output", file == files.last ? arguments[SharedOptions.output] : "none"] + words
    }
    if code == .success {
      Terminal.printError(
        arguments[config].isEmpty
          ? "Next, with the bucket's --broker-property options: " + place.command("up")
          : "Next: restore the nodes that are left, and then start all of them.")
    }
    return code
  }

  static let download: Command = Command(
    "download", summary: "Bring a stopped node's old records back from the bucket",
    discussion: "Afterwards the node starts without the bucket, and so does Apache Kafka. The bucket is not changed.",
    options: [config.spec, undo.spec, SharedOptions.dataDirectory.spec, SharedOptions.output.spec],
    examples: [
      Example("streamsocial log download --config /etc/streamsocial/server.properties", "on each machine"),
      Example("streamsocial log download", "all nodes of the cluster in ./.streamsocial"),
    ]
  ) { arguments in
    try run(configurations(arguments), arguments) { _ in
      ["--download", "--output", arguments[SharedOptions.output]] + (arguments[undo] ? ["--undo"] : [])
    }
  }

  private static func configurations(_ arguments: Arguments) throws -> [String] {
    guard arguments[config].isEmpty else { return arguments[config] }
    let directory = arguments[SharedOptions.dataDirectory]
    let nodes = try ClusterDirectory(directory).description()?.nodes ?? []
    return nodes.map { "\(directory)/broker-\($0.id)/server.properties" }
  }

  private static func run(_ files: [String], _ arguments: Arguments, _ words: (String) -> [String]) throws -> ExitCode {
    guard !files.isEmpty else {
      throw UsageError(
        "\(arguments[SharedOptions.dataDirectory]) has no cluster. Name a node's settings with --config",
        path: arguments.path)
    }
    for file in files where try !BrokerExecutable.run(["--config", file] + words(file)) { return .failure }
    return .success
  }
}
