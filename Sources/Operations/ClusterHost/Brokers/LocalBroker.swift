import JSON

/// A broker's process on this machine, as its supervisor reports it.
public struct LocalBroker: Sendable, Equatable {
  public var id: Int32
  /// Nil if it does not run.
  public var processID: Int32?
  /// `running`, `starting`, `paused` or `stopped`.
  public var state: String
  /// The port for clients, on loopback.
  public var port: Int
  /// The URL of its `/metrics`. Nil if there is none.
  public var metricsURL: String?
  /// How its last process ended: true after a clean shutdown, otherwise false. Nil if it runs, or if this is unknown.
  public var endedInOrder: Bool?

  /// The brokers of the cluster in a data directory. The locks on their logs show which run without the supervisor.
  public static func all(in path: String) async throws(ClusterError) -> [LocalBroker] {
    guard let description = try ClusterDirectory(path).description() else {
      throw ClusterError(
        .notPossible,
        "there is no cluster in \(path); start one with: \(ClusterPlace.directory(path).command("up"))")
    }
    let answer = try? await JSON(parsing: SupervisorDirectory(path).ask("processes"))
    return description.options.brokerIDs.map { id in
      let entry = answer?.array?.first { $0["id"] == id.json }
      if entry?["pid"]?.integer == nil, let holder = ClusterDirectory(path).lockHolder(ofBroker: id) {
        // A supervisor takes commands only after its start.
        let state: String = answer == nil && SupervisorDirectory(path).isInUse ? "starting" : "running"
        return LocalBroker(
          id: id, processID: holder > 0 ? holder : nil, state: state, port: description.options.clientPort(of: id),
          metricsURL: description.metricsURL(of: id))
      }
      return LocalBroker(
        id: id, processID: entry?["pid"]?.integer.map(Int32.init(truncatingIfNeeded:)),
        state: entry?["state"]?.string ?? "stopped",
        port: entry?["port"]?.integer ?? description.options.clientPort(of: id),
        metricsURL: description.metricsURL(of: id), endedInOrder: entry?["ended_in_order"]?.bool)
    }
  }
}

extension LocalBroker: JSONConvertible {
  /// Its entry in the supervisor's answer to `processes`.
  public var json: JSON {
    ["id": id.json, "pid": processID.json, "state": state.json, "port": port.json, "ended_in_order": endedInOrder.json]
  }
}
