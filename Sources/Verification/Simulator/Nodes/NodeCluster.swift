import Broker
import Machine
import NodeConfiguration
import Peers
import Primitives
import SimulatedMachine
import Wire

/// Three nodes with the shipped code and those that may join them, each on its own simulated machine, and a machine for
/// clients.
package final class NodeCluster {
  /// The nodes that found the cluster.
  package static let nodeCount = 3
  /// The client id of clients that name no other.
  package static let clientID = "client"

  package let world: SimulatedWorld
  package let hosts: [SimulatedHost]
  package private(set) var nodes: [Node?]
  /// The nodes' logs, the oldest line first. Empty unless `narrates` is true.
  package var story: [String] = []
  /// Why nodes have ended without a request.
  package private(set) var endings: [String] = []
  /// Called when a node has ended, after a failure or a clean shutdown.
  package var nodeEnded: ((_ index: Int, NodeEnd) -> Void)?
  /// For the nodes that start from now on.
  package var bucket: SimulatedBucket?
  let client: SimulatedProcess
  /// What the settings of single nodes have in addition, and the nodes whose settings lack the bucket.
  package var ownSettings: [Int: [String]] = [:]
  var nodesWithoutBucket: Set<Int> = []
  let id: String
  let clientHost: String
  let narrates: Bool
  /// If set, its lines go into another cluster's story, under this name.
  var tellsAs: (name: String, cluster: NodeCluster)?
  /// Lines of `server.properties` for all nodes, in addition to those that identify a node.
  private let settings: String
  /// The `process.roles` of all nodes.
  let roles: [String]
  private let racks: Int
  /// Whether the first node is the only voter in its settings, and whether these name the other controllers by now.
  var founder = (isSingle: false, knowsOthers: true)
  private var channels: [Int: PeerChannel] = [:]

  package init(
    seed: UInt64, narrates: Bool = false, settings: String = "", joiners: [String] = [], racks: Int = 0,
    region: String? = nil, in shared: SimulatedWorld? = nil
  ) throws {
    id = region ?? "simulated"
    clientHost = region.map { "\($0)-apps" } ?? "client"
    roles = Array(repeating: "broker,controller", count: Self.nodeCount) + joiners
    self.racks = racks
    nodes = roles.map { _ in nil }
    world = shared ?? SimulatedWorld(seed: seed)
    self.narrates = narrates
    self.settings = settings
    hosts = (1...roles.count).map { [world] in SimulatedHost("\(region ?? "node")-\($0)", in: world) }
    client = SimulatedHost(clientHost, in: world).start()
  }

  func narrate(_ text: @autoclosure () -> String) {
    if let tellsAs { return tellsAs.cluster.narrate("\(tellsAs.name): \(text())") }
    if narrates { story.append("\(world.time) \(text())") }
  }

  /// Starts a new process for a node, and its machine if it is off.
  package func start(_ index: Int) throws {
    nodes[index] = nil
    let host = hosts[index]
    if !host.disk.exists("/data") { try host.disk.makeDirectory("/data") }
    let process = host.start()
    // A whole world runs on one thread, so the closures below are never called at the same time.
    nonisolated(unsafe) weak let cluster = self
    var machine = process.machine { line in
      cluster?.narrate(line)
    } ended: { end in
      guard let cluster else { return }
      if end != .stopped { cluster.endings.append("node-\(index + 1): \(end)") }
      cluster.nodeEnded?(index, end)
    }
    machine.bucket = nodesWithoutBucket.contains(index) ? nil : bucket
    let node = try Node(try configuration(index), on: machine)
    nodes[index] = node
    try node.start()
  }

  func configuration(_ index: Int) throws -> BrokerConfiguration {
    let name = hosts[index].name
    var lines = settings.split(separator: "\n").map(String.init) + ownSettings[index, default: []]
    if nodesWithoutBucket.contains(index) { lines.removeAll { $0.contains("remote.") } }
    // A scenario states that it wants fsync, so that the others also explore the loss of unsynced records.
    let fsync = "log.flush.interval.messages="
    if !lines.contains(where: { $0.hasPrefix(fsync) }) { lines.append("\(fsync)\(Int64.max)") }
    let listeners = [("broker", "PLAINTEXT://\(name):9092"), ("controller", "CONTROLLER://\(name):9093")]
    let servers = roles.indices.filter { roles[$0] != "broker" }.map { "\(hosts[$0].name):9093" }
    let founders = founder.isSingle ? 1 : Self.nodeCount
    let voters = (1...founders).map { "\($0)@\(hosts[$0 - 1].name):9093" }
    let hasServers = roles.count > founders && (index > 0 || founder.knowsOthers)
    return try BrokerConfiguration(
      parsing: """
        node.id=\(index + 1)
        cluster.id=\(id)
        process.roles=\(roles[index])
        listeners=\(listeners.filter { roles[index].contains($0.0) }.map(\.1).joined(separator: ","))
        \(index < founders ? "controller.quorum.voters=" + voters.joined(separator: ",") : "")
        \(hasServers ? "controller.quorum.bootstrap.servers=" + servers.joined(separator: ",") : "")
        \(racks > 0 ? "broker.rack=rack-\(index % racks)" : "")
        log.dirs=/data
        \(lines.joined(separator: "\n"))
        """, file: name)
  }

  /// Call it when a node's process was killed.
  func forget(_ index: Int) { nodes[index] = nil }

  /// Ends all processes at once.
  package func end() {
    world.end()
    nodes = roles.map { _ in nil }
    channels = [:]
    nodeEnded = nil
    for host in hosts { host.turnEnded = nil }
  }

  // MARK: the client

  /// Sends a request to a broker, and runs the simulation until there is a response or the time is over.
  package func ask<Request: RequestMessage>(
    _ index: Int, _ request: Request, version: Int16, timeout: TimeSpan = .seconds(10)
  ) -> Request.Response? {
    let channel = channels[index] ?? makeChannel(index)
    channels[index] = channel
    var outcome: Result<Request.Response, PeerFailure>?
    channel.send(request, version: version, timeout: timeout) { outcome = $0 }
    world.run(for: timeout + .seconds(1)) { outcome != nil }
    return try? outcome?.get()
  }

  /// Creates a separate connection of a client to a broker. The controllers' port is 9093.
  package func makeChannel(_ index: Int, port: UInt16 = 9092, clientID: String = NodeCluster.clientID) -> PeerChannel {
    PeerChannel(
      client.data, peer: BrokerID(Int32(index + 1)), host: hosts[index].name, port: port, clientId: clientID,
      log: Logger(level: .error, node: 0) { _ in })
  }
}
