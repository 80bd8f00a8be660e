import ClusterConnection
import ClusterHost
import ClusterQueries
import CommandLineTool
import JSON
import KafkaClient
import Monitor
import Primitives
import Redundancy
import Wire

/// `streamsocial replicate`: carries out a `ReplicationPlan`.
struct Replicate {
  let commands: NodeCommands
  let cluster: RemoteCluster
  let plan: ReplicationPlan

  static let factor = Option.integer(
    "factor", "N", in: 1...100, default: 3, showsDefault: false,
    help: "The replication factor (default: 3, or the number of brokers if that is less)")
  static let dryRun = Option.flag("dry-run", help: "Only show what would change")

  static let command: Command = Command(
    "replicate", summary: "Increase the replication factor of topics",
    discussion: """
      Adds replicas while clients write, waits until they are in sync, and then raises min.insync.replicas to half of
      them, rounded up. Without names, it does this for all topics, also internal ones, and for topics that are created
      later. It never removes a replica. After an interruption, run it again.
      """,
    positionals: [Positional("TOPIC", help: "Only these topics", kind: .topic, optional: true, repeats: true)],
    options: [factor.spec, dryRun.spec] + NodeCommands.options,
    examples: [
      Example("streamsocial replicate", "replication factor 3 and min.insync.replicas=2 for all topics"),
      Example("streamsocial replicate payments --factor 5 --dry-run", "what five replicas of one topic would take"),
    ]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let report = try await commands.admin.report()
    let cluster = RemoteCluster(
      servers: try SharedOptions.servers(arguments), timeout: SharedOptions.patience(arguments))
    let before = try await layout(of: cluster)
    if let unknown = arguments.positionals.first(where: { name in !before.topics.contains { $0.name == name } }) {
      throw ClusterError(.notPossible, "there is no topic “\(unknown)”. See: \(commands.place.command("topics list"))")
    }
    if !arguments.has(factor), before.takers.count < 3 { try checkBrokers(report) }
    let plan = ReplicationPlan(
      for: before, factor: arguments.has(factor) ? arguments[factor] : nil, names: Set(arguments.positionals))
    try await Replicate(commands: commands, cluster: cluster, plan: plan).run(from: before, report)
    return .success
  }

  /// The default factor must not be small only because a broker is down.
  private static func checkBrokers(_ report: ClusterReport) throws {
    if let down = report.nodes.first(where: { $0.isBroker && !$0.isLive }) {
      throw ClusterError(.notPossible, "broker \(down.id) is down. Start it first")
    }
    guard report.nodes.count(where: \.isBroker) > 1 else {
      throw ClusterError(.notPossible, "the cluster has only one broker. Add more with `join` or `nodes add` first")
    }
  }

  private static func layout(of cluster: RemoteCluster) async throws -> ClusterLayout {
    let layout = try await cluster.ask { access -> ClusterLayout? in
      let metadata = try access.ask(ClusterLayout.metadataRequest)
      let settings = try access.ask(ClusterLayout.settingsRequest(after: metadata))
      let moves = try access.ask(ClusterLayout.movesRequest)
      try QueryError.check(moves.errorCode, moves.errorMessage ?? "")
      return ClusterLayout(metadata, settings, moves)
    }
    guard let layout else {
      throw ClusterError(.notPossible, "the controller runs an older version. Upgrade all nodes first")
    }
    return layout
  }

  private func run(from before: ClusterLayout, _ report: ClusterReport) async throws {
    if case .blocked(let reason) = plan.next(in: before) { throw ClusterError(.notPossible, reason) }
    let weak = plan.weakTopics(in: before)
    let bytes = try await checkRoom(for: plan.additions(in: before), report)
    let isDry = commands.arguments[Self.dryRun]
    if !commands.isJSON, !weak.isEmpty {
      Terminal.print("\(table(weak))\n\nAbout \(Text.bytes(Double(bytes))) must be copied.")
    }
    let after = isDry ? before : try await carryOut()
    let reserve = Reserve(after)
    commands.show(
      [
        "factor": plan.factor.json, "min_insync_replicas": plan.minInSync.json, "topics": weak.map(\.name).json,
        "bytes": bytes.json, "dry_run": isDry.json, "failures_tolerated": reserve.failures.json,
      ], or: isDry ? "Nothing was changed." : result(after) + "\n" + verdict(reserve, report))
  }

