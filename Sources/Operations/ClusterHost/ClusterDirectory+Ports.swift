import Libc

extension ClusterDirectory {
  /// Throws if this cluster is stopped, and another directory's brokers would answer in its place. Those of a copy even
  /// have the same cluster id. `allowsUnrelated` accepts brokers that are not known to have this id.
  package func requireOwnPorts(allowsUnrelated: Bool = false) throws(ClusterError) {
    guard let options = try description()?.options, !options.brokerIDs.contains(where: isRunning),
      let port: Int = options.brokerIDs.map(options.clientPort(of:)).first(where: Ports.accepts),
      // Testing this lock holds it for a moment, which would make a starting `up` fail. No broker listens at that time.
      !SupervisorDirectory(path).isInUse
    else { return }
    let problem: String = "the cluster in \(path) is stopped, and its port \(port) is taken by"
    guard let other: String = PortOwner.cluster(at: port) else {
      if allowsUnrelated { return }
      throw ClusterError(
        .environment, "\(problem) \(PortOwner.text(port)). If you mean a cluster on that port, use -b 127.0.0.1:\(port)")
    }
    if resolvedPath(other) == resolvedPath(path) { return }
    if allowsUnrelated, LocalFiles.read("\(other)/cluster.id") != LocalFiles.read("\(path)/cluster.id") { return }
    throw ClusterError(
      .environment,
      "\(problem) the cluster in \(other). If you mean that one, run: \(ClusterPlace.directory(other).command("status"))")
  }

  /// Whether a broker has locked its log directory. It may have been started without `up`.
  private func isRunning(broker: Int32) -> Bool {
    let file: Int32 = open("\(path)/broker-\(broker)/data/.lock", O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return false }
    defer { close(file) }
    var range: flock = flock()
    range.l_type = Int16(F_WRLCK)
    range.l_whence = Int16(SEEK_SET)
    return fcntl(file, F_GETLK, &range) == 0 && range.l_type != Int16(F_UNLCK)
  }
}
