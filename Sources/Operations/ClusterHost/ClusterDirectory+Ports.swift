import Libc

extension ClusterDirectory {
  /// Throws if this cluster is stopped, and another directory's brokers would answer in its place. Those of a copy even
  /// have the same cluster id. `allowsUnrelated` accepts brokers with another id.
  package func requireOwnPorts(allowsUnrelated: Bool = false) throws(ClusterError) {
    guard let options = try description()?.options else { return }
    let ports: [Int] = options.brokerIDs.map(options.clientPort(of:))
    // Testing the lock holds it for a moment, which would make a starting `up` fail. No broker listens at that time.
    guard ports.contains(where: PortOwner.hasListener), !SupervisorDirectory(path).isInUse else { return }
    for port: Int in ports {
      guard let other: String = PortOwner.cluster(at: port), resolvedPath(other) != resolvedPath(path) else { continue }
      if allowsUnrelated, LocalFiles.read("\(other)/cluster.id") != LocalFiles.read("\(path)/cluster.id") { return }
      throw ClusterError(
        .environment,
        "the cluster in \(path) is stopped, and its port \(port) is taken by the cluster in \(other). "
          + "If you mean that one, run: \(ClusterPlace.directory(other).command("status"))")
    }
  }
}
