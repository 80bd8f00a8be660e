import Controller
import Machine
import Primitives
import Quorum
import Wire

/// Requests for the controller, on the controllers' listener.
final class ControllerHandler {
  private let host: ControllerHost
  private let quorum: QuorumNode
  private let gate = RequestGate()
  /// Clients' requests. Each may take many milliseconds, and many may arrive at once. Heartbeats and the quorum must not
  /// wait for all of them.
  private let requests: PacedWork
  /// One event can answer all of them.
  private let answers: PacedWork
  /// The broker that sends its heartbeats on a connection, by the session's number.
  private var heartbeats: [Int: (id: BrokerID, epoch: BrokerEpoch)] = [:]

  init(_ host: ControllerHost, _ quorum: QuorumNode) {
    self.host = host
    self.quorum = quorum
    requests = PacedWork(quorum.loop, "clients' requests to the controller", longest: .milliseconds(5))
    answers = PacedWork(quorum.loop, "the controller's answers", longest: .milliseconds(5))
  }

  /// Forgets the requests that wait, because they hold their connections.
  func release() {
    requests.release()
    answers.release()
  }

  func sessionEnded(_ session: ClientSession) {
    if let (id, epoch) = heartbeats.removeValue(forKey: session.number) { host.lostConnection(to: id, epoch: epoch) }
  }

  /// Passes a request to this node's controller, even if it is not the active one.
  func decide<Request: ControllerRequest>(_ context: RequestContext, _ request: Request) {
    context.session.isOnTrial = false
    if context.access == nil, request is any AclRequest {
      return context.reply(request.failed(.securityDisabled, noAuthorizer))
    }
    if context.refusesSize(of: request) { return }
    // A voter's registration is how the others learn of its new address.
    let mayHaveMoved = request is ControllerRegistrationRequest && quorum.hasStoredVoters
    if let sender = request.sender, quorum.unreachablePeers.contains(sender), !mayHaveMoved {
      // That broker's node does not accept connections. It has just started and will retry, or another process uses its
      // id.
      return context.reply(request.failed(.notController))
    }
    if let heartbeat = request as? BrokerHeartbeatRequest, !context.session.isEnded {
      heartbeats[context.session.number] = (BrokerID(heartbeat.brokerId), BrokerEpoch(heartbeat.brokerEpoch))
    }
    guard request.sender == nil else {
      return host.handle(request, version: context.version, from: context.sender.client) {
        context.reply($0 ?? request.failed(.notController))
      }
    }
    context.pass(gate) { [weak self] bytes in
      self?.requests.add { self?.handle(context, request, bytes: bytes) }
    }
  }

  private func handle<Request: ControllerRequest>(_ context: RequestContext, _ request: Request, bytes: Int) {
    host.handle(request, version: context.version, from: context.sender.client) { [weak self] response in
      self?.answers.add {
        context.reply(response ?? request.failed(.notController))
        self?.gate.left(bytes: bytes)
      }
    }
  }
}
