import ClusterHost
import Lab
import Synchronization

/// Lets `kill`, `pause`, `resume`, `start` and `status` reach the brokers and consumers of a demo while it runs.
final class DemoControl: Sendable {
  private let servers = Mutex<[ControlServer]>([])

  /// If a control socket cannot be opened, the demo continues, and these commands report that there is no cluster.
  func observe(_ happening: DemoRun.Happening) {
    switch happening {
    case .ready(let cluster, let consumers):
      let clusterServer = try? ControlServer(cluster.directory.socketPath) { await Self.answer($0, cluster) }
      let consumerServer = consumers.flatMap { consumers in
        try? ControlServer(consumers.directory.socketPath) { line in
          line == "down" ? Self.refusal(cluster) : await consumers.carryOut(line)
        }
      }
      servers.withLock { $0 = [clusterServer, consumerServer].compactMap(\.self) }
    case .ending:
      let running = servers.withLock { servers in
        defer { servers = [] }
        return servers
      }
      for server in running { server.close() }
    case .target, .killed, .restarted: break
    }
  }

  /// Answers a command line from a terminal or from the dashboard.
  static func answer(_ line: String, _ cluster: LocalCluster) async -> String {
    line == "down" ? refusal(cluster) : await cluster.carryOut(line)
  }

  private static func refusal(_ cluster: LocalCluster) -> String {
    "error: a demo runs in \(cluster.options.dataDirectory); it ends by itself, or with Ctrl-C in its terminal"
  }
}
