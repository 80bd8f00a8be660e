import Libc

extension ClusterDirectory {
  /// Throws if this cluster is stopped, and another directory's brokers would answer in its place. Those of a copy even
  /// have the same cluster id. `allowsUnrelated` accepts brokers that are not known to have this id.
  package func requireOwnPorts(allowsUnrelated: Bool = false) throws(ClusterError) {
    guard let options = try description()?.options else { return }
    func takenPort() -> Int? {
      let isRunning: Bool = options.brokerIDs.contains { lockHolder(ofBroker: $0) != nil }
      return isRunning ? nil : options.brokerIDs.map(options.clientPort(of:)).first(where: Ports.accepts)
    }
    guard let port: Int = takenPort() else { return }
    let owner: PortOwner.Cluster? = PortOwner.cluster(at: port)
    // A broker may have started meanwhile, and `up` listens on each port for a moment to test it.
    guard takenPort() == port else { return }
    let problem: String = "the cluster in \(path) is stopped, and its port \(port) is taken by"
    if let other: String = owner?.directory, resolvedPath(other) != resolvedPath(path) {
      if allowsUnrelated, LocalFiles.read("\(other)/cluster.id") != LocalFiles.read("\(path)/cluster.id") { return }
      let status: String = ClusterPlace.directory(other).command("status")
      throw ClusterError(.environment, "\(problem) the cluster in \(other). If you mean that one, run: \(status)")
    }
    // Somebody may have deleted the lock files of our own brokers.
    if owner.map(\.isSupervised) ?? allowsUnrelated { return }
    throw ClusterError(
      .environment, "\(problem) \(PortOwner.text(port)). If you mean a cluster on that port, use -b 127.0.0.1:\(port)")
  }

  /// Whether `requireOwnPorts` succeeds.
  package var ownsPorts: Bool { (try? requireOwnPorts()) != nil }
}
