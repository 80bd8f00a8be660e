import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Monitor
import Settings
import Wire

/// `streamsocial nodes restart`: one node after the other, each only when the cluster can spare it.
struct NodeRestart {
  let commands: NodeCommands
  var script: String?
  var allowsOutage = false
  var limit = Duration.seconds(600)

  static let run = Option.text(
    "run", "COMMAND", help: "A shell command that restarts the node {id} on {host} (default: each node restarts itself)"
  )
  static let outage = Option.flag(
    "allow-outage", help: "Continue even if a topic or the quorum has too few replicas to stay available")
  static let timeout = Option.seconds(
    "wait-limit", default: 600, help: "How long each node may take to be back in sync")

  static let command: Command = Command(
    "restart", summary: "Perform a rolling restart of all nodes, or of the named ones",
    discussion: """
      A node stops only if its partitions keep min.insync.replicas and the quorum keeps its majority. The active
      controller goes last. A node reloads its binary and configuration, so this also completes a rolling upgrade.
      """,
    positionals: [Positional("ID", help: "The nodes (default: all that run)", optional: true, repeats: true)],
    options: [run.spec, outage.spec, timeout.spec] + NodeCommands.options,
    examples: [
      Example("streamsocial nodes restart", "all nodes"),
      Example(
        "streamsocial nodes restart --run 'ssh {host} systemctl restart streamsocial'", "by their service manager"),
    ]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let restart = NodeRestart(
      commands: commands, script: arguments.has(run) ? arguments[run] : nil, allowsOutage: arguments[outage],
      limit: .seconds(arguments[timeout]))
    let report = try await commands.admin.report()
    let nodes = arguments.positionals.isEmpty ? report.nodes.filter(\.isLive) : try commands.named(in: report)
    let done = try await restart.restart(nodes)
    let promise = restart.allowsOutage ? "" : " No partition fell below min.insync.replicas."
    commands.show(
      ["restarted": done.json], or: "\(done.count) \(done.count == 1 ? "node" : "nodes") restarted." + promise)
    return .success
  }

  /// Returns the ids in the order of their restarts.
  func restart(_ nodes: [ClusterReport.Node]) async throws -> [Int32] {
    for node in nodes {
      guard node.isLive else { throw ClusterError(.notPossible, "node \(node.id) is down. Start it first") }
      _ = try await obstacle(to: node, onlyChecks: true)
    }
    var (left, done): (Set<Int32>, [Int32]) = (Set(nodes.map(\.id)), [])
    let count = left.count
    while !left.isEmpty {
      let candidates = try await commands.admin.report().nodes.filter { left.contains($0.id) }
      guard let node = try await next(of: candidates) else { break }
      try await restart(node, "Node \(node.id) (\(done.count + 1) of \(count))")
      left.remove(node.id)
      done.append(node.id)
    }
    try await commands.admin.alter([(NodeSettings.restart.name, nil)])
    return done
  }

  /// A node that need not wait goes first, because it may still have its turn from an interrupted run.
  private func next(of nodes: [ClusterReport.Node]) async throws -> ClusterReport.Node? {
    let first = nodes.filter { !$0.isActiveController }
    for node in first where try await obstacle(to: node, onlyChecks: true) == nil { return node }
    return first.first ?? nodes.first
  }

  private func restart(_ node: ClusterReport.Node, _ name: String) async throws {
    func present(in report: ClusterReport) -> ClusterReport.Node? {
      report.nodes.first { $0.id == node.id && !$0.isRemoved }
    }
    try await commands.wait(atMost: limit) { report in
      guard present(in: report)?.incarnation == node.incarnation else { return nil }
      if let reason = try await obstacle(to: node, onlyChecks: false) {
        return "\(name) cannot stop yet: \(reason)."
      }
      if let script { try await execute(script, for: node) }
      return nil
    }
    try await commands.wait(atMost: limit) { report in
      guard let now = present(in: report) else { return nil }
      guard now.isLive, now.incarnation != node.incarnation else { return "\(name) is not back yet." }
      return now.replicasBehind > 0 ? "\(name) has \(now.replicasBehind) replicas that are not in sync yet." : nil
    }
  }

  /// Why the node must wait. Nil if it may restart; unless `onlyChecks`, it is then its turn.
  private func obstacle(to node: ClusterReport.Node, onlyChecks: Bool) async throws -> String? {
    do throws(BrokerError) {
      try await commands.admin.despiteCanary { () throws(BrokerError) in
        try await commands.admin.restart(
          node, isExternal: script != nil, allowsOutage: allowsOutage, onlyChecks: onlyChecks)
      }
      return nil
    } catch {
      switch error {
      case .refused(.notEnoughReplicas, let reason): return reason
      // It has just restarted.
      case .refused(.brokerIdNotRegistered, _): return "its registration is changing"
      case .refused(.policyViolation, let reason):
        throw ClusterError(
          .refused,
          "cannot restart node \(node.id) without an outage: \(reason). To accept that: "
            + commands.place.command("nodes restart \(node.id) --allow-outage"))
      default: throw error
      }
    }
  }

  private func execute(_ script: String, for node: ClusterReport.Node) async throws {
    let line = script.replacing("{id}", with: "\(node.id)").replacing("{host}", with: Shell.word(node.host))
    let process = try ChildProcess(ChildProcess.Command("/bin/sh", ["-c", line], outputFile: "/dev/stderr"))
    let exit = try await process.ended(within: limit)
    guard exit == .code(0) else {
      try? await commands.admin.alter([(NodeSettings.restart.name, nil)])
      throw ClusterError(
        .environment, "`\(line)` \(exit.map { "failed: \($0)" } ?? "did not end"). No other node was touched")
    }
  }
}
