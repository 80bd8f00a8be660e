import Primitives
import Settings
import Wire

/// Administration of a cluster's nodes, voters and balancer. Apart from the voters, only our own controllers offer it.
///
/// It remembers all brokers, and turns to another one if its own restarts or leaves. Use it from one task.
package final class NodeAdmin {
  private var servers: [String]
  private var connection: BrokerConnection?
  private var hasConnected = false
  private let patience: Duration
  private let security: ClientSecurity

  /// `patience`: how long each call tries again while no broker or no controller answers.
  package init(servers: String, patience: Duration, security: ClientSecurity = .ofThisProcess) {
    (self.servers, self.patience, self.security) = ([servers], patience, security)
  }

  /// Throws `unsupported` for Apache Kafka, and for a controller of an older version.
  package func report() async throws(BrokerError) -> ClusterReport {
    guard let report = try await call({ broker throws(BrokerError) in try await broker.report(timeout: patience) })
    else { throw .unsupported(api: "StreamSocial's commands for nodes; its controller is older, or Apache Kafka's") }
    return report
  }

  /// Admits a node under an id that was never used, and returns the id.
  package func reserveID(_ wanted: Int32? = nil) async throws(BrokerError) -> Int32 {
    while true {
      let nodes = try await report().nodes
      // An earlier attempt has reserved the id, and its node never came.
      if let node = nodes.first(where: { $0.id == wanted }), node.isOnlyReserved { return node.id }
      let id = wanted ?? (nodes.map(\.id).max() ?? 0) &+ 1
      do throws(BrokerError) {
        try await set(.joining, of: [id])
        return id
      } catch {
        guard wanted == nil, case .refused(.duplicateResource, _) = error else { throw error }
      }
    }
  }

  package func set(_ standing: NodeStanding, of ids: [Int32]) async throws(BrokerError) {
    try await alter(ids.map { (NodeSettings.standing(of: $0), standing.rawValue) })
  }

  /// Tells a node to restart. Throws NOT_ENOUGH_REPLICAS while the cluster cannot spare it, and POLICY_VIOLATION if it
  /// never can.
  package func restart(_ node: ClusterReport.Node, isExternal: Bool, allowsOutage: Bool, onlyChecks: Bool)
    async throws(BrokerError)
  {
    let order =
      "\(node.incarnation)" + (isExternal ? NodeSettings.isExternal : "")
      + (allowsOutage ? NodeSettings.allowsOutage : "")
    try await alter([(NodeSettings.restart.name, order)], onlyChecks: onlyChecks)
  }

  /// Changes the settings of one broker, or those for all. Nil removes one.
  package func alter(_ settings: [(name: String, value: String?)], of broker: Int32? = nil, onlyChecks: Bool = false)
    async throws(BrokerError)
  {
    var request = IncrementalAlterConfigsRequest(type: 4, name: broker.map { "\($0)" } ?? "", settings)
    request.validateOnly = onlyChecks
    try await call { broker throws(BrokerError) in
      let results = try await broker.send(request, timeout: patience).responses
      for result in results { try BrokerError.check(result.errorCode, result.errorMessage) }
    }
  }

  /// Does nothing if the node is a voter already.
  package func addVoter(_ node: ClusterReport.Node, listener name: String) async throws(BrokerError) {
    var (request, listener) = (AddRaftVoterRequest(), AddRaftVoterRequest.Listener())
    (listener.name, listener.host, listener.port) = (name, node.controllerHost, node.controllerPort)
    (request.clusterId, request.timeoutMs, request.voterId, request.listeners) = (nil, 10_000, node.id, [listener])
    try await call { broker throws(BrokerError) in
      let response = try await broker.send(request)
      guard response.errorCode != ErrorCode.duplicateVoter.rawValue else { return }
      try BrokerError.check(response.errorCode, response.errorMessage)
    }
  }

  /// Does nothing if the node is no voter.
  package func removeVoter(_ id: Int32) async throws(BrokerError) {
    var request = RemoveRaftVoterRequest()
    (request.clusterId, request.voterId) = (nil, id)
    try await call { broker throws(BrokerError) in
      let response = try await broker.send(request)
      guard response.errorCode != ErrorCode.voterNotFound.rawValue else { return }
      try BrokerError.check(response.errorCode, response.errorMessage)
    }
  }

  /// The files of the running brokers, that of the connected one first. Never empty.
  ///
  /// - Parameter also: the settings whose defaults are needed, too.
  package func filesOfBrokers(also: Set<String>, most: Int = .max) async throws(BrokerError) -> [BrokerFile] {
    try await call { broker throws(BrokerError) in
      let all = try await broker.clusterState(ofTopics: []).brokers
      guard !all.isEmpty else { throw .refused(code: .brokerNotAvailable, message: "no broker is running") }
      let members = all.filter { $0.address == broker.address } + all.filter { $0.address != broker.address }
      var files: [BrokerFile] = []
      for member in members.prefix(most) {
        var (request, resource) = (DescribeConfigsRequest(), DescribeConfigsRequest.DescribeConfigsResource())
        (resource.resourceType, resource.resourceName, resource.configurationKeys) = (4, "\(member.id)", nil)
        (request.resources, request.includeSynonyms) = ([resource], true)
        request.wantsFileLogins = true
        var file = BrokerFile(address: member.address)
        for result in try await broker.connect(to: member.address).send(request).results {
          try BrokerError.check(result.errorCode, result.errorMessage)
          for row in result.configs {
            let stated = row.synonyms.first { $0.source == SettingSources.Source.file.rawValue }
            if stated != nil || also.contains(row.name) { file.settings[row.name] = .some(stated?.value ?? row.value) }
            file.logins[row.name] = row.fileLogin
          }
        }
        files.append(file)
      }
      return files
    }
  }

  /// Does `work` on a connection to any broker.
  package func call<Value>(
    _ work: (BrokerConnection) async throws(BrokerError) -> Value
  ) async throws(BrokerError) -> Value {
    let deadline = ContinuousClock.now + patience
    while true {
      do throws(BrokerError) { return try await work(try await connected()) } catch {
        if case .refused(let code, _) = error, code != .notController, code != .requestTimedOut { throw error }
        connection = nil
        guard hasConnected, error.maySoonPass, ContinuousClock.now < deadline else { throw error }
        do { try await Task.sleep(for: .milliseconds(50)) } catch { throw .cancelled }
      }
    }
  }

  private func connected() async throws(BrokerError) -> BrokerConnection {
    if let connection { return connection }
    let new = try await BrokerConnection.connect(
      toAnyOf: servers.joined(separator: ","), clientID: "streamsocial-admin", security: security)
    hasConnected = true
    let others = try await new.clusterState(ofTopics: [], timeout: .seconds(5)).brokers.map { "\($0.address)" }
    (connection, servers) = (new, servers + others.filter { !servers.contains($0) })
    return new
  }
}

