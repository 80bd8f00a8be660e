import JSON

/// What is known about a cluster on this machine without asking its brokers.
public enum ClusterInspection {
  /// The brokers of the cluster in a data directory and the states of their processes, from the supervisor.
  public static func brokers(ofDirectory path: String) async throws(ClusterError) -> [ClusterStatus.Broker] {
    guard let description = try ClusterDirectory(path).description() else {
      throw ClusterError(
        .notPossible,
        "there is no cluster in \(path); start one with: \(ClusterPlace.directory(path).command("up"))")
    }
    var options = ClusterOptions()
    options.brokerCount = description.brokerCount
    options.portBase = description.portBase
    let processes = await processes(path)
    return options.brokerIDs.map { id in
      var broker =
        processes.first { $0.id == id }
        ?? ClusterStatus.Broker(id: id, state: "stopped", host: "127.0.0.1", port: options.clientPort(of: id))
      broker.metricsURL = description.metricsURL(of: id)
      return broker
    }
  }

  private static func processes(_ path: String) async -> [ClusterStatus.Broker] {
    guard let answer = try? await SupervisorDirectory(path).ask("processes"), let json = try? JSON(parsing: answer)
    else { return [] }
    return (json.array ?? []).compactMap { entry in
      guard let id = entry["id"]?.integer, let state = entry["state"]?.string, let port = entry["port"]?.integer
      else { return nil }
      var broker = ClusterStatus.Broker(
        id: Int32(truncatingIfNeeded: id), processID: entry["pid"]?.integer.map { Int32(truncatingIfNeeded: $0) },
        state: state, host: "127.0.0.1", port: port)
      broker.endedInOrder = entry["ended_in_order"]?.bool
      return broker
    }
  }
}
