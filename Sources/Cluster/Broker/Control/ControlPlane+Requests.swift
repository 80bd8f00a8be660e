import Controller
import Primitives
import Settings
import Wire

/// The controllers' listener. `ServedApis` names the handler of each API.
extension ControlPlane: RequestServer {
  func serves(_ api: ServedApi) -> Bool { api.isForControllers }

  func serve(
    _ api: ServedApi, _ context: RequestContext, _ frame: UnsafeMutableRawBufferPointer, bodyStart: Int
  ) throws {
    try api.controllers?(self, context, frame, bodyStart)
  }

  func sessionEnded(_ session: ClientSession) {}

  var settings: SettingSources {
    SettingSources(
      broker: image.configs[.broker(configuration.nodeID)] ?? [:], allBrokers: image.configs[.clusterDefault] ?? [:],
      file: configuration.values)
  }

  var throttle: ClientThrottle? { nil }
  var securityGeneration: Int { image.security.generation }

  /// Passes a request to this node's controller, even if it is not the active one.
  func decide<Request: ControllerRequest>(_ context: RequestContext, _ request: Request) {
    context.session.isOnTrial = false
    if accessControl == nil, request is any AclRequest {
      return context.reply(request.failed(.securityDisabled, noAuthorizer))
    }
    if context.refusesSize(of: request) { return }
    if let sender = request.sender, quorum.peers[sender]?.isKnownUnreachable == true {
      // That broker's node does not accept connections. It has just started and will retry, or another process uses its
      // id.
      return context.reply(request.failed(.notController))
    }
    guard request.sender == nil else {
      return handle(request, version: context.version, from: context.sender.client) {
        context.reply($0 ?? request.failed(.notController))
      }
    }
    context.pass(gate) { [weak self] bytes in
      self?.clientsRequests.add { self?.handle(context, request, bytes: bytes) }
    }
  }

  private func handle<Request: ControllerRequest>(_ context: RequestContext, _ request: Request, bytes: Int) {
    handle(request, version: context.version, from: context.sender.client) { [weak self] response in
      self?.answers.add {
        context.reply(response ?? request.failed(.notController))
        self?.gate.left(bytes: bytes)
      }
    }
  }
}
