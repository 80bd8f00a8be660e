import Controller
import Machine
import Metadata
import Partitions
import Primitives
import Settings
import Wire

/// Requests that only the active controller, or the leader of the quorum, can answer.
final class ForwardingHandler {
  private let data: DataLoop
  private let controller: ControllerCalls
  private let gate = RequestGate()
  /// Hundreds of large requests may wait for the controller, and fail at the same moment.
  private let answers: PacedWork

  init(_ data: DataLoop, _ controller: ControllerCalls) {
    self.data = data
    self.controller = controller
    answers = PacedWork(data.loop, "answers of the controller", longest: .milliseconds(5))
  }

  /// Forwards an operator's request to the active controller, and its response back.
  func forward<Request: ControllerRequest>(_ context: RequestContext, _ request: Request) {
    if context.access == nil, request is any AclRequest {
      return context.reply(request.failed(.securityDisabled, noAuthorizer))
    }
    if context.refusesSize(of: request) { return }
    // The controller cannot refuse this, because a mirror sends it the same request.
    for topic in (request as? CreatePartitionsRequest)?.topics ?? [] {
      guard let mark = data.cluster.image.mark(ofTopic: topic.name), mark.role == .following else { continue }
      let reason = "\(topic.name) is a mirror topic. Add the partitions at the source of the mirror \(mark.mirror)."
      return context.reply(request.failed(.policyViolation, reason))
    }
    context.pass(gate) { [weak self] bytes in self?.ask(context, request, bytes: bytes) }
  }

  private func ask<Request: ControllerRequest>(_ context: RequestContext, _ request: Request, bytes: Int) {
    let limit = request.patience
    let client = WaitingClient<Request.Response> { [weak self] response in
      self?.answers.add {
        // Kafka's brokers send the same response when a forwarded request takes too long. The controller may carry out
        // the request later, or may have done so before it died.
        var answer =
          response
          ?? request.failed(.requestTimedOut, "No active controller answered within \(limit.milliseconds / 1000) s.")
        if let created = answer as? CreateTopicsResponse, let settings = self?.data.cluster.settings {
          answer = created.withDefaults(settings) as? Request.Response ?? answer
        }
        let wait = (answer as? any ThrottledResponse)?.throttleTimeMs ?? 0
        context.reply(answer, waiting: .milliseconds(Int64(wait)))
      }
    }
    data.deadlines.add(data.now + limit, isWanted: { client.isWaiting }, { client.answer(nil) })
    controller.call(request, version: context.version, from: context.namedSender, timeout: limit) {
      [weak self] response in
      self?.gate.left(bytes: bytes)
      client.answer(response)
    }
  }

  func describeQuorum(_ context: RequestContext, _ request: DescribeQuorumRequest) {
    controller.describeQuorum(request, version: context.version) { context.reply($0) }
  }

  /// Forgets the answers that wait, because they hold their connections.
  func release() { answers.release() }
}

/// A client that waits for the controller's response. It gets one answer, which frees its request.
private final class WaitingClient<Response> {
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
