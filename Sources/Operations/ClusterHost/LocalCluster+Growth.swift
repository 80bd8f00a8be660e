import ClusterConnection
import JSON
import KafkaClient

/// Nodes that come and go while the cluster runs.
extension LocalCluster {
  /// Admits and starts more nodes, and returns their ids when they accept connections. Without `rack`, each goes to the
  /// rack with the fewest nodes, if there are racks.
  public func addNodes(_ count: Int, roles: LocalNode.Roles = .broker, rack: String? = nil) async throws(ClusterError)
    -> [Int32]
  {
    guard options.engine == .embedded else { throw ClusterError(.notPossible, "only our own brokers can be added") }
    guard count > 0, options.nodes.count + count <= LocalNode.most else {
      throw ClusterError(.notPossible, "at most \(LocalNode.most) nodes can run on one machine")
    }
    let admin = NodeAdmin(servers: bootstrapServers, timeout: .seconds(30))
    var ids: [Int32] = []
    // All ids first, so that the balancer waits for all of the nodes.
    for _ in 0..<count {
      do { ids.append(try await admin.reserveID()) } catch { throw ClusterError(.refused, "\(error)") }
    }
    guard ids.allSatisfy(LocalNode.ids.contains) else {
      throw ClusterError(
        .notPossible, "the next free id, \(ids[0]), is too high for a node on this machine; use `join`")
    }
    try checkPorts(of: ids)
    let (security, say) = state.withLock { ($0.security, $0.care.say) }
    for id in ids {
      try security?.provideCertificate(of: id, options, say: say)
      try change { nodes in
        let racks = Dictionary(grouping: nodes.filter { $0.roles != .controller }.compactMap(\.rack)) { $0 }
        let emptiest = racks.min { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.key
        nodes.append(LocalNode(id: id, roles: roles, rack: rack ?? emptiest))
      }
    }
    let processes = ids.map(manage)
    for process in processes { try await process.launch() }
    for process in processes { try await process.waitUntilUp() }
    return ids
  }

  /// The node was removed from the cluster. Its folder stays.
  func forget(_ id: Int32) {
    let say = state.withLock { $0.care.say }
    do { try change { $0.removeAll { $0.id == id } } } catch { say("\(error)") }
    if state.withLock({ $0.brokers.removeValue(forKey: id) }) != nil { say("node \(id) is removed") }
  }

  private func change(_ edit: (inout [LocalNode]) -> Void) throws(ClusterError) {
    try layout.withLock { options throws(ClusterError) in
      var nodes = options.nodes
      edit(&nodes)
      options.presentNodes = nodes.sorted { $0.id < $1.id }
      _ = try ClusterDirectory(options.dataDirectory).claim(
        for: options, servesMetrics: launcher.servesMetrics(options))
    }
  }

  /// Executes one of these lines from the control socket, or returns nil:
  ///
  /// - `add COUNT ROLES [RACK]`. The answer is a JSON array of the ids.
  /// - `promote ID`: from its next start on, the broker is a controller, too.
  /// - `forget ID`: the cluster has removed the node, which may be dead.
  func changeNodes(_ line: String) async throws(ClusterError) -> String? {
    let words = line.split(separator: " ", maxSplits: 3).map(String.init)
    guard words.count > 1, let number = Int32(words[1]) else { return nil }
    switch words[0] {
    case "add":
      guard words.count > 2, let roles = LocalNode.Roles(rawValue: words[2]) else { return nil }
      return try await addNodes(Int(number), roles: roles, rack: words.dropFirst(3).first).json.text()
    case "promote":
      let program = try process(number).program
      try change { nodes in
        for index in nodes.indices where nodes[index].id == number { nodes[index].roles = .both }
      }
      try await program.prepare()
    case "forget":
      if let process = managed(number) { await ManagedProcess.end([process]) }
      forget(number)
    default: return nil
    }
    return "ok"
  }
}
