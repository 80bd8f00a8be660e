import Settings
import Wire

extension ClusterReport {
  package var controllerAddresses: [ServerAddress] {
    nodes.filter { $0.controllerPort > 0 }.map { ServerAddress(host: $0.controllerHost, port: $0.controllerPort) }
  }
}

extension ClusterReport.Node {
  package var isOnlyReserved: Bool { standing == NodeStanding.joining.rawValue && !isBroker && !isController }
  package var isRemoved: Bool { standing == NodeStanding.removed.rawValue }
}
