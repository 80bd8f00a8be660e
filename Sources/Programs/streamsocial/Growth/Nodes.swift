import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Monitor
import Settings
import Wire

/// `streamsocial nodes …`: the brokers and controllers of a cluster.
enum Nodes {
  static let command: Command = Command(
    "nodes", summary: "List, configure, add, decommission and restart brokers and controllers",
    examples: [
      Example("streamsocial nodes list", "roles, racks and loads"),
      Example("streamsocial nodes remove 2", "decommissions node 2"),
    ],
    subcommands: [list, NodeConfig.command, add, remove, keep, admit, NodeRestart.command, AcceptLoss.command])

  static let ids = Positional("ID", help: "The nodes", repeats: true)

  static let list: Command = Command(
    "list", summary: "List all nodes with their roles and loads", options: NodeCommands.options,
    examples: [Example("streamsocial nodes list", "one line for each node")]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let nodes = try await commands.admin.report().nodes.filter { !$0.isRemoved }
    var table = Table([">ID", "HOST", "RACK", "ROLES", "STATE", ">REPLICAS", ">LEADERS", ">SIZE", ">WRITES/S"])
    for node in nodes {
      let vote = node.isActiveController ? "active controller" : node.isVoter ? "voter" : "standby controller"
      let roles = (node.isBroker ? ["broker"] : []) + (node.isController ? [vote] : [])
      let loads =
        ["\(node.replicas)", "\(node.leaders)"] + [node.bytes, node.bytesPerSecond].map { Text.bytes(Double($0)) }
      let state = node.isOnlyReserved ? "reserved" : node.standing + (node.isLive ? "" : ", down")
      table.add(
        ["\(node.id)", node.host, node.rack ?? "-", roles.joined(separator: ", "), state] + (node.isBroker ? loads : [])
      )
    }
    commands.show(.array(nodes.map(\.json)), or: table.rendered())
    return .success
  }

  static let count = Option.integer("count", in: 1...LocalNode.most, default: 1, help: "How many nodes")
  static let add: Command = Command(
    "add", summary: "Add nodes to the cluster that `up` runs on this machine",
    discussion: "On another machine, use `streamsocial join`.",
    options: [
      count.spec, Join.roles.spec, Join.rack.spec, SharedOptions.dataDirectory.spec, SharedOptions.output.spec,
    ],
    examples: [Example("streamsocial nodes add --count 3", "three more brokers")]
  ) { arguments in
    try await addLocally(arguments[count], roles: arguments[Join.roles], rack: arguments[Join.rack], arguments)
  }

  static func addLocally(_ count: Int, roles: String, rack: String, _ arguments: Arguments) async throws -> ExitCode {
    guard !rack.contains(where: \.isNewline) else { throw UsageError("--rack must be one line", path: arguments.path) }
    let path = arguments[SharedOptions.dataDirectory]
    let ids = try await JSON(parsing: SupervisorDirectory(path).ask("add \(count) \(roles) \(rack)"))
    let added = (ids.array ?? []).compactMap { $0.integer.map(Int32.init) }
    let next = roles == "controller" ? "voters add \(added[0])" : "balance --wait"
    Terminal.print(
      arguments[SharedOptions.output] == "json"
        ? (["added": ids] as JSON).text()
        : "Added \(count == 1 ? "node" : "nodes") \(NodeCommands.list(added)). Next: \(ClusterPlace.directory(path).command(next))"
    )
    if roles != "controller", let founders = try ClusterDirectory(path).description()?.brokerCount, founders < 3 {
      Terminal.printError(
        "Topics keep the number of their replicas. If they need more: \(ClusterPlace.directory(path).command("replicate"))"
      )
    }
    return .success
  }

  static let noWait = Option.flag("no-wait", help: "Return at once. The cluster completes the removal by itself")
  static let fewerRacks = Option.flag(
    "allow-fewer-racks", help: "Even if partitions end up in fewer racks, or on fewer machines")
  static let remove: Command = Command(
    "remove", summary: "Decommission running or dead nodes, reassigning their replicas",
    discussion: """
      First checks that the other brokers can take the replicas. Each node then hands over its replicas, leaves the
      quorum, and stops. Its id is blocked until `nodes admit`. Ctrl-C only stops waiting; `nodes keep` cancels the
      removal.
      """,
    positionals: [ids], options: [noWait.spec, fewerRacks.spec] + NodeCommands.options,
    examples: [Example("streamsocial nodes remove 4 5 6", "three nodes together, so that no replica moves twice")]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let before = try await commands.admin.report()
    let ids = Set(try commands.named(in: before).map(\.id)).sorted()
    if !arguments[fewerRacks] { try await checkRacks(without: ids, before, commands) }
    try await commands.refusing { () throws(BrokerError) in
      try await commands.admin.despiteCanary { () throws(BrokerError) in
        try await commands.admin.set(.draining, of: ids)
      }
    }
    let staying = before.nodes.count { $0.isVoter && !ids.contains($0.id) }
    if staying < min(3, before.nodes.count(where: \.isVoter)) {
      Terminal.printError("Fewer than three voters will remain, so none of them may fail. `voters add` adds one.")
    }
    let names = "\(ids.count == 1 ? "Node" : "Nodes") \(NodeCommands.list(ids))"
    guard !arguments[noWait] else {
      commands.show(["draining": ids.json], or: "\(names): draining. Next: \(commands.place.command("balance"))")
      return .success
    }
    let after = try await commands.wait { report in
      let left = report.nodes.filter { ids.contains($0.id) && !$0.isRemoved }
      guard !left.isEmpty else { return nil }
      guard left.allSatisfy({ $0.standing == NodeStanding.draining.rawValue }) else {
        throw ClusterError(.refused, "somebody has taken the removal back")
      }
      return left.contains { $0.replicas > 0 }
        ? report.sentence : "Waiting for node \(left[0].id) to lose its vote and stop."
    }
    for id in ids { _ = try await commands.supervisor(of: id)?.ask("forget \(id)") }
    let voters = after.nodes.filter(\.isVoter).map(\.id)
    let advice =
      voters.count < before.nodes.count(where: \.isVoter) ? "\n" + Voters.summary(voters, commands.place) : ""
    commands.show(["removed": ids.json, "voters": voters.json], or: "\(names): removed." + advice)
    return .success
  }

