import BrokerProcess
import ClusterHost
import CommandLineTool

/// `streamsocial restore` and `streamsocial log download`.
enum BucketCommands {
  static let config = Option.repeated(
    "config", "FILE", kind: .path, help: "A node's server.properties; by default all nodes in --data-dir")
  private static let from = Option.text(
    "from", "URL", help: "Copy the backup from this address into the nodes' own bucket")
  private static let cluster = Option.text("cluster", "ID", help: "The old cluster's id, if the bucket has several")
  private static let brokerIDs = Option.text(
    "broker-ids", "1,2,3", help: "The new cluster's brokers; by default the old ones, or else the voters in the file")
  private static let check = Option.flag("check", help: "Only read the whole backup, and say what a restore would give")
  private static let allowLoss = Option.flag("allow-loss", help: "Go on without objects that are missing or damaged")
  private static let allowOpenAccess = OpenAccess.option
  private static let readAll = Option.flag("read-all", help: "Look for damage in all tiered topics, beyond 1 GiB")
  private static let keepExpired = Option.flag(
    "keep-expired", help: "Give retention.ms=-1 to topics whose records have expired by now")
  private static let copy = Option.flag("copy", help: "Leave the old objects behind, and give the nodes a copy of them")
  private static let undo = Option.flag("undo", help: "Let the downloaded records leave the disk again; nodes may run")

  static let restore: Command = Command(
    "restore", summary: "Restore a cluster from its S3 backup, or check the backup",
    discussion: """
      Restores records at their offsets, topics, settings, users, ACLs and consumer group offsets, and reports up to
      which time the data is complete. The nodes must be stopped, and their directories empty. Restore every node, one
      after the other, before you start any. The nodes take the old cluster's id and objects over. For a drill
      beside a running cluster, add --copy: no later deletion or erasure in a copy reaches the old objects.
      """,
    options: [
      config.spec, check.spec, from.spec, cluster.spec, brokerIDs.spec, allowLoss.spec, readAll.spec, keepExpired.spec,
      copy.spec, allowOpenAccess.spec, SharedOptions.output.spec,
    ] + SharedOptions.cluster,
    examples: [
      Example("streamsocial restore --check", "changes nothing, and the cluster may run"),
      Example("streamsocial restore --config /etc/streamsocial/server.properties", "on each machine"),
      Example("streamsocial restore", "the cluster in ./.streamsocial, whose brokers have lost their data"),
      Example("streamsocial restore --config drill.properties --copy", "nodes with another cluster.id"),
    ]
  ) { arguments in
    let directory = arguments[SharedOptions.dataDirectory]
    var files = try configurations(arguments)
    let lines = arguments[config].isEmpty ? arguments[SharedOptions.brokerProperty] : []
    if !lines.isEmpty, !arguments[check] {
      let owner = FolderOwner(of: directory)
      defer { owner?.handOver() }
      files = try await SharedOptions.clusterOptions(arguments).makeCluster()?.writeSettings() ?? []
    }
    var command = restoreCommand(arguments)
    if files.isEmpty {
      guard arguments[check], !lines.isEmpty else {
        throw UsageError(
          "\(directory) has no cluster. Name a node's settings with --config, or add the bucket's --broker-property "
            + "options, and the --port, --brokers and --secure that `up` had", path: arguments.path)
      }
      command.origin = .bucketAlone
      command.typed += " --broker-property …"
    }
    try command.run(files: files, lines: arguments[check] ? lines : [])
    return .success
  }

  static let download: Command = Command(
    "download", summary: "Download a stopped node's remote segments from S3",
    discussion: """
      Afterwards the node starts without the bucket, and so does Apache Kafka. If it keeps the bucket, the records stay
      on its disk, so you can turn a topic's tiering off without loss. The bucket is not changed.
      """,
    options: [config.spec, undo.spec, SharedOptions.dataDirectory.spec, SharedOptions.output.spec],
    examples: [
      Example("streamsocial log download --config /etc/streamsocial/server.properties", "on each machine"),
      Example("streamsocial log download", "all nodes of the cluster in ./.streamsocial"),
    ]
  ) { arguments in
    let files = try existingConfigurations(arguments)
    var command = bucketCommand(.download, named: "log download", arguments)
    if arguments[undo] { command.flags.insert(.undo) }
    try command.run(files: files)
    return .success
  }

  private static func restoreCommand(_ arguments: Arguments) -> BucketCommand {
    var command = bucketCommand(.restore, named: "restore", arguments)
    for (value, option) in [(BucketCommand.Value.from, from), (.cluster, cluster), (.brokers, brokerIDs)]
    where arguments.has(option) {
      command.values[value] = arguments[option]
      command.typed += " --\(option.spec.name) \(Shell.word(arguments[option]))"
    }
    let flags = [
      (BucketCommand.Flag.allowLoss, allowLoss), (.readAll, readAll), (.keepExpired, keepExpired), (.copy, copy),
      (.allowOpenAccess, allowOpenAccess),
    ]
    for (flag, option) in flags where arguments[option] {
      command.flags.insert(flag)
      command.typed += " \(flag.rawValue)"
    }
    if arguments[check] { command.flags.insert(.check) }
    return command
  }

  private static func bucketCommand(_ kind: BucketCommand.Kind, named name: String, _ arguments: Arguments)
    -> BucketCommand
  {
    var command = BucketCommand(kind)
    command.values[.output] = arguments[SharedOptions.output]
    command.typed = Shell.command(name) + arguments[config].map { " --config \(Shell.word($0))" }.joined()
    guard arguments[config].isEmpty else { return command }
    let directory = arguments[SharedOptions.dataDirectory]
    let options = ClusterPlace.directory(directory).options
    let id = LocalFiles.read("\(directory)/cluster.id") ?? ""
    command.origin = .up(options: options, clusterID: String(id.prefix { !$0.isNewline }))
    command.typed += options
    return command
  }

  /// The settings' files of at least one node.
  static func existingConfigurations(_ arguments: Arguments) throws -> [String] {
    let files = try configurations(arguments)
    guard !files.isEmpty else {
      throw UsageError(
        "\(arguments[SharedOptions.dataDirectory]) has no cluster. Name a node's settings with --config",
        path: arguments.path)
    }
    return files
  }

  private static func configurations(_ arguments: Arguments) throws -> [String] {
    guard arguments[config].isEmpty else { return arguments[config] }
    let directory = arguments[SharedOptions.dataDirectory]
    let nodes = try ClusterDirectory(directory).description()?.nodes ?? []
    return nodes.map { "\(directory)/broker-\($0.id)/server.properties" }
  }
}
