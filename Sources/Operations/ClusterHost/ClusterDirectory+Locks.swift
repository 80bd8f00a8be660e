import Libc
import Primitives

/// The lock on a broker's log directory shows whether it runs, also without `up`, as another user, or as Apache Kafka.
extension ClusterDirectory {
  /// The id of the process that has the lock, or 0 if it is not visible here. Nil if nobody has it.
  func lockHolder(ofBroker broker: Int32) -> Int32? {
    Self.lockHolder(of: "\(path)/broker-\(broker)/data") ?? customLogDirectory(of: broker).flatMap(Self.lockHolder)
  }

  /// Throws if brokers that no supervisor can stop are still running after a while.
  /// With a typed throw, the optimizer of Swift 6.3 crashes in the caller.
  package func waitForUnsupervisedBrokers() async throws {
    let brokers: [Int32] = try description()?.options.brokerIDs ?? []
    var holders: [Int32] = []
    // Those of a supervisor that was killed stop by themselves.
    let areStopped: Bool? = try await Waiting.until(.seconds(10)) {
      holders = brokers.compactMap(lockHolder(ofBroker:))
      return holders.isEmpty ? true : nil
    }
    guard areStopped == nil else { return }
    let stop: String = holders.allSatisfy { $0 > 0 } ? ": kill \(holders.map(String.init).joined(separator: " "))" : ""
    throw ClusterError(.notPossible, "brokers in \(path) are running without `up`. Stop them yourself\(stop)")
  }

  /// Nil if the path is in a cluster's data directory, because the files of a copy name the original.
  private func customLogDirectory(of broker: Int32) -> String? {
    let properties: PropertiesFile = PropertiesFile(LocalFiles.read("\(path)/broker-\(broker)/server.properties") ?? "")
    guard let first: Substring = properties["log.dirs"]?.split(separator: ",").first else { return nil }
    let isInCluster: Bool =
      first.hasSuffix("/broker-\(broker)/data") && LocalFiles.exists("\(first)/../../cluster.json")
    return isInCluster ? nil : String(first)
  }

  private static func lockHolder(of logDirectory: String) -> Int32? {
    let file: Int32 = open("\(logDirectory)/.lock", O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return nil }
    defer { close(file) }
    var range: flock = flock()
    range.l_type = Int16(F_WRLCK)
    range.l_whence = Int16(SEEK_SET)
    return fcntl(file, F_GETLK, &range) == 0 && range.l_type != Int16(F_UNLCK) ? max(0, range.l_pid) : nil
  }
}
