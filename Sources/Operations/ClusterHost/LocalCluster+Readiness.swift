import ClusterConnection
import KafkaClient
import Wire

extension LocalCluster {
  /// Waits until every broker accepts connections, and one of them reaches the controller and knows all brokers.
  func waitUntilWhole() async throws(ClusterError) {
    var expected = brokerIDs
    var lookAt = ContinuousClock.now + .seconds(2)
    var waiting = expected[...]
    let whole = try await Waiting.until(launcher.startLimit) { () async throws(ClusterError) -> Bool? in
      if .now >= lookAt {
        await forgetRemovedNodes()
        lookAt = .now + .seconds(2)
      }
      // A node may learn during its start that it was removed.
      expected = brokerIDs
      waiting = waiting.filter(expected.contains)[...]
      for process in expected.compactMap(managed) {
        if let error = process.earlyEnd, !process.program.isFinished { throw error }
      }
      while let broker = waiting.first {
        guard Ports.accepts(options.clientPort(of: broker)) else { return nil }
        waiting.removeFirst()
      }
      return await knownBrokers() == expected ? true : nil
    }
    guard whole != nil else {
      let missing = expected.filter { processID(of: $0) == nil || !Ports.accepts(options.clientPort(of: $0)) }
      let which =
        missing.isEmpty
        ? "they do not know each other, or have no controller"
        : "no connection to \(missing.map { "broker \($0)" }.joined(separator: ", "))"
      let log = managed(missing.first ?? expected[0]).map { LogTail.of($0.program.logFile) } ?? ""
      throw ClusterError(.timeout, "the brokers did not start in time: \(which)\n\(log)")
    }
  }

  /// A node that was removed while it was down may never learn of it, because it has lost its rights.
  private func forgetRemovedNodes() async {
    guard options.engine == .embedded else { return }
    let report = try? await NodeAdmin(servers: bootstrapServers, timeout: .milliseconds(500)).report()
    for node in report?.nodes ?? [] where node.isRemoved {
      guard let process = managed(node.id) else { continue }
      await ManagedProcess.end([process])
      forget(node.id)
    }
  }

  /// The brokers in the cluster's metadata, if there is an active controller. Empty if no broker answers.
  private func knownBrokers() async -> [Int32] {
    do throws(BrokerError) {
      let connection = try await BrokerConnection.connect(toAnyOf: bootstrapServers, timeout: .seconds(2))
      let brokers = try await connection.clusterState(ofTopics: [], timeout: .seconds(2)).brokers.map(\.id)
      // Ask this last, and only when all brokers are there, because without a controller the broker delays its answer.
      guard Set(brokers).isSuperset(of: brokerIDs), try await connection.activeController(timeout: .seconds(2)) != nil else { return [] }
      return brokers.filter(brokerIDs.contains)
    } catch {
      // A password that was changed from elsewhere must not keep the cluster from starting.
      if case .refused(code: .saslAuthenticationFailed, _) = error { return brokerIDs }
      return []
    }
  }
}