/// What a broker reveals of its `server.properties`.
package struct BrokerFile: Sendable {
  /// Where this client reaches the broker.
  package let address: ServerAddress
  /// The value of a secret is nil.
  package var settings: [String: String?] = [:]
  /// By the name of their setting. Brokers of older versions have none.
  package var logins: [String: FileLogin] = [:]

  package init(address: ServerAddress) { self.address = address }
}

extension ClusterReport {
  package var controllerAddresses: [ServerAddress] {
    nodes.filter { $0.controllerPort > 0 }.map { ServerAddress(host: $0.controllerHost, port: $0.controllerPort) }
  }
}

extension ClusterReport.Node {
  package var isOnlyReserved: Bool { standing == NodeStanding.joining.rawValue && !isBroker && !isController }
  package var isRemoved: Bool { standing == NodeStanding.removed.rawValue }
}

extension BrokerConnection {
  /// Nil if the controller makes no reports.
  package func report(timeout: Duration) async throws(BrokerError) -> ClusterReport? {
    var request = ListPartitionReassignmentsRequest()
    (request.timeoutMs, request.topics, request.wantsReport) = (5000, [], true)
    let response = try await send(request, timeout: timeout)
    try BrokerError.check(response.errorCode, response.errorMessage)
    return response.report
  }
}
