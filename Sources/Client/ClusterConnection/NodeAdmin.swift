import KafkaClient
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
  private let timeout: Duration
  private let security: ClientSecurity

  /// `timeout`: how long each call tries again while no broker or no controller answers.
  package init(servers: String, timeout: Duration, security: ClientSecurity = .ofThisProcess) {
    self.servers = [servers]
    self.timeout = timeout
    self.security = security
  }

  /// Throws `unsupported` for Apache Kafka, and for a controller of an older version.
  package func report() async throws(BrokerError) -> ClusterReport {
    let request = ListPartitionReassignmentsRequest.forReport(listsMoves: false)
    let report = try await call { broker throws(BrokerError) in
      let response = try await broker.send(request, timeout: timeout)
      try BrokerError.check(response.errorCode, response.errorMessage)
      return response.report
    }
    guard let report else {
      throw .unsupported(api: "StreamSocial's commands for nodes; its controller is older, or Apache Kafka's")
    }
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
      let results = try await broker.send(request, timeout: timeout).responses
      for result in results { try BrokerError.check(result.errorCode, result.errorMessage) }
    }
  }

  /// Does nothing if the node is a voter already.
  package func addVoter(_ node: ClusterReport.Node, listener name: String) async throws(BrokerError) {
    var listener = AddRaftVoterRequest.Listener()
    listener.name = name
    listener.host = node.controllerHost
    listener.port = node.controllerPort
    var request = AddRaftVoterRequest()
    request.clusterId = nil
    request.timeoutMs = 10_000
    request.voterId = node.id
    request.listeners = [listener]
    try await call { broker throws(BrokerError) in
      let response = try await broker.send(request)
      guard response.errorCode != ErrorCode.duplicateVoter.rawValue else { return }
      try BrokerError.check(response.errorCode, response.errorMessage)
    }
  }

  /// Does nothing if the node is no voter.
  package func removeVoter(_ id: Int32) async throws(BrokerError) {
    var request = RemoveRaftVoterRequest()
    request.clusterId = nil
    request.voterId = id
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
        var request = DescribeConfigsRequest(broker: member.id)
        request.includeSynonyms = true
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
    let deadline = ContinuousClock.now + timeout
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
    connection = new
    servers += others.filter { !servers.contains($0) }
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
