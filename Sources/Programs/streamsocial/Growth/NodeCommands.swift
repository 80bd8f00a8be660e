import ClusterConnection
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Wire

/// What `nodes`, `voters` and `balance` have in common.
struct NodeCommands {
  let arguments: Arguments
  let admin: NodeAdmin
  let place: ClusterPlace

  static let options = SharedOptions.connection + [SharedOptions.output.spec]

  init(_ arguments: Arguments) throws {
    (self.arguments, place) = (arguments, SharedOptions.place(arguments))
    admin = NodeAdmin(servers: try SharedOptions.servers(arguments), timeout: SharedOptions.patience(arguments))
  }

  var isJSON: Bool { arguments[SharedOptions.output] == "json" }

  func show(_ json: JSON, or text: @autoclosure () -> String) { Terminal.print(isJSON ? json.text() : text()) }

  func ids() throws -> [Int32] {
    try arguments.positionals.map { word in
      guard let id = Int32(word), id >= 0 else {
        throw UsageError("ID must be a node's number; got “\(word)”", path: arguments.path)
      }
      return id
    }
  }

  /// The nodes that the arguments name, in their order.
  func named(in report: ClusterReport) throws -> [ClusterReport.Node] {
    try ids().map { id in
      let node = report.nodes.first { $0.id == id }
      guard let node, !node.isRemoved else {
        let why = node == nil ? "" : ", because it was removed"
        throw ClusterError(
          .notPossible, "the cluster has no node \(id)\(why). To see its nodes: \(place.command("nodes list"))")
      }
      return node
    }
  }

  /// The supervisor of the node, if `up` runs it on this machine.
  func supervisor(of id: Int32) -> SupervisorDirectory? {
    guard case .directory(let path) = place, let cluster = try? ClusterDirectory(path).description(),
      cluster.nodes.contains(where: { $0.id == id }), SupervisorDirectory(path).isInUse
    else { return nil }
    return SupervisorDirectory(path)
  }

  /// Asks for reports until `progress` returns nil, and returns the last one. Until then its text is shown: in place on
  /// a terminal, and otherwise every ten seconds.
  @discardableResult
  func wait(
    atMost limit: Duration? = nil, _ progress: (ClusterReport) async throws -> String?
  ) async throws -> ClusterReport {
    var (line, told) = (ProgressLine(), ContinuousClock.now)
    let began = ContinuousClock.now
    defer { line.clear() }
    while true {
      let report = try await admin.report()
      guard let text = try await progress(report) else { return report }
      if let limit, began + limit < .now {
        throw ClusterError(.timeout, "gave up after \(limit.components.seconds) s. \(text)")
      }
      line.show(text)
      if !Terminal.errorIsTerminal, told + .seconds(10) < .now {
        Terminal.printError(text)
        told = .now
      }
      try await Task.sleep(for: began + .seconds(5) > .now ? .milliseconds(50) : .milliseconds(500))
    }
  }

  /// Shows the controller's refusal in its own words, without the error code.
  func refusing<Value>(_ work: () async throws(BrokerError) -> Value) async throws -> Value {
    do throws(BrokerError) { return try await work() } catch {
      guard case .refused(let code, let message) = error, message.hasSuffix("."), code != .clusterAuthorizationFailed
      else { throw error }
      throw ClusterError(code == .requestTimedOut ? .timeout : .refused, message)
    }
  }

  static func list(_ ids: [Int32]) -> String { ids.map { "\($0)" }.joined(separator: ", ") }
}
