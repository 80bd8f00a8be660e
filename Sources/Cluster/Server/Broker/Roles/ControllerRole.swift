import Machine
import NodeConfiguration
import Quorum

/// The handlers on the controllers' listener.
struct ControllerHandlers {
  let quorum: QuorumHandler
  let controller: ControllerHandler
}

/// Puts a controller together: its state machine, and the listener for other nodes. It belongs to the control loop.
final class ControllerRole {
  let host: ControllerHost
  let server: RequestServer
  private let handlers: ControllerHandlers
  private let security: ListenerSecurity

  init(
    _ configuration: BrokerConfiguration, _ quorum: QuorumNode, _ security: ListenerSecurity, seed: UInt64, isCopy: Bool
  ) {
    self.security = security
    host = ControllerHost(quorum, settings: configuration.sources, seed: seed, isCopy: isCopy)
    let handlers = ControllerHandlers(quorum: QuorumHandler(quorum), controller: ControllerHandler(host, quorum))
    self.handlers = handlers
    server = RequestServer(quorum.loop, configuration, quorum, isForClients: false, log: quorum.log) {
      $0.controllers?(handlers)
    }
    server.sessionEnded = { [controller = handlers.controller] in controller.sessionEnded($0) }
  }

  func listen() throws(NetworkError) {
    try server.connections.bind(security)
    try server.connections.listen()
  }

  func close() {
    server.close()
    host.close()
  }

  /// Breaks the reference cycles. Nothing may run on the loop any more.
  func release() {
    server.release()
    handlers.controller.release()
    host.release()
  }
}