  /// Returns the final layout.
  private func carryOut() async throws -> ClusterLayout {
    var layout = ClusterLayout()
    var lastProgress = ContinuousClock.now
    try await commands.wait { report in
      layout = try await Self.layout(of: cluster)
      switch plan.next(in: layout) {
      case .done: return nil
      case .blocked(let reason):
        guard lastProgress + SharedOptions.patience(commands.arguments) < .now else { return "Waiting: \(reason)." }
        throw ClusterError(.timeout, "\(reason). Start the missing brokers, and run this command again")
      case .change(let changes): try await change(changes)
      case .add(let additions): try await add(additions)
      case .wait(let count) where report.movesLeft == 0:
        return "\(Text.grouped(count)) partitions have replicas that are not in sync. \(report.sentence)"
      case .wait: break
      }
      lastProgress = .now
      return report.movesLeft > 0 ? report.sentence : "Changing the topics."
    }
    return layout
  }

  private func change(_ changes: [ReplicationPlan.Change]) async throws {
    try await cluster.ask { access in
      for result in try access.ask(ReplicationPlan.Change.request(for: changes)).responses {
        try Self.check(result.errorCode, result.errorMessage)
      }
    }
  }

  private func add(_ additions: [ReplicationPlan.Addition]) async throws {
    try await cluster.ask { access in
      let response = try access.ask(ReplicationPlan.Addition.request(for: additions))
      try Self.check(response.errorCode, response.errorMessage)
      // If the balancer has just moved a partition, its addition is refused, and the next step makes a new one.
      for result in response.responses.flatMap(\.partitions)
      where result.errorCode != ErrorCode.invalidReplicaAssignment.rawValue {
        try Self.check(result.errorCode, result.errorMessage)
      }
    }
  }

  /// Somebody may have deleted a topic meanwhile.
  private static func check(_ code: Int16, _ message: String?) throws {
    try QueryError.check(code, message ?? "", harmless: [.unknownTopicOrPartition])
  }

  /// Returns the bytes to copy. Throws if they would fill a disk, because its broker would end.
  private func checkRoom(for additions: [ReplicationPlan.Addition], _ report: ClusterReport) async throws -> Int64 {
    let sizes = try await cluster.ask(about: .allTopics) { $0.reports.leaderSizes() }
    var needed: [Int32: Int64] = [:]
    for addition in additions {
      let bytes = sizes[TopicPartition(addition.topic, PartitionID(addition.partition))] ?? 0
      for id in addition.added { needed[id, default: 0] += bytes }
    }
    for node in report.nodes where node.diskBytes > 0 {
      guard let bytes = needed[node.id], bytes > node.freeBytes / 10 * 9 else { continue }
      throw ClusterError(
        .refused,
        "broker \(node.id) would get \(Text.bytes(Double(bytes))), and has \(Text.bytes(Double(node.freeBytes))) free. "
          + "Enlarge its disk, add brokers, or name fewer topics")
    }
    return needed.values.reduce(0, +)
  }

  // MARK: - Text

  private func table(_ topics: [ClusterLayout.Topic]) -> String {
    func change(_ old: Int, _ new: Int) -> String { old < new ? "\(old) → \(new)" : "\(old)" }
    var table = Table(["TOPIC", ">PARTITIONS", ">REPLICAS", ">MIN IN SYNC"])
    for topic in topics {
      table.add([
        topic.name, "\(topic.partitions.count)", change(topic.factor, plan.factor),
        change(min(topic.minInSync ?? 1, topic.factor), plan.minInSync),
      ])
    }
    return table.rendered()
  }

  private func result(_ layout: ClusterLayout) -> String {
    let state = "at least \(plan.factor) \(plan.factor == 1 ? "replica" : "replicas") in sync"
    guard plan.names.isEmpty else { return "Each partition of these topics has \(state)." }
    let topics = layout.topics.count == 1 ? "topic" : "\(layout.topics.count) topics"
    return "Each partition of the \(topics) that this client sees has \(state). "
      + "New topics get \(layout.defaults.factor)."
  }

  private func verdict(_ reserve: Reserve, _ report: ClusterReport) -> String {
    if let failures = reserve.failures, failures > 0 {
      return "Any \(failures == 1 ? "one node" : "\(failures) nodes") may fail now."
    }
    guard report.nodes.count(where: \.isVoter) < 3 else {
      return "The cluster tolerates no failure yet. To see why: \(commands.place.command("status"))"
    }
    let id = report.nodes.first { $0.isController && !$0.isVoter }.map { "\($0.id)" } ?? "ID"
    return
      "The cluster tolerates no failure until it has three voters. Next: \(commands.place.command("voters add \(id)"))"
  }
}
