import ClusterHost
import CommandLineTool

/// `streamsocial restore` and `streamsocial log download`. The broker's program does the work, for one stopped node
/// after the other.
enum BucketCommands {
  private static let config = Option.repeated(
    "config", "FILE", kind: .path, help: "A node's server.properties; by default all nodes in --data-dir")
  private static let from = Option.text(
    "from", "URL", help: "The address of the backup, if it is not the nodes' own bucket")
  private static let cluster = Option.text("cluster", "ID", help: "The old cluster's id, if the bucket has several")
  private static let brokerIDs = Option.text(
    "broker-ids", "1,2,3", help: "The new cluster's brokers; by default those in controller.quorum.voters")
  private static let allowLoss = Option.flag("allow-loss", help: "Go on without objects that are missing or damaged")

  static let restore: Command = Command(
    "restore", summary: "Fill an empty cluster from the backup in a bucket",
    discussion: """
      Brings back records at their offsets, topics, settings, users, rights and the offsets of groups, and says up to
      which moment everything is there. The nodes must be stopped, and their directories empty. Restore every node, one
      after the other, before you start any. With the old cluster.id and address, the cluster takes the old one's
      objects over; otherwise it gets a copy of them.
      """,
    options: [config.spec, from.spec, cluster.spec, brokerIDs.spec, allowLoss.spec, SharedOptions.output.spec]
      + SharedOptions.cluster,
    examples: [
      Example("streamsocial restore --config /etc/streamsocial/server.properties", "on each machine"),
      Example("streamsocial restore", "the cluster in ./.streamsocial, whose brokers have lost their data"),
    ]
  ) { arguments in
    var files = try configurations(arguments)
    if arguments[config].isEmpty, arguments.has(SharedOptions.brokerProperty) {
      files = try await SharedOptions.clusterOptions(arguments).makeCluster()?.writeSettings() ?? []
    }
    let named = [("--from", from), ("--cluster", cluster), ("--brokers", brokerIDs)].filter { arguments.has($0.1) }
    let words = named.flatMap { [$0.0, arguments[$0.1]] } + (arguments[allowLoss] ? ["--allow-loss"] : [])
    // All nodes find the same, so only the last one says it.
    let code = try run(files, arguments) { file in
      ["--restore", "--output", file == files.last ? arguments[SharedOptions.output] : "none"] + words
    }
    if code == .success {
      Terminal.printError(
        arguments[config].isEmpty
          ? "Next, with the bucket's --broker-property options: "
            + ClusterPlace.directory(arguments[SharedOptions.dataDirectory]).command("up")
          : "Next: restore the nodes that are left, and then start all of them.")
    }
    return code
  }

  static let download: Command = Command(
    "download", summary: "Bring a stopped node's old records back from the bucket",
    discussion: "Afterwards the node starts without the bucket, and so does Apache Kafka. The bucket is not changed.",
    options: [config.spec, SharedOptions.dataDirectory.spec, SharedOptions.output.spec],
    examples: [
      Example("streamsocial log download --config /etc/streamsocial/server.properties", "on each machine"),
      Example("streamsocial log download", "all nodes of the cluster in ./.streamsocial"),
    ]
  ) { arguments in
    try run(configurations(arguments), arguments) { _ in ["--download", "--output", arguments[SharedOptions.output]] }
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
