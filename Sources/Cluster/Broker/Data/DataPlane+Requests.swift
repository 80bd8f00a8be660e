import Controller
import Primitives
import Security
import Settings
import Wire

/// The clients' listener. `ServedApis` names the handler of each API.
extension DataPlane: RequestServer {
  func serves(_ api: ServedApi) -> Bool { api.isForClients }

  func serve(
    _ api: ServedApi, _ context: RequestContext, _ frame: UnsafeMutableRawBufferPointer, bodyStart: Int
  ) throws {
    try api.clients?(self, context, frame, bodyStart)
  }

  /// Copies the image. Produce and Fetch use `cluster.image`, which does not.
  var image: MetadataImage { cluster.image }
  var settings: SettingSources { cluster.settings }
  var throttle: ClientThrottle? { cluster.image.security.quotas.values.isEmpty ? nil : clientThrottle }
  var securityGeneration: Int { cluster.image.security.generation }

  /// Forwards an operator's request to the active controller, and its response back.
  func forward<Request: ControllerRequest>(_ context: RequestContext, _ request: Request) {
    if accessControl == nil, request is any AclRequest {
      return context.reply(request.failed(.securityDisabled, noAuthorizer))
    }
    if context.refusesSize(of: request) { return }
    context.pass(controllersGate) { [weak self] bytes in self?.ask(context, request, bytes: bytes) }
  }

  private func ask<Request: ControllerRequest>(_ context: RequestContext, _ request: Request, bytes: Int) {
    let limit = TimeSpan.milliseconds(Int64(min(max(request.timeoutMs, 1000), 60_000)))
    let client = WaitingClient<Request.Response> { [weak self] response in
      self?.controllersAnswers.add {
        // Kafka's brokers send the same response when a forwarded request takes too long. The controller may carry out
        // the request later, or may have done so before it died.
        let answer =
          response
          ?? request.failed(.requestTimedOut, "No active controller answered within \(limit.milliseconds / 1000) s.")
        let wait = (answer as? any ThrottledResponse)?.throttleTimeMs ?? 0
        context.reply(answer, waiting: .milliseconds(Int64(wait)))
      }
    }
    deadlines.add(now + limit, isWanted: { client.isWaiting }) { client.answer(nil) }
    callController(request, version: context.version, from: namedSender(of: context), timeout: limit) {
      [weak self] response in
      self?.controllersGate.left(bytes: bytes)
      client.answer(response)
    }
  }

  /// The sender that a forwarded request names. Nil if neither rights nor quotas depend on it.
  func namedSender(of context: RequestContext) -> Sender? {
    let sender = context.sender
    let (quotas, client) = (cluster.image.security.quotas, sender.client)
    let quota = quotas.limit(.controllerMutationRate, user: client.user, alias: client.alias, clientID: client.clientID)
    return accessControl == nil && quota == nil ? nil : sender
  }
}

/// A client that waits for the controller's response. It gets one answer, which frees its request. Unchecked: it is
/// used only on the data loop.
private final class WaitingClient<Response>: @unchecked Sendable {
  private var reply: ((Response?) -> Void)?

  init(_ reply: @escaping (Response?) -> Void) { self.reply = reply }

  var isWaiting: Bool { reply != nil }

  /// `response` is nil if there was none in time.
  func answer(_ response: Response?) {
    let reply = reply
    self.reply = nil
    reply?(response)
  }
}