  /// Throws if a partition could no longer be in as many racks, or on as many machines, as now.
  private static func checkRacks(without ids: [Int32], _ report: ClusterReport, _ commands: NodeCommands) async throws {
    func racks(_ brokers: [ClusterReport.Node]) -> Int { Set(brokers.map { $0.rack ?? " \($0.id)" }).count }
    func machines(_ brokers: [ClusterReport.Node]) -> Int {
      Set(brokers.map { ClusterReport.machine(ofHost: $0.host) }).count
    }
    let staying = report.nodes.filter { $0.isBroker && !ids.contains($0.id) && $0.standing != "draining" }
    let fresh = report.nodes.filter { ids.contains($0.id) && $0.standing != "draining" }.map(\.id)
    let topics = try await commands.admin.call { broker throws(BrokerError) in try await broker.clusterState().topics }
    // If brokers are missing, the controller says so.
    for topic in topics where topic.name != CanarySettings().topic {
      // A partition that moves has its old and its new replicas.
      let factor = topic.partitions.map(\.replicas.count).min() ?? 0
      for partition in topic.partitions where factor <= staying.count {
        guard let id = fresh.first(where: partition.replicas.contains) else { continue }
        let holders = report.nodes.filter { partition.replicas.contains($0.id) }
        if case let now = min(factor, racks(holders)), now > racks(staying) {
          throw ClusterError(
            .refused,
            "Cannot remove node \(id): \(topic.name) is in \(now) racks, and \(racks(staying)) would remain. Let a broker "
              + "join in its rack first, or add --allow-fewer-racks")
        }
        // With two machines, none may fail anyway.
        if case let now = min(factor, machines(holders.filter(\.isBroker))), now > max(2, machines(staying)) {
          throw ClusterError(
            .refused,
            "Cannot remove node \(id): \(topic.name) is on \(now) machines, and \(machines(staying)) would remain. Let a "
              + "broker join on another machine first, or add --allow-fewer-racks")
        }
      }
    }
  }

  static let keep: Command = Command(
    "keep", summary: "Cancel a decommission that is still in progress", positionals: [ids],
    options: NodeCommands.options,
    examples: [Example("streamsocial nodes keep 4", "node 4 stays, and gets its share again")]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let ids = Set(try commands.named(in: try await commands.admin.report()).map(\.id)).sorted()
    try await commands.refusing { () throws(BrokerError) in try await commands.admin.set(.active, of: ids) }
    commands.show(["kept": ids.json], or: "Kept: \(NodeCommands.list(ids)). Next: \(commands.place.command("balance"))")
    return .success
  }

  static let admit: Command = Command(
    "admit", summary: "Allow the ids of decommissioned nodes to be reused",
    discussion: """
      For ids derived from a pod's index or a disk's number. The removed node's certificate becomes authorized again,
      so do this only if that machine is gone or still yours. Current members are not affected.
      """,
    positionals: [ids], options: NodeCommands.options,
    examples: [Example("streamsocial nodes admit 4", "a new node 4 may start, with an empty log.dirs")]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let ids = Set(try commands.ids()).sorted()
    let nodes = try await commands.admin.report().nodes
    var orders: [Int32: String] = [:]
    for id in ids {
      let node = nodes.first { $0.id == id }
      if node?.standing == NodeStanding.draining.rawValue {
        throw ClusterError(
          .refused, "node \(id) is being removed. To keep it: \(commands.place.command("nodes keep \(id)"))")
      }
      orders[id] = node.map { $0.isRemoved ? NodeSettings.readmitted : nil } ?? NodeStanding.joining.rawValue
    }
    let admitted = orders.keys.sorted()
    if !admitted.isEmpty {
      try await commands.refusing { () throws(BrokerError) in
        try await commands.admin.alter(admitted.map { (NodeSettings.standing(of: $0), orders[$0]) })
      }
    }
    commands.show(
      ["admitted": admitted.json],
      or: admitted.isEmpty
        ? "Nothing changed: the cluster has \(ids.count == 1 ? "this node" : "these nodes") already."
        : "Admitted: \(NodeCommands.list(admitted)). Next: start each with an empty log.dirs, and run \(commands.place.command("balance --wait"))"
    )
    return .success
  }
}
